//! Stores notices with their indexes, and ends or erases what an address has.

use storage::{Fault, Read, Txn};

use super::{
    Content, EmailKey, Event, Notice, NoticeQueues, Notices, NoticesByEmail, State, Status, StockWaitlist,
    Subscriber, Subscribers, SubscribersByEmail, queries,
};
use crate::ids::{NoticeId, SubscriberId};
use crate::tables::Present;
use crate::user::Customers;
use crate::{Ctx, Private, Timestamp};

/// Stores a subscriber under the id that their address has, or else under a new one.
pub(super) fn store_subscriber(
    ctx: &mut Ctx<'_, '_>,
    subscriber: &Subscriber,
) -> Result<SubscriberId, Fault> {
    let address = EmailKey::of(subscriber.email.reveal()).address;
    let known = ctx.tx.get::<SubscribersByEmail>(&address)?;
    let id = known.unwrap_or_else(|| SubscriberId::fresh(&mut ctx.ids));
    ctx.tx.put::<SubscribersByEmail>(&address, &id)?;
    ctx.tx.put::<Subscribers>(&id, subscriber)?;
    Ok(id)
}

/// Stores a later subscriber in a restored state. They keep their id, because their unsubscribe links have it.
pub fn store_after_restore(tx: &mut Txn<'_>, id: SubscriberId, subscriber: &Subscriber) -> Result<(), Fault> {
    let email = subscriber.email.reveal();
    let address = EmailKey::of(email).address;
    if let Some(known) = tx.get::<SubscribersByEmail>(&address)? {
        tx.delete::<Subscribers>(&known)?;
    }
    tx.put::<SubscribersByEmail>(&address, &id)?;
    tx.put::<Subscribers>(&id, subscriber)?;
    for (customer_id, mut customer) in queries::customers_of(&*tx, email)? {
        let Some(personal) = &mut customer.personal else { continue };
        personal.0.internal.marketing.email = Some(subscriber.status() == Status::Subscribed);
        tx.put::<Customers>(&customer_id, &customer)?;
    }
    Ok(())
}

pub(crate) fn add_notice(
    ctx: &mut Ctx<'_, '_>,
    email: &Private<String>,
    language: &str,
    content: Content,
    state: State,
) -> Result<NoticeId, Fault> {
    let notice = Notice { email: email.clone(), language: language.to_owned(), content, state };
    let id = NoticeId::fresh(&mut ctx.ids);
    store_notice(ctx.tx, id, Some(&notice)).map(|()| id)
}

/// Stores a notice, or deletes it. An unconfirmed subscriber goes with their last confirmation email.
pub fn store_notice(tx: &mut Txn<'_>, id: NoticeId, new: Option<&Notice>) -> Result<(), Fault> {
    let old = tx.get::<Notices>(&id)?;
    let Some(email) = new.or(old.as_ref()).map(|notice| EmailKey::of(notice.email.reveal())) else {
        return Ok(());
    };
    if let Some(old) = &old {
        for key in old.queue_keys(id) {
            tx.delete::<NoticeQueues>(&key)?;
        }
        if let Some(key) = old.waitlist_key(id) {
            tx.delete::<StockWaitlist>(&key)?;
        }
    }
    let Some(new) = new else {
        tx.delete::<Notices>(&id)?;
        tx.delete::<NoticesByEmail>(&(email.mailbox, id))?;
        return forget_unconfirmed(tx, &email);
    };
    for key in new.queue_keys(id) {
        tx.put::<NoticeQueues>(&key, &Present)?;
    }
    if let Some(key) = new.waitlist_key(id) {
        tx.put::<StockWaitlist>(&key, &Present)?;
    }
    tx.put::<NoticesByEmail>(&(email.mailbox, id), &Present)?;
    tx.put::<Notices>(&id, new)
}

fn forget_unconfirmed(tx: &mut Txn<'_>, email: &EmailKey) -> Result<(), Fault> {
    if let Some((id, found)) = queries::subscriber(&*tx, email)?
        && found.status() == Status::Pending
        && !queries::notices_of(&*tx, email)?
            .iter()
            .any(|(_, it)| matches!(it.content, Content::Confirmation(_)))
    {
        tx.delete::<Subscribers>(&id)?;
        tx.delete::<SubscribersByEmail>(&email.address)?;
    }
    Ok(())
}

/// Ends a subscription, the links that could confirm it again, and the emails that wait for the address. Returns whether
/// the address was known.
pub(super) fn unsubscribe(ctx: &mut Ctx<'_, '_>, email: &EmailKey) -> Result<bool, Fault> {
    unsubscribe_at(ctx, email, ctx.now)
}

/// As [`unsubscribe`], for a decision that was made elsewhere. It counts from now if the consent is newer than `at`.
pub(super) fn unsubscribe_at(ctx: &mut Ctx<'_, '_>, email: &EmailKey, at: Timestamp) -> Result<bool, Fault> {
    let notices = queries::notices_of(&*ctx.tx, email)?;
    for (id, notice) in &notices {
        let is_kept = match notice.content {
            Content::Confirmation(_) => false,
            Content::ContactMessage { .. }
            | Content::BusinessApplication(_)
            | Content::BusinessApproved(_)
            | Content::BusinessDeclined(_) => true,
            Content::BackInStock { .. } | Content::CheckoutReminder { .. } => {
                notice.state.ended_at().is_some()
            }
        };
        if !is_kept {
            store_notice(ctx.tx, *id, None)?;
        }
    }
    let Some((id, found)) = queries::subscriber(&*ctx.tx, email)? else { return Ok(!notices.is_empty()) };
    if found.status() == Status::Subscribed {
        let at = if found.confirmed_at > Some(at) { ctx.now } else { at };
        ctx.tx.put::<Subscribers>(&id, &Subscriber { unsubscribed_at: Some(at), ..found })?;
        ctx.emit(crate::Event::Subscriber(Event::Unsubscribed(id)));
    }
    Ok(true)
}

/// Deletes the subscriber and the notices of an address.
pub(crate) fn erase(ctx: &mut Ctx<'_, '_>, email: &EmailKey) -> Result<(), Fault> {
    for (id, _) in queries::notices_of(&*ctx.tx, email)? {
        store_notice(ctx.tx, id, None)?;
    }
    if let Some((id, found)) = queries::subscriber(&*ctx.tx, email)? {
        ctx.tx.delete::<Subscribers>(&id)?;
        ctx.tx.delete::<SubscribersByEmail>(&email.address)?;
        // An API client's customer may remain, and would keep the address in the export.
        super::customers::set_consent(ctx, found.email.reveal(), false)?;
        ctx.emit(crate::Event::Subscriber(Event::Erased(id)));
    }
    Ok(())
}
