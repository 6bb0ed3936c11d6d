//! `shopctl tax`.

use std::time::{SystemTime, UNIX_EPOCH};

use serde::Serialize;
use serde_json::{Value, json};
use shop::catalog::Slug;
use shop::pricing::Area;
use shop::pricing::tax::{Correction, Importer, Preset, Registration, TaxProvider, TaxRate, TaxTable};
use shop::{Currency, Timestamp};
use shopnode_api_types::country::Country;
use shopnode_api_types::pricing::SimulationInput;
use shopnode_api_types::{from_value, merge_patch};
use shopnode_operations::{self as op, Operation};

use super::file::{Sheet, export};
use super::simulate::Simulate;
use super::{time, view};
use crate::client::{Answer, Payload};
use crate::context::Context;
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::output;
use crate::subcommands::input::{pair, word};
use crate::table::{Cell, Table};
use crate::verb::{OptionalList, Verb};

pub const NOUN: Verb = noun! {
    /// Manage tax settings, registrations and rates
    "tax":

    /// Show settings, registrations and rates
    "show" => run(show());
    /// Set up tax with the standard rates of the EU, GB, CH, CA, AU, NZ and JP, or change settings
    "set"(..settings: Settings) => run(set(settings));
    /// Replace all rates with those in a file, and optionally change settings
    "import"(..rates: Sheet, ..settings: Settings) => run(import(rates, settings));
    /// Add the rates that tax categories lack, and optionally change settings
    "fill"(
        /// A category, and `books` or `food` for the rates of the EU and the UK, or `standard`
        choices "CATEGORY=PRESET": Vec<(Slug, Preset)> [Required] = choice,
        /// Also fill the rates for a country or state that you are about to register in
        --area: Option<Area>,
        ..settings: Settings
    ) => run(fill(choices, area, settings));
    /// Replace former standard rates, and correct those of regions such as Madeira and Jungholz
    "correct"(
        /// List the corrections without applying them
        --dry_run: bool,
    ) => run(correct(dry_run));
    /// Export all rates as CSV, or with the settings as JSON (`-o json`)
    "export" => run(export_all());
    /// Show how the rates in a file, and the given settings, would have changed past orders
    "simulate"(..simulate: Simulate, ..settings: Settings) => run(try_out(simulate, settings));
    /// Charge tax in another country or state, or change a registration
    "register"(
        /// Country or state, e.g. GB or US-TX
        area: Area,
        /// The shop's tax number in that area. An empty value removes it
        --number: Option<String>,
        /// Date or time when the registration takes effect. An empty value removes it
        --from "TIME": Option<String>,
    ) => run(register(area, number, from));
    /// Remove a registration
    "unregister"(area: Area) => run(unregister(area));
    /// Delete all rates and settings, so that the shop charges no tax
    "delete" => change(op::DeleteTax).says("the shop charges no tax");
};

arguments! {
    #[derive(Serialize)]
    struct Settings {
        /// The shop's location, e.g. DE or US-TX
        --home "PLACE": Option<Area>,
        /// Whether prices include tax (initial default: as is usual in the country of --home)
        --prices_include_tax "BOOL": Option<bool>,
        /// Whether consumers in other EU member states pay their own country's rate
        --one_stop_shop "BOOL": Option<bool>,
        /// Whether the net price stays the same, so that the gross price varies with the destination's rate
        --same_net "BOOL": Option<bool>,
        /// Whether shipping prices exclude tax even though product prices include it
        --net_shipping "BOOL": Option<bool>,
        /// Whether tax is rounded per line instead of per rate
        --round_per_line "BOOL": Option<bool>,
        /// Currencies whose prices exclude tax even though other prices include it
        --net_currencies "CODES": OptionalList<Currency> [Commas, Other(|arg| arg.num_args(0..=1))],
        /// The shop's own VAT id
        --vat_id "ID": Option<String>,
        /// Who calculates tax: own, outside (Stripe Tax) or outside_or_own
        --provider: Option<TaxProvider> = word,
        /// Who pays VAT at the border on a parcel above 135 GBP to Great Britain: buyer or seller
        --uk_importer "WHO": Option<Importer> = word,
    }
}

/// The shop's tax table as it was received. A shop that charges no tax has none.
struct Stored(Answer);

impl Stored {
    async fn read(context: &Context) -> Result<Self, Failure> {
        context.client.get(&op::GetTax.at([]), &()).await.map(Self)
    }

    fn json(&self) -> &str {
        if self.0.body.is_empty() { "null" } else { &self.0.body }
    }

    fn table(&self) -> Result<Option<TaxTable>, Failure> {
        output::read(self.json())
    }

    async fn replace(&self, context: &Context, table: &TaxTable) -> Result<(), Failure> {
        let body = keep_unknown::<TaxTable>(&output::read(self.json())?, table)?;
        let answer = context.client.write_back(&op::PutTax.at([]), Payload::json(&body)?, &self.0).await?;
        view::warn_of_impossible(context, table.rates.iter().map(|rate| &rate.area));
        if !table.urgent_corrections().is_empty() {
            context.output.say("warning: some rates need a correction: see `shopctl tax correct --dry-run`");
        }
        context.ended(
            &answer,
            &format!("updated tax for a shop in {}; rates: {}", table.home, table.rates.len()),
        )
    }
}

fn no_tax() -> Failure {
    Failure::Failed("the shop charges no tax: run `shopctl tax set` first".into())
}

async fn show(context: &Context) -> Result<(), Failure> {
    let Stored(answer) = Stored::read(context).await?;
    if answer.body.is_empty() {
        return Err(no_tax());
    }
    context.output.answer(&answer.body, |table| tables(context, table))
}

async fn set(context: &Context, settings: Settings) -> Result<(), Failure> {
    let stored = Stored::read(context).await?;
    stored.replace(context, &settings.change(stored.table()?)?).await
}

async fn import(context: &Context, sheet: Sheet, settings: Settings) -> Result<(), Failure> {
    let stored = Stored::read(context).await?;
    let current = stored.table()?;
    let rows = sheet.replacing(context, stored_rates(current.as_ref())).await?;
    let rates = rows.into_iter().map(|(_, rate)| rate).collect();
    stored.replace(context, &TaxTable { rates, ..settings.change(current)? }).await
}

fn choice(text: &str) -> Result<(Slug, Preset), String> {
    let (category, preset) = pair(text)?;
    let category = category.parse::<Slug>().map_err(|error| error.to_string())?;
    Ok((category, preset.parse::<Preset>()?))
}

#[expect(
    clippy::disallowed_methods,
    reason = "it only picks the rates to add, and the shop checks the table"
)]
async fn fill(
    context: &Context,
    choices: Vec<(Slug, Preset)>,
    area: Option<Area>,
    settings: Settings,
) -> Result<(), Failure> {
    let stored = Stored::read(context).await?;
    let mut table = settings.change(stored.table()?)?;
    let elapsed = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let now = Timestamp::from_millis(elapsed.as_millis() as u64);
    // The area counts as registered only while the rates are filled.
    let registered = table.registrations.len();
    table.registrations.extend(area.map(|area| Registration { area, number: None, from: None }));
    for (category, preset) in choices {
        table.fill(&category, preset, now);
    }
    table.registrations.truncate(registered);
    stored.replace(context, &table).await
}

async fn export_all(context: &Context) -> Result<(), Failure> {
    let stored = Stored::read(context).await?;
    if context.output.is_json() {
        return context.output.line(stored.json());
    }
    export(context, stored_rates(stored.table()?.as_ref()))
}

async fn try_out(context: &Context, simulation: Simulate, settings: Settings) -> Result<(), Failure> {
    let current = Stored::read(context).await?.table()?;
    let rates = simulation.draft.rows(context, stored_rates(current.as_ref()))?;
    let tax = Some(TaxTable { rates, ..settings.change(current)? });
    simulation.run(context, SimulationInput { tax, ..SimulationInput::default() }).await
}

async fn correct(context: &Context, dry_run: bool) -> Result<(), Failure> {
    let stored = Stored::read(context).await?;
    let mut table = stored.table()?.ok_or_else(no_tax)?;
    let corrections = table.corrections();
    if dry_run && context.output.is_json() {
        let data = corrections.iter().map(|it| json!({"action": action(it), "rate": it.rate()}));
        context.output.line(&json!({"data": Value::from_iter(data)}).to_string())?;
    }
    if corrections.is_empty() {
        context.output.say("the rates need no correction");
    }
    corrections.iter().for_each(|correction| context.output.say(&describe(correction)));
    if dry_run || corrections.is_empty() {
        return Ok(());
    }
    context.doubt("these rates apply to new orders", "Apply them?").await?;
    table.correct();
    stored.replace(context, &table).await
}

async fn register(
    context: &Context,
    area: Area,
    number: Option<String>,
    from: Option<String>,
) -> Result<(), Failure> {
    let stored = Stored::read(context).await?;
    let mut table = stored.table()?.ok_or_else(no_tax)?;
    let old = table.registrations.iter().find(|known| known.area == area);
    let number = number.or_else(|| old?.number.clone()).filter(|number| !number.is_empty());
    let from = match from {
        Some(from) if from.is_empty() => None,
        Some(from) => time(context, "--from", Some(from))?,
        None => old.and_then(|old| old.from),
    };
    table.registrations.retain(|known| known.area != area);
    table.registrations.push(Registration { area, number, from });
    stored.replace(context, &table).await
}

async fn unregister(context: &Context, area: Area) -> Result<(), Failure> {
    let stored = Stored::read(context).await?;
    let mut table = stored.table()?.ok_or_else(no_tax)?;
    let at = table.registrations.iter().position(|known| known.area == area);
    table
        .registrations
        .remove(at.ok_or_else(|| Failure::Failed(format!("there is no registration in {area}")))?);
    stored.replace(context, &table).await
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

fn tables(context: &Context, table: &TaxTable) -> Vec<Table> {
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
    let importer = table.uk_importer.iter().map(|importer| ("UK importer", Cell::word(importer)));
    let registered = table.registrations.iter().map(|at| ("registered in", Cell::of(&at.area)));
    vec![
        Table::details(settings.into_iter().chain(net).chain(registered).chain(importer)),
        view::rules(context, &table.rates),
    ]
}
