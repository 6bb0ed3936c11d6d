//! `shopctl shipping`.

use shop::pricing::shipping::ShippingTable;
use shopnode_api_types::pricing::SimulationInput;
use shopnode_operations::{self as op, Operation};

use super::file::{Sheet, export};
use super::simulate::Simulate;
use super::{idle, view};
use crate::client::Payload;
use crate::context::Context;
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table};

/// Manage shipping methods, zones and rates
#[derive(Debug, clap::Subcommand)]
pub enum Shipping {
    /// Show shipping methods and carriers
    Show,
    /// Replace all shipping methods with those in a file
    Import(Sheet),
    /// Export all shipping methods as CSV, or with their settings as JSON (`-o json`)
    Export,
    /// Show how the shipping methods in a file would have changed past orders
    Simulate(Simulate),
    /// Set or remove the tracking link of a carrier
    Carrier {
        name: String,
        /// URL template, e.g. https://carrier.example/track/{number}. Omit it to remove the carrier
        link: Option<String>,
    },
    /// Change a setting
    Set {
        /// Whether free-shipping thresholds use the subtotal after discounts
        #[arg(long, value_name = "BOOL", action = clap::ArgAction::Set, required = true)]
        thresholds_after_discounts: bool,
    },
}

impl Shipping {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let current = context.client.get(&op::GetShipping.at([]), &()).await?;
        if matches!(self, Self::Show) || (matches!(self, Self::Export) && context.output.is_json()) {
            return context.output.answer(&current.body, |table| show(context, table));
        }
        let mut table: ShippingTable = output::read(&current.body)?;
        match self {
            // It was shown before parsing, which an unknown value would fail.
            Self::Show => return Ok(()),
            Self::Export => return export(context, &table.methods),
            Self::Simulate(simulate) => {
                table.methods = simulate.draft.rows(context, &table.methods)?;
                return simulate
                    .run(context, SimulationInput { shipping: Some(table), ..SimulationInput::default() })
                    .await;
            }
            Self::Import(sheet) => {
                let rows = sheet.replacing(context, &table.methods)?;
                idle::methods(context, &rows);
                table.methods = rows.into_iter().map(|(_, method)| method).collect();
                if table.methods.is_empty() {
                    context
                        .doubt("the file has no methods: shipping becomes free to anywhere", "Continue?")
                        .await?;
                }
            }
            Self::Carrier { name, link } => {
                table.carriers.retain(|known, _| !known.eq_ignore_ascii_case(&name));
                table.carriers.extend(link.map(|link| (name, link)));
            }
            Self::Set { thresholds_after_discounts } => {
                table.thresholds_after_discounts = thresholds_after_discounts
            }
        }
        let body = keep_unknown::<ShippingTable>(&output::read(&current.body)?, &table)?;
        let answer =
            context.client.write_back(&op::PutShipping.at([]), Payload::json(&body)?, &current).await?;
        view::warn_of_impossible(context, table.methods.iter().flat_map(|method| &method.zone));
        context.ended(&answer, &format!("updated shipping; methods: {}", table.methods.len()))
    }
}

fn show(context: &Context, table: &ShippingTable) -> Vec<Table> {
    let settings = [("thresholds after discounts", Cell::of(table.thresholds_after_discounts))];
    let carriers =
        table.carriers.iter().map(|(name, link)| ("carrier", Cell::text(format!("{name} {link}"))));
    vec![Table::details(settings.into_iter().chain(carriers)), view::rules(context, &table.methods)]
}
