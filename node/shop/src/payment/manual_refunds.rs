//! Refunds of manual payments. The shop cannot move that money, so such a refund is `pending` until staff record
//! that they have sent it ([`MarkRefundSent`](super::MarkRefundSent)). An index lists the orders that wait for that.

use crate::ids::OrderId;
use crate::order::Order;
use crate::payment::{Provider, Refund, RefundState, queries};
use crate::table;
use crate::tables::Present;

table!(
    /// Orders with a refund that staff have to send.
    RefundsToSend: OrderId => Present,
    audit: None, secrets: None, files: None, personal: None;
);

/// Returns whether staff have to send this refund of the order.
pub fn is_to_send(order: &Order, refund: &Refund) -> bool {
    refund.state == RefundState::Pending && is_manual(order, refund)
}

pub(crate) fn is_manual(order: &Order, refund: &Refund) -> bool {
    queries::attempt(order, refund.payment).is_some_and(|attempt| attempt.provider == Provider::Manual)
}
