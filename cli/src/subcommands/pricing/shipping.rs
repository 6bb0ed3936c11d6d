//! `shopctl shipping`.

use shop::pricing::shipping::ShippingTable;
use shopnode_api_types::pricing::SimulationInput;
use shopnode_operations::{self as op, Operation};

use super::file::{Sheet, export};
use super::simulate::Simulate;
use super::{idle, view};
use crate::client::{Answer, Payload};
use crate::context::Context;
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table};
use crate::verb::Verb;

pub const NOUN: Verb = noun! {
    /// Manage shipping methods, zones and rates
    "shipping":

    /// Show shipping methods and carriers
    "show" => run(show());
    /// Replace all shipping methods with those in a file
    "import"(..sheet: Sheet) => run(import(sheet));
    /// Export all shipping methods as CSV, or with their settings as JSON (`-o json`)
    "export" => run(export_all());
    /// Show how the shipping methods in a file would have changed past orders
    "simulate"(..simulation: Simulate) => run(simulate(simulation));
    /// Set or remove the tracking link of a carrier
    "carrier"(
        name: String,
        /// URL template, e.g. https://carrier.example/track/{number}. Omit it to remove the carrier
        link: Option<String>,
    ) => run(set_carrier(name, link));
    /// Change a setting
    "set"(
        /// Whether free-shipping thresholds use the subtotal after discounts
        --thresholds_after_discounts "BOOL": Option<bool> [Required],
    ) => run(set(thresholds_after_discounts));
};

async fn read(context: &Context) -> Result<Answer, Failure> {
    context.client.get(&op::GetShipping.at([]), &()).await
}

async fn show(context: &Context) -> Result<(), Failure> {
    context.output.answer(&read(context).await?.body, |table| tables(context, table))
}

async fn export_all(context: &Context) -> Result<(), Failure> {
    let body = read(context).await?.body;
    if context.output.is_json() {
        return context.output.line(&body);
    }
    export(context, &output::read::<ShippingTable>(&body)?.methods)
}

async fn simulate(context: &Context, simulation: Simulate) -> Result<(), Failure> {
    let mut table: ShippingTable = output::read(&read(context).await?.body)?;
    table.methods = simulation.draft.rows(context, &table.methods)?;
    simulation.run(context, SimulationInput { shipping: Some(table), ..SimulationInput::default() }).await
}

async fn import(context: &Context, sheet: Sheet) -> Result<(), Failure> {
    edit(context, async |table| {
        let rows = sheet.replacing(context, &table.methods).await?;
        idle::methods(context, &rows);
        table.methods = rows.into_iter().map(|(_, method)| method).collect();
        if table.methods.is_empty() {
            context.doubt("the file has no methods: shipping becomes free to anywhere", "Continue?").await?;
        }
        Ok(())
    })
    .await
}

async fn set_carrier(context: &Context, name: String, link: Option<String>) -> Result<(), Failure> {
    edit(context, async |table| {
        table.carriers.retain(|known, _| !known.eq_ignore_ascii_case(&name));
        table.carriers.extend(link.map(|link| (name, link)));
        Ok(())
    })
    .await
}

async fn set(context: &Context, thresholds_after_discounts: Option<bool>) -> Result<(), Failure> {
    edit(context, async |table| {
        table.thresholds_after_discounts = thresholds_after_discounts == Some(true);
        Ok(())
    })
    .await
}

async fn edit(
    context: &Context,
    change: impl AsyncFnOnce(&mut ShippingTable) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let current = read(context).await?;
    let mut table: ShippingTable = output::read(&current.body)?;
    change(&mut table).await?;
    let body = keep_unknown::<ShippingTable>(&output::read(&current.body)?, &table)?;
    let answer = context.client.write_back(&op::PutShipping.at([]), Payload::json(&body)?, &current).await?;
    view::warn_of_impossible(context, table.methods.iter().flat_map(|method| &method.zone));
    context.ended(&answer, &format!("updated shipping; methods: {}", table.methods.len()))
}

fn tables(context: &Context, table: &ShippingTable) -> Vec<Table> {
    let settings = [("thresholds after discounts", Cell::of(table.thresholds_after_discounts))];
    let carriers =
        table.carriers.iter().map(|(name, link)| ("carrier", Cell::text(format!("{name} {link}"))));
    vec![Table::details(settings.into_iter().chain(carriers)), view::rules(context, &table.methods)]
}
