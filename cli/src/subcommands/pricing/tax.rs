//! `shopctl tax`.

use serde::Serialize;
use serde_json::{Value, json};
use shop::Currency;
use shop::pricing::Area;
use shop::pricing::tax::{Correction, Registration, TaxProvider, TaxRate, TaxTable};
use shopnode_api_types::country::Country;
use shopnode_api_types::pricing::SimulationInput;
use shopnode_api_types::{from_value, merge_patch};
use shopnode_operations::{self as op, Operation};

use super::file::{Sheet, export};
use super::simulate::Simulate;
use super::{time, view};
use crate::client::Payload;
use crate::context::Context;
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::output;
use crate::subcommands::words::word;
use crate::table::{Cell, Table};

/// Manage tax settings, registrations and rates
#[derive(Debug, clap::Subcommand)]
pub enum Tax {
    /// Show settings, registrations and rates
    Show,
    /// Set up tax with the standard rates of the EU, GB, CH, CA and JP, or change settings
    Set(Settings),
    /// Replace all rates with those in a file, and optionally change settings
    Import {
        #[command(flatten)]
        rates: Sheet,
        #[command(flatten)]
        settings: Settings,
    },
    /// Correct the rates of regions such as Madeira, Jungholz and the Greek islands
    Correct {
        /// List the corrections without applying them
        #[arg(long)]
        dry_run: bool,
    },
    /// Export all rates as CSV, or with the settings as JSON (`-o json`)
    Export,
    /// Show how the rates in a file, and the given settings, would have changed past orders
    Simulate {
        #[command(flatten)]
        simulate: Simulate,
        #[command(flatten)]
        settings: Settings,
    },
    /// Charge tax in another country or state, or replace a registration
    Register {
        /// Country or state, e.g. GB or US-TX
        area: Area,
        /// The shop's tax number in that area
        #[arg(long)]
        number: Option<String>,
        /// Date or time when the registration takes effect
        #[arg(long, value_name = "TIME")]
        from: Option<String>,
    },
    /// Remove a registration
    Unregister { area: Area },
    /// Delete all rates and settings, so that the shop charges no tax
    Delete,
}

#[derive(Debug, Serialize, clap::Args)]
pub struct Settings {
    /// The shop's location, e.g. DE or US-TX
    #[arg(long, value_name = "PLACE")]
    home: Option<Area>,
    /// Whether prices include tax (initial default: as is usual in the country of --home)
    #[arg(long, value_name = "BOOL")]
    prices_include_tax: Option<bool>,
    /// Whether consumers in other EU member states pay their own country's rate
    #[arg(long, value_name = "BOOL")]
    one_stop_shop: Option<bool>,
    /// Whether the net price stays the same, so that the gross price varies with the destination's rate
    #[arg(long, value_name = "BOOL")]
    same_net: Option<bool>,
    /// Whether shipping prices exclude tax even though product prices include it
    #[arg(long, value_name = "BOOL")]
    net_shipping: Option<bool>,
    /// Whether tax is rounded per line instead of per rate
    #[arg(long, value_name = "BOOL")]
    round_per_line: Option<bool>,
    /// Currencies whose prices exclude tax even though other prices include it
    #[arg(long, value_name = "CODES", value_delimiter = ',', num_args = 0..=1)]
    net_currencies: Option<Vec<Currency>>,
    /// The shop's own VAT id
    #[arg(long, value_name = "ID")]
    vat_id: Option<String>,
    /// Who calculates tax: own, outside (Stripe Tax) or outside_or_own
    #[arg(long, value_parser = word::<TaxProvider>)]
    provider: Option<TaxProvider>,
}

impl Tax {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let stored = context.client.get(&op::GetTax.at([]), &()).await?;
        let body = if stored.body.is_empty() { "null" } else { stored.body.as_str() };
        match self {
            Self::Show if !stored.body.is_empty() => {
                return context.output.answer(body, |table| show(context, table));
            }
            Self::Export if context.output.is_json() => return context.output.line(body),
            _ => {}
        }
        let current: Option<TaxTable> = output::read(body)?;
        let table = match (self, current) {
            (Self::Delete, _) => {
                let answer = context.client.change(&op::DeleteTax.at([]), Payload::Nothing).await?;
                return context.ended(&answer, "the shop charges no tax");
            }
            (Self::Set(settings), current) => settings.change(current)?,
            (Self::Import { rates, settings }, current) => {
                let rows = rates.replacing(context, stored_rates(current.as_ref()))?;
                TaxTable {
                    rates: rows.into_iter().map(|(_, rate)| rate).collect(),
                    ..settings.change(current)?
                }
            }
            (Self::Simulate { simulate, settings }, current) => {
                let rates = simulate.draft.rows(context, stored_rates(current.as_ref()))?;
                let tax = Some(TaxTable { rates, ..settings.change(current)? });
                return simulate.run(context, SimulationInput { tax, ..SimulationInput::default() }).await;
            }
            (Self::Export, current) => {
                return export(context, &current.map(|table| table.rates).unwrap_or_default());
            }
            (_, None) | (Self::Show, _) => {
                return Err(Failure::Failed("the shop charges no tax: run `shopctl tax set` first".into()));
            }
            (Self::Correct { dry_run }, Some(mut table)) => {
                let corrections = table.corrections();
                if dry_run && context.output.is_json() {
                    let data = corrections.iter().map(|it| json!({"action": action(it), "rate": it.rate()}));
                    context.output.line(&json!({"data": Value::from_iter(data)}).to_string())?;
                }
                if corrections.is_empty() {
                    context.output.say("the rates need no correction");
                    return Ok(());
                }
                corrections.iter().for_each(|correction| context.output.say(&describe(correction)));
                if dry_run {
                    return Ok(());
                }
                context.doubt("these rates apply to new orders", "Apply them?").await?;
                table.correct();
                table
            }
            (Self::Register { area, number, from }, Some(mut table)) => {
                let from = time(context, "--from", from)?;
                if let Some(old) = table.registrations.iter().find(|known| known.area == area) {
                    context.warn_of_dropped(&[
                        ("--number", number.is_none() && old.number.is_some()),
                        ("--from", from.is_none() && old.from.is_some()),
                    ]);
                }
                table.registrations.retain(|known| known.area != area);
                table.registrations.push(Registration { area, number, from });
                table
            }
            (Self::Unregister { area }, Some(mut table)) => {
                let at = table.registrations.iter().position(|known| known.area == area);
                table.registrations.remove(
                    at.ok_or_else(|| Failure::Failed(format!("there is no registration in {area}")))?,
                );
                table
            }
        };
        let body = keep_unknown::<TaxTable>(&output::read(body)?, &table)?;
        let answer = context.client.write_back(&op::PutTax.at([]), Payload::json(&body)?, &stored).await?;
        view::warn_of_impossible(context, table.rates.iter().map(|rate| &rate.area));
        if !table.urgent_corrections().is_empty() {
            context
                .output
                .say("warning: some regions need different rates: see `shopctl tax correct --dry-run`");
        }
        context.ended(
            &answer,
            &format!("updated tax for a shop in {}; rates: {}", table.home, table.rates.len()),
        )
    }
}

fn stored_rates(table: Option<&TaxTable>) -> &[TaxRate] {
    table.map_or(&[], |table| &table.rates)
}

impl Settings {
    fn change(&self, current: Option<TaxTable>) -> Result<TaxTable, Failure> {
        // Merged into nothing, the settings lose the nulls of those that were not given.
        let mut given = merge_patch(Value::Null, json!(self));
        if current.is_none() {
            let home = self
                .home
                .as_ref()
                .ok_or_else(|| Failure::Usage("the initial tax setup requires --home".into()))?;
            let usual = Country::read(home.country()).ok().is_none_or(Country::prices_include_tax);
            given["prices_include_tax"] = self.prices_include_tax.unwrap_or(usual).into();
        }
        from_value(merge_patch(json!(current), given))
            .map_err(|rejection| Failure::Usage(rejection.detail.into()))
    }
}

fn action(correction: &Correction) -> &'static str {
    if matches!(correction, Correction::Add(_)) { "add" } else { "remove" }
}

fn describe(correction: &Correction) -> String {
    let verb = action(correction);
    let rate = correction.rate();
    let category = rate.category.as_ref().map_or("standard", |category| category.as_str());
    format!("{verb} {}: {} {} % ({category})", rate.area, rate.name, rate.percent)
}

fn show(context: &Context, table: &TaxTable) -> Vec<Table> {
    let settings = [
        ("home", Cell::of(&table.home)),
        ("VAT id", Cell::maybe(table.vat_id.as_ref())),
        ("prices include tax", Cell::of(table.prices_include_tax)),
        ("one-stop shop", Cell::of(table.one_stop_shop)),
        ("same net", Cell::of(table.same_net)),
        ("net shipping", Cell::of(table.net_shipping)),
        ("round per line", Cell::of(table.round_per_line)),
        ("provider", Cell::word(&table.provider)),
    ];
    let net = table.net_currencies.iter().map(|currency| ("net prices in", Cell::of(currency)));
    let registered = table.registrations.iter().map(|at| ("registered in", Cell::of(&at.area)));
    vec![
        Table::details(settings.into_iter().chain(net).chain(registered)),
        view::rules(context, &table.rates),
    ]
}
