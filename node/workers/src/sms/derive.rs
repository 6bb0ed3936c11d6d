//! Derives text messages from events.

use shop::event::Event;
use shop::order::{Deliveries, Delivery, Orders};
use shop::sms::{Item, Kind, queries};
use shop::{Timestamp, broker, order};
use storage::{Fault, Read, View};

use super::compose;
use crate::payments::restored;

/// Events older than this bring no text.
const NEWS_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// The result of reading some events.
pub struct Found {
    pub items: Vec<Item>,
    /// The last event read.
    pub up_to: u64,
    /// The last event that the committed cursor has passed.
    pub committed: u64,
    /// Events after `up_to` that are still unread.
    pub lag: u64,
    pub more: bool,
}

/// Reads the events after the committed cursor, or after `seen` if that is later. Events that came with a
/// backup bring no text, because the earlier cluster may have sent it after the backup.
pub fn after(view: &View<'_>, seen: u64, now: Timestamp, limit: usize) -> Result<Found, Fault> {
    let committed = queries::cursor(view)?.unwrap_or(0);
    let made = restored::cluster_created_at(view)?;
    let start = committed.max(seen);
    let mut found = Found { items: Vec::new(), up_to: start, committed, lag: 0, more: false };
    for (count, entry) in broker::queries::batches_after(view, start)?.enumerate() {
        if count == limit {
            found.more = true;
            break;
        }
        let (first, batch) = entry?;
        let is_news = now.since(batch.at) < NEWS_MILLIS && made.is_none_or(|made| batch.at > made);
        for (seq, event) in (first..).zip(&batch.events).filter(|(seq, _)| *seq > start) {
            found.up_to = seq;
            if is_news && let Some(item) = message(view, seq, event)? {
                found.items.push(item);
            }
        }
    }
    found.lag = broker::queries::last_seq(view)?.saturating_sub(found.up_to);
    Ok(found)
}

/// Passes all events without reading them: a shop without a provider sends no text.
pub fn nothing(view: &View<'_>) -> Result<Found, Fault> {
    let committed = queries::cursor(view)?.unwrap_or(0);
    let up_to = broker::queries::last_seq(view)?.max(committed);
    Ok(Found { items: Vec::new(), up_to, committed, lag: 0, more: false })
}

/// Returns `None` for an order without a phone number, and for a fulfilment without goods. An unusable number still
/// makes a text message: it fails, and staff see that.
fn message(view: &View<'_>, seq: u64, event: &Event) -> Result<Option<Item>, Fault> {
    let Event::Order(order::Event::Shipped(shipped)) = event else { return Ok(None) };
    let order = view.get::<Orders>(&shipped.order_id)?;
    let Some(order) = order.filter(|order| compose::reachable(order).is_some()) else { return Ok(None) };
    let (deliveries, ordinal) = (Deliveries::of(view, &order)?, shipped.fulfilment_id.ordinal());
    let fulfilment = order.fulfilments.get(usize::from(ordinal).saturating_sub(1));
    let has_goods = fulfilment.is_some_and(|found| deliveries.of_fulfilment(found) != Delivery::Nothing);
    Ok(has_goods.then_some(Item { seq, kind: Kind::Shipped(ordinal), order: shipped.order_id }))
}
