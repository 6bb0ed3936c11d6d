//! Derives text messages from events.

use shop::event::Event;
use shop::order::{Deliveries, Delivery, Orders};
use shop::sms::{Cursor, Item, Kind};
use shop::{Timestamp, order, outbox};
use storage::{Fault, Read, View};

use super::compose;
use crate::outbox::{Cause, Derived};
use crate::payments::restored;

/// Events older than this bring no text.
const NEWS_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// Reads the events after the committed cursor, or after `seen` if that is later. Events that came with a
/// backup bring no text, because the earlier cluster may have sent it after the backup.
pub fn after(view: &View<'_>, seen: u64, now: Timestamp, limit: usize) -> Result<Derived<Item>, Fault> {
    let committed = outbox::cursor::<Cursor>(view)?.unwrap_or(0);
    let made = restored::cluster_created_at(view)?;
    Derived::read(view, committed, seen, limit, |Cause { seq, event, batch, .. }| {
        let is_news = now.since(batch.at) < NEWS_MILLIS && made.is_none_or(|made| batch.at > made);
        if is_news { message(view, seq, event) } else { Ok(None) }
    })
}

/// Passes all events without reading them: a shop without a provider sends no text.
pub fn nothing(view: &View<'_>) -> Result<Derived<Item>, Fault> {
    Derived::skip_all(view, outbox::cursor::<Cursor>(view)?.unwrap_or(0))
}

/// Returns `None` for an order without a phone number, and for a fulfilment without goods. An unusable number still
/// makes a text message: it fails, and staff see that.
fn message(view: &View<'_>, seq: u64, event: &Event) -> Result<Option<Item>, Fault> {
    let Event::Order(order::Event::Shipped(shipped)) = event else { return Ok(None) };
    let order = view.get::<Orders>(&shipped.order_id)?;
    let Some(order) = order.filter(|order| compose::reachable(order).is_some()) else { return Ok(None) };
    let deliveries = Deliveries::of(view, &order)?;
    let ordinal = shipped.fulfilment_id.ordinal();
    let fulfilment = order.fulfilments.get(usize::from(ordinal).saturating_sub(1));
    let has_goods = fulfilment.is_some_and(|found| deliveries.of_fulfilment(found) != Delivery::Nothing);
    Ok(has_goods.then_some(Item { seq, kind: Kind::Shipped(ordinal), order: shipped.order_id }))
}
