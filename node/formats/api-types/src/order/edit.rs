use serde::{Deserialize, Serialize};
use shop::catalog::Sku;
use shop::ids::OrderId;
use shop::money::Money;
use shop::order::{EditOrder, EditPlan, Line, Order};
use shop::rejection::Rejection;
use utoipa::ToSchema;

use super::LineInput;
use super::fulfil::{FulfilmentLineInput, check_units, positions};
use crate::Checks;
use crate::payment::{PayoutView, PlannedRefund};

/// The body of `POST /admin/v1/orders/{id}/edits`. To swap an item, remove it and add the other.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EditInput {
    /// The items to add. Each becomes a new line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 500)]
    pub add: Vec<LineInput>,
    /// The unshipped units to remove.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 500)]
    pub remove: Vec<FulfilmentLineInput>,
    /// The `total` of the preview. The request is rejected with `total_changed` if the new total would be different.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expected_total: Option<Money>,
    /// The request is rejected with `precondition_failed` unless the order has this revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub if_revision: Option<u64>,
}

impl EditInput {
    pub fn command(self, order: OrderId) -> Result<EditOrder, Rejection> {
        let mut checks = Checks::new();
        let add = LineInput::all(&mut checks, "/add", self.add, 0);
        if !self.remove.is_empty() {
            check_units(&mut checks, "/remove", &self.remove);
        }
        if let Some(total) = self.expected_total {
            checks.money("/expected_total", total);
        }
        checks.finish()?;
        let remove = positions(Some(self.remove));
        Ok(EditOrder {
            order,
            add,
            remove,
            expected_total: self.expected_total,
            if_revision: self.if_revision,
        })
    }
}

/// What an edit would do.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EditPreview {
    pub added: Vec<EditedUnits>,
    pub removed: Vec<EditedUnits>,
    pub previous_total: Money,
    pub total: Money,
    /// The tax in `total`.
    pub tax: Money,
    /// What would be left to pay.
    pub due: Money,
    /// Whether the customer would be asked to start a payment for `due`. Otherwise the open payment covers it.
    pub asks_for_payment: bool,
    /// The sum of `refunds`.
    pub refund: Money,
    pub refunds: Vec<PlannedRefund>,
    /// What goes back only if a refund at the provider was goodwill, or if a dispute is won. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<Money>,
    /// What does not go back, because an earlier refund or a lost dispute has returned it. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub covered: Option<Money>,
    /// The order's current revision.
    pub revision: u64,
}

/// Units that an edit adds or removes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EditedUnits {
    pub sku: Sku,
    pub title: String,
    pub options: Option<String>,
    pub quantity: u32,
    pub discount: Money,
    /// After discounts, and including tax.
    pub total: Money,
}

impl EditPreview {
    pub fn of(before: &Order, plan: &EditPlan, payout: PayoutView) -> Self {
        let after = &plan.order;
        let money = |amount| Money::new(amount, before.currency);
        let units = |line: &Line, quantity, discount: i64, total| EditedUnits {
            sku: line.sku.clone(),
            title: line.title.clone(),
            options: (!line.options.is_empty()).then(|| line.options.clone()),
            quantity,
            discount: money(discount.max(0)),
            total: money(total),
        };
        let added = after.lines.iter().skip(before.lines.len());
        let reduced = before.lines.iter().zip(&after.lines).filter(|(old, new)| old != new);
        let removed = reduced.map(|(old, new)| {
            units(
                old,
                old.outstanding() - new.outstanding(),
                old.discount - new.discount,
                old.total - new.total,
            )
        });
        Self {
            added: added.map(|line| units(line, line.quantity, line.discount, line.total)).collect(),
            removed: removed.collect(),
            previous_total: before.total(),
            total: after.total(),
            tax: money(after.totals.tax),
            due: money(after.due().max(0)),
            asks_for_payment: after.awaits_further_payment(),
            refund: payout.sent.unwrap_or(money(0)),
            refunds: payout.refunds,
            waiting: payout.waiting,
            covered: payout.covered,
            revision: before.revision,
        }
    }
}
