//! Warns before a change of an order whose money the shop may not get or keep.

use serde::Deserialize;
use shop::payment::Warning;
use shopnode_api_types::payment::{RefundView, WarningView};
use shopnode_operations::{self as op, Operation};

use crate::context::Context;
use crate::failure::Failure;
use crate::output;

/// The part of an order that has its warnings.
#[derive(Deserialize)]
struct Warned {
    number: u64,
    #[serde(default)]
    warnings: Vec<WarningView>,
    #[serde(default)]
    refunds: Vec<RefundView>,
}

/// Returns the sentences of the order's warnings that `counts` selects. An order that cannot be read has none, because
/// some keys may only change orders.
pub fn sentences(order: &str, counts: impl Fn(&WarningView) -> bool) -> Vec<String> {
    let Ok(Warned { number, warnings, .. }) = output::read(order) else { return Vec::new() };
    warnings
        .iter()
        .filter(|warning| counts(warning))
        .map(|warning| format!("order {number}: {}", warning.detail))
        .collect()
}

/// The flag of verbs that refund.
#[derive(Debug, clap::Args)]
pub struct Confirm {
    /// Do not ask or warn about a dispute or an unassigned refund
    #[arg(long)]
    yes: bool,
}

impl Confirm {
    /// Asks at a terminal, and warns a script, if the order is disputed or has an unassigned refund.
    pub async fn despite_risks(&self, context: &Context, id: &str, question: &str) -> Result<(), Failure> {
        if self.yes {
            return Ok(());
        }
        let Ok(order) = context.client.get(&op::GetOrder.at([&id]), &()).await else { return Ok(()) };
        let mut risks = sentences(&order.body, |warning| warning.code == Warning::DISPUTED);
        if let Ok(Warned { number, refunds, .. }) = output::read(&order.body) {
            let unassigned = refunds.iter().filter_map(RefundView::unassigned_warning);
            risks.extend(unassigned.map(|warning| format!("order {number}: {}", warning.detail)));
        }
        if risks.is_empty() {
            return Ok(());
        }
        let doubt = format!("{}. A refund may fail, or pay the customer twice", risks.join("; "));
        context.doubt(&doubt, question).await
    }
}
