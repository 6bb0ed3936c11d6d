//! Collects what a call to the provider needs besides the order's next step.

use shop::Timestamp;
use shop::ids::RefundId;
use shop::order::Order;
use shop::payment::{
    Attempt, Call, Capabilities, Hosted, Operation, Provider, Sent, Step, is_wanted, queries,
};
use shop::providers::Account;

/// A search window starts this much before the first send and ends this much after the last one, because clocks
/// differ.
const SEARCH_SLACK_S: i64 = 60;

/// What an order's record says about a call.
#[derive(Default)]
pub(super) struct CallContext {
    /// The time window in which the provider made the payment, in seconds since 1970.
    pub window: (i64, i64),
    pub provider: Option<Provider>,
    /// The name of a connected provider.
    pub connection: Option<String>,
    /// The account at which the payment was made.
    pub account: Option<Account>,
    pub capabilities: Capabilities,
    /// Whether the call's refund was sent before, under any key.
    pub was_refund_sent: bool,
    /// Whether the provider's id of the call's refund is still unknown.
    pub is_refund_unseen: bool,
    /// When the order was read: by the shop's clock, and by the wall clock, which also runs while the machine is suspended.
    pub read_at: Timestamp,
    pub read_at_us: u64,
    /// The provider's id of the payment.
    pub payment: Option<String>,
    /// The provider's ids of the order's refunds.
    pub refunds: Vec<String>,
    /// Set while the attempt's calls go to its Checkout Session.
    pub hosted: Option<Hosted>,
    /// When the last call was made for the attempt, under any key.
    pub sent_at: Option<Timestamp>,
    /// Whether the order should still be paid.
    pub wanted: bool,
    /// How often the call was sent and looked up.
    pub tries: u16,
    /// How long ago the call was first sent under its key.
    pub tried_ms: u64,
}

impl CallContext {
    /// Reads it from the order. `restored` is the time when this cluster was created, for an order that came
    /// with a backup.
    pub(super) fn of(order: &Order, step: &Step, restored: Option<Timestamp>, now: Timestamp) -> CallContext {
        let call = step.call();
        let attempt = call.and_then(|call| queries::attempt(order, call.payment));
        let sent = call.and_then(|call| sent_by(order, call));
        let capabilities = attempt.map(Attempt::capabilities).unwrap_or_default();
        let of_refund = call.filter(|call| call.operation == Operation::Refund);
        let refund = of_refund.and_then(|call| {
            queries::refund(order, RefundId::of(call.payment.order(), call.refund_ordinal()))
        });
        // Another provider may use the same ids.
        let refunds = order.refunds.iter().filter(|refund| {
            capabilities.tracks_refunds || call.is_some_and(|call| call.payment == refund.payment)
        });
        let hosted = attempt.and_then(|attempt| match capabilities.has_sessions {
            false => attempt.hosted.as_ref().filter(|_| of_refund.is_none()),
            true => attempt.in_session(),
        });
        CallContext {
            read_at: now,
            read_at_us: shopnode_base::clock::wall_us(),
            is_refund_unseen: refund.is_some_and(|refund| refund.object.is_none()),
            connection: attempt.and_then(|attempt| attempt.connection()).map(str::to_owned),
            account: attempt.and_then(|attempt| Some(attempt.connected.as_ref()?.account.clone())),
            capabilities,
            was_refund_sent: refund.is_some_and(|refund| refund.sent.is_some()),
            window: window(order, call, restored),
            provider: attempt.map(|attempt| attempt.provider),
            payment: attempt.and_then(|attempt| attempt.object.clone()),
            refunds: refunds.filter_map(|refund| refund.object.clone()).collect(),
            hosted: hosted.cloned(),
            sent_at: attempt.and_then(|attempt| attempt.sent).map(|sent| sent.sent_at),
            wanted: is_wanted(order),
            tries: sent.map_or(0, |sent| sent.tries),
            tried_ms: sent.map_or(0, |sent| now.since(sent.first_at)),
        }
    }
}

/// Returns the last send of the order, if it was this call.
pub(super) fn sent_by(order: &Order, call: Call) -> Option<Sent> {
    let sent = match call.operation {
        Operation::Refund => {
            let position = usize::from(call.refund_ordinal()).checked_sub(1)?;
            order.refunds.get(position)?.sent
        }
        _ => queries::attempt(order, call.payment)?.sent,
    };
    sent.filter(|sent| sent.operation == call.operation && sent.sequence == call.sequence)
}

/// Returns the search window. The earlier cluster may have made payments after the backup, and for attempts
/// that this cluster opened anew. The window of a restored order therefore reaches further.
fn window(order: &Order, call: Option<Call>, restored: Option<Timestamp>) -> (i64, i64) {
    let attempt = call.and_then(|call| queries::attempt(order, call.payment));
    let (first, last) = attempt.map_or((order.created_at, order.updated_at), |attempt| {
        (attempt.created_at, attempt.sent.map_or(attempt.updated_at, |sent| sent.sent_at))
    });
    let (first, last) = match restored {
        Some(made) if first > made => (order.created_at, last),
        Some(made) => (first, last.max(made)),
        None => (first, last),
    };
    (seconds(first) - SEARCH_SLACK_S, seconds(last) + SEARCH_SLACK_S)
}

/// Returns seconds since 1970.
pub(super) fn seconds(at: Timestamp) -> i64 {
    i64::try_from(at.millis() / 1_000).unwrap_or(i64::MAX / 2)
}
