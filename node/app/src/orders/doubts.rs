//! The orders that a batch leaves out, unless staff choose them.

use serde::Serialize;
use shop::ids::OrderId;
use shop::order::{Order, queries};
use shop::payment::{RefundCause, RefundState, Warning};
use storage::{Fault, ReadBytes};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Doubt {
    /// A withdrawal is open, also if it covers only some items.
    Withdrawn,
    /// Also by an inquiry, or in the order whose return has paid for this one.
    Disputed,
    /// Also while the money is still on its way back.
    Refunded,
    /// By an amount that may have been meant for items.
    PartlyRefunded,
    Test,
}

#[derive(Debug, Serialize)]
pub struct LeftOut {
    pub id: OrderId,
    pub number: u64,
    pub doubt: Doubt,
}

/// Returns why the shop may get no money for an order's goods.
///
/// # Errors
/// When the state cannot be read.
pub fn doubt(read: &dyn ReadBytes, id: OrderId, order: &Order) -> Result<Option<Doubt>, Fault> {
    let withdrawals = shop::withdrawal::queries::of_order(read, id)?;
    Ok(if withdrawals.iter().any(|(_, withdrawal)| withdrawal.is_open()) {
        Some(Doubt::Withdrawn)
    } else if !Warning::disputes(read, id)?.is_empty() {
        Some(Doubt::Disputed)
    } else if order.has_refunded_goods_left()
        || (order.captured() > 0 && order.refunding() >= order.captured())
    {
        Some(Doubt::Refunded)
    } else if refunded_by_amount(order) > 0 {
        Some(Doubt::PartlyRefunded)
    } else {
        order.is_test().then_some(Doubt::Test)
    })
}

fn refunded_by_amount(order: &Order) -> i64 {
    let by_staff = order
        .refunds
        .iter()
        .filter(|it| it.state != RefundState::Failed && it.cause == RefundCause::Requested);
    by_staff.map(|refund| refund.purpose.as_ref().map_or(refund.amount, |purpose| purpose.goodwill)).sum()
}

/// Returns the orders of a batch that have a [`doubt`]. Whoever selects only test orders has chosen them.
///
/// # Errors
/// When the state cannot be read.
pub fn left_out(read: &dyn ReadBytes, ids: &[OrderId]) -> Result<Vec<LeftOut>, Fault> {
    let mut found = Vec::new();
    let mut has_real_order = false;
    for &id in ids {
        let Some(order) = queries::get(read, id)? else { continue };
        has_real_order |= !order.is_test();
        found.extend(doubt(read, id, &order)?.map(|doubt| LeftOut { id, number: order.number, doubt }));
    }
    found.retain(|order| order.doubt != Doubt::Test || has_real_order);
    Ok(found)
}
