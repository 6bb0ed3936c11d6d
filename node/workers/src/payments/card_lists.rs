//! Lists a card processor's recent refunds and disputes, to find the payments that have changed.
//!
//! Stripe's events would be a shorter list. But it keeps them for only 30 days (<https://docs.stripe.com/api/events/list>),
//! and a restricted key needs a permission for them that the shop does not ask for. Refunds and disputes are listed by the
//! time of their creation (`/api/refunds/list`, `/api/disputes/list`), so each list reaches back as long as its objects can
//! change.

use std::collections::BTreeMap;

use shop::Timestamp;
use shopnode_integrations::payment::{
    Call, CallError, ListSince, Listed, ObservedDispute, ObservedRefund, PaymentProvider,
};
use tracing::warn;

use super::call_context::seconds;

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;
/// A refund can wait 45 days for funds, and a bank can return it for another 30. Source: <https://docs.stripe.com/refunds>.
const REFUND_CHANGES_MILLIS: u64 = 75 * DAY_MILLIS;
/// A decision takes months, and can be appealed.
const DISPUTE_CHANGES_MILLIS: u64 = 365 * DAY_MILLIS;
/// The most pages of one list. The newest objects come first.
const MAX_PAGES: usize = 200;

/// What the lists show about one payment.
#[derive(Default, PartialEq)]
pub(super) struct Listing {
    pub refunds: Vec<ObservedRefund>,
    pub disputes: Vec<ObservedDispute>,
}

/// Returns what may have changed since then, by the processor's id of its payment. After a failure, the other list is
/// still read, because a key may be allowed to read only one.
pub(super) async fn read(
    processor: &dyn PaymentProvider,
    since: Timestamp,
) -> (BTreeMap<String, Listing>, Option<CallError>) {
    let from = since.minus_millis(REFUND_CHANGES_MILLIS);
    let (refunds, of_refunds) = pages(processor, from, |it, request| it.list_refunds(request)).await;
    let from = since.minus_millis(DISPUTE_CHANGES_MILLIS);
    let (disputes, of_disputes) = pages(processor, from, |it, request| it.list_disputes(request)).await;
    let mut listings = BTreeMap::<String, Listing>::new();
    for refund in refunds {
        if let Some(payment) = refund.provider_id.clone() {
            listings.entry(payment).or_default().refunds.push(refund);
        }
    }
    for dispute in disputes {
        if let Some(payment) = dispute.provider_id.clone() {
            listings.entry(payment).or_default().disputes.push(dispute);
        }
    }
    (listings, of_refunds.or(of_disputes))
}

async fn pages<T>(
    processor: &dyn PaymentProvider,
    from: Timestamp,
    list: for<'a> fn(&'a dyn PaymentProvider, &'a ListSince) -> Call<'a, Listed<T>>,
) -> (Vec<T>, Option<CallError>) {
    let mut request = ListSince { created_from_s: seconds(from), after: None };
    let mut items = Vec::new();
    for _ in 0..MAX_PAGES {
        let page = match list(processor, &request).await {
            Ok(page) => page,
            Err(error) => return (items, Some(error)),
        };
        items.extend(page.items);
        let Some(next) = page.next else { return (items, None) };
        request.after = Some(next);
    }
    warn!(
        provider = processor.name(),
        read = items.len(),
        "a list is too long to sweep: only webhooks report its older entries"
    );
    (items, None)
}
