//! The money of an order that is not settled. Only staff see it.

use serde::{Deserialize, Serialize};
use shop::ids::OrderId;
use shop::money::Money;
use shop::order::Order;
use utoipa::ToSchema;

use super::{RefundView, WarningView};

/// The money of an order that is not settled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BalanceView {
    /// What should have gone back, and has not because a refund failed.
    pub owed: Money,
    /// What goes back only if the unexplained refunds were goodwill, or if the open disputes are won.
    pub waiting: Money,
    /// The refunds at the payment provider of which staff have yet to say what they were for.
    pub unexplained: Money,
    /// What the bank holds for disputes that are not decided.
    pub disputed: Money,
}

impl BalanceView {
    /// Returns `None` if all amounts are 0.
    pub fn of(order: &Order) -> Option<Self> {
        let money = |amount| Money::new(amount, order.currency);
        order.open_balance().map(|balance| Self {
            owed: money(balance.owed),
            waiting: money(balance.waiting),
            unexplained: money(balance.unexplained),
            disputed: money(balance.disputed),
        })
    }
}

/// The response to a refund that a dispute covers. It has lowered the sale, and sent no money.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WithheldRefundView {
    pub order_id: OrderId,
    /// Omitted if all its amounts are 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub balance: Option<BalanceView>,
    pub warnings: Vec<WarningView>,
}

impl WarningView {
    pub const UNEXPLAINED: &'static str = "refund_not_assigned";
    pub const WAITING: &'static str = "money_waits";
    pub const NOTHING_SENT: &'static str = "nothing_sent";

    /// Returns all warnings of an order, with those that its buyer does not see.
    pub fn for_staff(id: OrderId, order: &Order) -> Vec<Self> {
        [Self::all(id, order), Self::of_balance(id, order)].concat()
    }

    /// Returns the warnings that a refund needs an answer, and that money waits.
    pub fn of_balance(id: OrderId, order: &Order) -> Vec<Self> {
        let Some(balance) = BalanceView::of(order) else { return Vec::new() };
        let waiting = (balance.waiting.amount > 0).then(|| {
            let condition = match (balance.unexplained.amount > 0, balance.disputed.amount > 0) {
                (true, true) => "the refund at the payment provider was goodwill, or the dispute is won",
                (true, false) => "the refund at the payment provider was goodwill",
                (false, _) => "the dispute is won",
            };
            let detail =
                format!("{} waits, and goes back to the customer only if {condition}", balance.waiting);
            Self { code: Self::WAITING.to_owned(), detail }
        });
        Self::unexplained(id, order).into_iter().chain(waiting).collect()
    }

    /// Returns a warning for each refund at the provider of which staff have yet to say what it was for.
    pub fn unexplained(id: OrderId, order: &Order) -> Vec<Self> {
        let warning = |RefundView { id, amount, .. }: RefundView| Self {
            code: Self::UNEXPLAINED.to_owned(),
            detail: format!(
                "{amount} was refunded at the payment provider: say what it was for with `shopctl payment classify-refund {id} items` or `goodwill`"
            ),
        };
        RefundView::all(id, order).into_iter().filter(|refund| refund.unassigned).map(warning).collect()
    }

    /// Returns the warning of a request that has opened no refund.
    pub fn nothing_sent(order: &Order) -> Self {
        let cover = match order.disputes().any(|dispute| dispute.status.is_adverse()) {
            true => "a dispute or an earlier refund",
            false => "an earlier refund at the payment provider",
        };
        Self {
            code: Self::NOTHING_SENT.to_owned(),
            detail: format!("nothing was sent, because {cover} covers this amount"),
        }
    }
}
