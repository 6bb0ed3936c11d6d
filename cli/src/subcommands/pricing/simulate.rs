//! Tries a draft on past orders.

use shop::Money;
use shop::pricing::simulation::Simulated;
use shopnode_api_types::pricing::{SimulationInput, SimulationView};
use shopnode_operations::{self as op, Operation};

use super::file::Sheet;
use super::{MAX_PAGES, time};
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table};

arguments! {
    pub struct Simulate {
        ..draft: Sheet,
        /// Only orders placed at or after this date or time
        --from "TIME": Option<String>,
        /// Only orders placed up to and including this day, or before this time
        --until "TIME": Option<String>,
        /// Use the rates and promotions in effect at this time (default: now)
        --at "TIME": Option<String>,
    }
}

impl Simulate {
    pub async fn run(self, context: &Context, drafts: SimulationInput) -> Result<(), Failure> {
        let mut input = SimulationInput {
            from: time(context, "--from", self.from)?,
            until: time(context, "--until", self.until)?,
            at: time(context, "--at", self.at)?,
            ..drafts
        };
        let mut sum = Simulated::default();
        for _ in 0..MAX_PAGES {
            let answer = context.client.change(&op::Simulate.at([]), Payload::json(&input)?).await?;
            let part: SimulationView = output::read(&answer.body)?;
            sum.add(part.result);
            input.cursor = part.next_cursor;
            if input.cursor.is_none() {
                return show(context, &sum);
            }
        }
        Err(Failure::Failed("the period has too many orders: choose a shorter one".into()))
    }
}

fn show(context: &Context, sum: &Simulated) -> Result<(), Failure> {
    if context.output.is_json() {
        return context.output.line(&serde_json::json!(sum).to_string());
    }
    let mut said = vec![format!("{} of {} orders", sum.changed, sum.orders)];
    let mut table = Table::new(&["DISCOUNT", "SHIPPING", "TAX", "TOTAL"]);
    for change in &sum.differences {
        let money = |amount| Money::new(amount, change.currency);
        said.push(format!(
            "{} {}",
            money(change.total.saturating_abs()),
            if change.total < 0 { "less" } else { "more" }
        ));
        table.row(
            [change.discount, change.shipping, change.tax, change.total]
                .map(|amount| Cell::money(money(amount)))
                .into(),
        );
    }
    for (count, what) in
        [(sum.undeliverable, "could not be delivered"), (sum.skipped, "more could not be priced")]
    {
        said.extend((count > 0).then(|| format!("{count} {what}")));
    }
    context.output.line(&said.join(", "))?;
    if table.is_empty() { Ok(()) } else { context.output.tables(&[table]) }
}
