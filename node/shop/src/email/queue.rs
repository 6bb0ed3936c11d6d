//! Queues the emails that have no event of their own: reminders, and the merchant's notices of new orders.

use std::collections::BTreeSet;

use sha2::{Digest, Sha256};
use storage::Fault;

use super::{Event, Kind, Notification, State};
use crate::ids::OrderId;
use crate::order::history;
use crate::storefront::{StorefrontSettings, storefront};
use crate::version::ORDER_HISTORY_SINCE;
use crate::{Ctx, outbox};

/// Returns the number by which a notice names its recipient. The log and the feed hold no address, and a position in
/// `order_emails` may have changed when the email is sent.
pub fn recipient_key(address: &str) -> u32 {
    let hash = Sha256::digest(address.to_ascii_lowercase().as_bytes());
    u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]])
}

/// Queues an email. A notification is stored under the number of an event, so this emits one.
pub(crate) fn queue(ctx: &mut Ctx<'_, '_>, order: OrderId, kind: Kind) -> Result<(), Fault> {
    let seq = ctx.next_seq();
    let now = ctx.now;
    ctx.emit(crate::Event::Notification(Event::Queued { order, kind, seq }));
    if ctx.active_version >= ORDER_HISTORY_SINCE {
        history::note_queued(ctx.tx, order, kind, seq)?;
    }
    let state = State::Pending { next_at: now };
    outbox::store(ctx, seq, &Notification { kind, order, created_at: now, tries: 0, state })
}

/// Queues a notice of each of these orders for each address in the storefront's `order_emails`.
pub(super) fn queue_notices(ctx: &mut Ctx<'_, '_>, orders: &[OrderId]) -> Result<(), Fault> {
    let addresses = storefront(&*ctx.tx)?.settings.order_emails;
    let recipients: BTreeSet<u32> = addresses.iter().map(|address| recipient_key(address)).collect();
    for order in orders {
        for recipient in &recipients {
            queue(ctx, *order, Kind::NewOrder(*recipient))?;
        }
    }
    Ok(())
}

/// Returns who is told of returns and withdrawals: `order_emails`, or else the shop's contact address.
pub fn merchant_addresses(settings: &StorefrontSettings) -> &[String] {
    if settings.order_emails.is_empty() { settings.identity.email.as_slice() } else { &settings.order_emails }
}

/// Queues a notice for each of [`merchant_addresses`]. `kind` gets the [`recipient_key`].
pub(crate) fn queue_for_merchant(
    ctx: &mut Ctx<'_, '_>,
    order: OrderId,
    kind: impl Fn(u32) -> Kind,
) -> Result<(), Fault> {
    let settings = storefront(&*ctx.tx)?.settings;
    let recipients: BTreeSet<u32> =
        merchant_addresses(&settings).iter().map(|address| recipient_key(address)).collect();
    recipients.into_iter().try_for_each(|recipient| queue(ctx, order, kind(recipient)))
}
