//! Reads subscribers and notices.

use storage::{Fault, Read, ReadBytes, Span, Table};

use super::notice::{BULK, EXPIRY, PROMPT};
use super::{
    Consent, Content, EmailKey, Notice, NoticeQueues, Notices, NoticesByEmail, StockWaitlist, Subscriber,
    Subscribers, SubscribersByEmail, reminder,
};
use crate::Timestamp;
use crate::catalog::indexed_product;
use crate::ids::{CustomerId, NoticeId, ProductId, SubscriberId, VariantId};
use crate::inventory::queries::is_orderable;
use crate::pagination::Found;
use crate::settings::Hidden;
use crate::storefront::{Access, StorefrontSettings, storefront};
use crate::user::{self, Customer, is_same_email};

/// The most notices that one command changes.
pub(super) const NOTICES_PER_STEP: usize = 100;
const VARIANTS_PER_STEP: usize = 25;
/// Each API client can have a customer with the same address.
const MAX_CUSTOMERS: usize = 50;

pub type Entry = (NoticeId, Notice);
pub type VariantKey = (ProductId, VariantId);

pub fn subscriber(
    read: &dyn ReadBytes,
    email: &EmailKey,
) -> Result<Option<(SubscriberId, Subscriber)>, Fault> {
    let Some(id) = read.get::<SubscribersByEmail>(&email.address)? else { return Ok(None) };
    Ok(read.get::<Subscribers>(&id)?.map(|found| (id, found)))
}

/// Returns the notices of one address, oldest first.
pub fn notices_of(read: &dyn ReadBytes, email: &EmailKey) -> Result<Vec<Entry>, Fault> {
    let mut all = of_mailbox(read, email)?;
    all.retain(|(_, notice)| EmailKey::of(notice.email.reveal()) == *email);
    Ok(all)
}

pub(super) fn of_mailbox(read: &dyn ReadBytes, email: &EmailKey) -> Result<Vec<Entry>, Fault> {
    let mut all = Vec::new();
    for entry in read.scan(Span::<NoticesByEmail>::prefix(&email.mailbox)) {
        let ((_, id), _) = entry?;
        all.extend(read.get::<Notices>(&id)?.map(|notice| (id, notice)));
    }
    Ok(all)
}

/// Returns the customers who have an address now. The index also has those who had it until recently.
pub(super) fn customers_of(read: &dyn ReadBytes, email: &str) -> Result<Vec<(CustomerId, Customer)>, Fault> {
    let filter = user::Filter { email: Some(email.to_owned()), ..user::Filter::default() };
    let mut all = user::customers(read, &filter, None, MAX_CUSTOMERS)?.items;
    all.retain(|(_, found)| {
        found.personal.as_ref().is_some_and(|own| is_same_email(&own.reveal().email, email))
    });
    Ok(all)
}

/// Returns what is hidden from the owner of an address.
pub fn hidden_from(read: &dyn ReadBytes, email: &str) -> Result<Hidden, Fault> {
    let settings = crate::settings::settings(read)?;
    let accounts = customers_of(read, email)?.into_iter().filter_map(|(_, found)| found.personal);
    let hidden = accounts.map(|account| settings.hidden_from(account.reveal().terms.group.as_ref()));
    Ok(hidden.min().unwrap_or(settings.hidden_from_public))
}

/// Returns who is asked to confirm which consent, unless the link has expired.
pub fn to_confirm(
    read: &dyn ReadBytes,
    id: NoticeId,
    now: Timestamp,
) -> Result<Option<(SubscriberId, Subscriber, Consent)>, Fault> {
    let notice = read.get::<Notices>(&id)?.filter(|notice| now < notice.expires_at(id));
    let Some(Notice { email, content: Content::Confirmation(consent), .. }) = notice else { return Ok(None) };
    Ok(subscriber(read, &EmailKey::of(email.reveal()))?.map(|(id, found)| (id, found, consent)))
}

/// Returns a page of what `pick` makes of a table, newest first. It reads on until the page is full.
pub fn newest<T: Table<Key: Copy>, R>(
    read: &dyn ReadBytes,
    after: Option<T::Key>,
    limit: usize,
    pick: impl Fn(T::Key, T::Value) -> Option<R>,
) -> Result<Found<R, T::Key>, Fault> {
    let mut span = Span::<T>::all().reversed();
    let mut items = Vec::new();
    let mut last = None;
    if let Some(after) = after {
        span = span.resume_after(&after);
    }
    for entry in read.scan(span) {
        let (key, value) = entry?;
        let picked = pick(key, value);
        if picked.is_some() && items.len() == limit {
            return Ok(Found { items, next: last });
        }
        items.extend(picked);
        last = Some(key);
    }
    Ok(Found { items, next: None })
}

/// Returns notices to send. Those for which a person waits come first.
pub fn due(read: &dyn ReadBytes, now: Timestamp, limit: usize) -> Result<Vec<NoticeId>, Fault> {
    let mut ids = queued(read, PROMPT, now, limit)?;
    ids.extend(queued(read, BULK, now, limit - ids.len())?);
    Ok(ids)
}

/// Returns some of the notices that are due to be deleted.
pub fn expired(read: &dyn ReadBytes, now: Timestamp) -> Result<Vec<NoticeId>, Fault> {
    queued(read, EXPIRY, now, NOTICES_PER_STEP)
}

fn queued(read: &dyn ReadBytes, queue: u8, now: Timestamp, limit: usize) -> Result<Vec<NoticeId>, Fault> {
    let span = Span::<NoticeQueues>::prefix(&queue).until(&(queue, now.plus_millis(1), NoticeId([0; 16])));
    read.scan(span).take(limit).map(|entry| entry.map(|((_, _, id), _)| id)).collect()
}

/// Looks at some of the variants for which people wait, and returns those that can be ordered. It reads the state and not
/// the feed, so it also finds a product that was published again, or that now takes backorders.
pub fn restocked(
    read: &dyn ReadBytes,
    mut after: Option<VariantKey>,
    now: Timestamp,
) -> Result<Found<VariantKey, VariantKey>, Fault> {
    let mut items = Vec::new();
    let settings = storefront(read)?.settings;
    for _ in 0..VARIANTS_PER_STEP {
        let behind = |(product, variant)| Span::after(&(product, variant, NoticeId([0xff; 16])));
        let next = read.scan::<StockWaitlist>(after.map_or_else(Span::all, behind)).next().transpose()?;
        let Some(((product, variant, _), _)) = next else { return Ok(Found { items, next: None }) };
        after = Some((product, variant));
        if is_back(read, &settings, (product, variant), now)? {
            items.push((product, variant));
        }
    }
    Ok(Found { items, next: after })
}

fn is_back(
    read: &dyn ReadBytes,
    settings: &StorefrontSettings,
    (product, variant): VariantKey,
    now: Timestamp,
) -> Result<bool, Fault> {
    if !settings.forms.back_in_stock || settings.access == Access::Password {
        return Ok(false);
    }
    let Some(product) = indexed_product(read, product)? else { return Ok(false) };
    let Some(variant) = product.variant_by_id(variant) else { return Ok(false) };
    is_orderable(read, &variant.sku, now)
}

/// Returns whether what a notice says is still true.
pub fn still_applies(read: &dyn ReadBytes, notice: &Notice, now: Timestamp) -> Result<bool, Fault> {
    let settings = storefront(read)?.settings;
    match notice.content {
        Content::BackInStock { product, variant } => is_back(read, &settings, (product, variant), now),
        Content::Confirmation(_)
        | Content::ContactMessage { .. }
        | Content::BusinessApplication(_)
        | Content::BusinessApproved(_)
        | Content::BusinessDeclined(_) => Ok(true),
        Content::CheckoutReminder { cart, left_at } => Ok(settings.forms.checkout_reminder
            && settings.access == Access::Open
            && reminder::is_abandoned(read, cart, notice.email.reveal(), left_at)?),
    }
}
