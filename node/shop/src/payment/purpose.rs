//! What a credit or a refund is for: units, shipping, or goodwill.

use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::detail;
use crate::money::Money;
use crate::order::{Order, Totals};
use crate::payment::RefundState;
use crate::rejection::Rejection;
use crate::replay::refunds::opening;

/// The parts of a refund, in minor units and with tax. They add up to its amount, unless a lost dispute has repaid an
/// exchange (`pass_back.rs`).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Purpose {
    pub lines: Vec<RefundedLine>,
    pub shipping: i64,
    /// The part that is for nothing in particular.
    pub goodwill: i64,
    pub reason: Option<RefundReason>,
    /// The position of each line, and its shipped units that went back into stock. They stay there if the refund fails.
    pub restocked: Vec<(u16, u32)>,
}

/// The reason that staff give for a refund. New releases may add values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RefundReason {
    Returned,
    Damaged,
    WrongItem,
    NotDelivered,
    Unavailable,
    CustomerRequest,
    Goodwill,
    Other,
    /// Only an adjustment of the order gives this reason and the next.
    PriceReduction,
    TaxCorrection,
}

/// Refunded units of a line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefundedLine {
    /// The line's position in the order.
    pub line: u16,
    /// 0 if a refund from another payment has these units, and this one has the rest of their price.
    pub quantity: u32,
    pub amount: i64,
    /// Whether the units were canceled separately, so that the amounts of the order no longer include them.
    pub is_removed: bool,
}

/// What staff want to refund.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefundItems {
    /// The position of each line in the order, and its units. They must have shipped.
    #[serde(with = "crate::order::position")]
    pub lines: Vec<(u16, u32)>,
    /// Minor units, with tax.
    pub shipping: i64,
}

impl Purpose {
    pub fn total(&self) -> i64 {
        self.lines.iter().map(|line| line.amount).sum::<i64>() + self.shipping + self.goodwill
    }

    /// Returns all units and shipping that no refund is for yet.
    pub(crate) fn of_rest(order: &Order) -> Self {
        let lines = (0..=u16::MAX).zip(&order.lines).map(|(position, line)| {
            let (units, amount) = refunded(order, position);
            let quantity = order.priced_units(line).saturating_sub(units);
            RefundedLine { line: position, quantity, amount: line.total - amount, is_removed: false }
        });
        Self {
            lines: lines.filter(|line| line.amount > 0).collect(),
            shipping: shipping_left(order),
            ..Self::default()
        }
    }

    /// Returns the credited units and shipping that no refund names, newest first.
    pub(super) fn of_withheld(order: &Order) -> Self {
        if order.is_ended() {
            return Self::of_rest(order);
        }
        let mut rest = Self::default();
        // The refund of an adjustment names no items.
        let credits = order.credits().iter().rev().map(|credit| &credit.purpose);
        for credit in credits.filter(|it| {
            !matches!(it.reason, Some(RefundReason::PriceReduction | RefundReason::TaxCorrection))
        }) {
            rest.lines.extend(credit.lines.iter().filter(|line| line.quantity > 0));
            rest.shipping += credit.shipping;
        }
        let refunds = order.refunds.iter().filter(|refund| refund.state != RefundState::Failed);
        for label in refunds.filter_map(|refund| refund.purpose.as_ref()) {
            rest.shipping = (rest.shipping - label.shipping).max(0);
            for mut named in label.lines.iter().copied() {
                let key = (named.line, named.is_removed);
                for line in rest.lines.iter_mut().rev().filter(|it| (it.line, it.is_removed) == key) {
                    let part = line.amount.min(named.amount);
                    line.amount -= part;
                    named.amount -= part;
                }
            }
        }
        rest
    }

    /// Returns whether staff called it goodwill, or named neither items nor a reason.
    pub(crate) fn is_goodwill(&self) -> bool {
        self.reason.map_or(self.goodwill == self.total(), |reason| reason == RefundReason::Goodwill)
    }

    /// Prices the items as the order has paid for them.
    pub(crate) fn of_items(order: &Order, items: &RefundItems) -> Result<Self, Rejection> {
        let mut purpose = Self { shipping: items.shipping, ..Self::default() };
        for (at, &(position, quantity)) in items.lines.iter().enumerate() {
            let invalid =
                |field, detail| Rejection::at(Code::InvalidValue, format!("/lines/{at}/{field}"), detail);
            let Some(line) = order.lines.get(usize::from(position)) else {
                return Err(invalid("line", format!("the order has no line {position}")));
            };
            if purpose.lines.iter().any(|earlier| earlier.line == position) {
                return Err(invalid("line", format!("line {position} appears more than once")));
            }
            let left = line.shipped().saturating_sub(order.refunded_units(position));
            if !(1..=left).contains(&quantity) {
                let detail = format!(
                    "line {position} has {left} units that have shipped and are not refunded yet; to refund units that have not shipped, cancel them"
                );
                return Err(invalid("quantity", detail));
            }
            let amount = value_of(order, position, quantity).total;
            purpose.lines.push(RefundedLine { line: position, quantity, amount, is_removed: false });
        }
        let left = shipping_left(order);
        if !(0..=left).contains(&items.shipping) {
            let detail = detail!(
                "at most {left} of the shipping charge can be refunded",
                left = Money::new(left, order.currency)
            );
            return Err(Rejection::at(Code::AmountExceeded, "/shipping", detail));
        }
        Ok(purpose)
    }

    /// Removes the first `amount` minor units and returns them. What lines and shipping do not cover is goodwill.
    pub(crate) fn take(&mut self, mut amount: i64) -> Self {
        let mut taken = Self { reason: self.reason, ..Self::default() };
        for line in &mut self.lines {
            let part = line.amount.min(amount);
            if part > 0 {
                taken.lines.push(RefundedLine { amount: part, ..*line });
                line.quantity = 0;
                line.amount -= part;
                amount -= part;
            }
        }
        taken.shipping = self.shipping.min(amount);
        self.shipping -= taken.shipping;
        Self { goodwill: amount - taken.shipping, ..taken }
    }
}

impl Order {
    /// Returns the refunded units of a line, without those that were canceled separately.
    pub fn refunded_units(&self, position: u16) -> u32 {
        refunded(self, position).0
    }

    /// Returns the refunded minor units of a line, without those of units that were canceled separately.
    pub fn refunded_amount(&self, position: u16) -> i64 {
        refunded(self, position).1
    }

    /// Returns the minor units of the shipping charge, with tax, that no refund is for.
    pub fn refundable_shipping(&self) -> i64 {
        shipping_left(self)
    }
}

/// Returns what was paid for the next shipped units of a line. The caller has checked that the line has `quantity` of them.
pub(crate) fn value_of(order: &Order, position: u16, quantity: u32) -> Totals {
    let Some(line) = order.lines.get(usize::from(position)) else { return Totals::default() };

    // Cancellations count units from the first and refunds from the last, so their rounded values add up to the line.
    let taken = line.quantity - order.refunded_units(position) - quantity;
    order.adjusted_value(position, quantity, taken)
}

fn purposes(order: &Order) -> impl Iterator<Item = &Purpose> {
    let before_account = order.account.is_none().then(|| opening::purposes(order));
    order.credits().iter().map(|credit| &credit.purpose).chain(before_account.into_iter().flatten())
}

/// Returns the units and the amount that were refunded of what a line still includes.
fn refunded(order: &Order, position: u16) -> (u32, i64) {
    let lines = purposes(order).flat_map(|purpose| &purpose.lines);
    let of_line = lines.filter(|line| line.line == position && !line.is_removed);
    of_line.fold((0, 0), |(units, amount), line| (units + line.quantity, amount + line.amount))
}

fn shipping_left(order: &Order) -> i64 {
    let charged = order.totals.total - order.lines.iter().map(|line| line.total).sum::<i64>();
    (charged - purposes(order).map(|purpose| purpose.shipping).sum::<i64>()).max(0)
}
