//! Decides on the emails about payments whose result comes after the customer has left the checkout.

use shop::email::{Item, Kind};
use shop::event::Event;
use shop::ids::PaymentId;
use shop::order::{self, queries};
use shop::payment::offline::OfflineKind;
use shop::payment::{self, Attempt, CaptureMode, Operation, Provider};
use storage::{Fault, View};

use super::derive::notification;
use super::documents::have_own_email;
use crate::outbox::Cause;

/// Returns the email that follows from an event.
pub(super) fn email(view: &View<'_>, cause: Cause<'_>) -> Result<Option<Item>, Fault> {
    let Cause { seq, event, batch, .. } = cause;
    let (kind, order, is_due) = match (event, failed(event)) {
        (_, Some(id)) => (Kind::PaymentFailed(id.ordinal()), id.order(), fails_late(view, id, seq)?),
        (Event::Payment(payment::Event::Captured { payment_id: id, .. }), _) => {
            (Kind::PaymentReceived(id.ordinal()), id.order(), is_news(view, *id, &batch.events)?)
        }
        // An abandoned checkout has had no email, and gets none.
        (Event::Order(order::Event::Expired(expired)), _) => {
            let found = queries::get(view, expired.order_id)?;
            (
                Kind::Expired,
                expired.order_id,
                found.is_some_and(|found| found.attempts.iter().any(was_under_way)),
            )
        }
        _ => return Ok(None),
    };
    Ok(is_due.then_some(Item { seq, kind, order }))
}

pub(super) fn was_under_way(attempt: &Attempt) -> bool {
    attempt.hosted.as_ref().is_some_and(|hosted| hosted.is_delayed)
}

fn failed(event: &Event) -> Option<PaymentId> {
    match event {
        Event::Payment(
            payment::Event::Failed { payment_id, operation: Operation::Authorize, .. }
            | payment::Event::Canceled { payment_id, .. },
        ) => Some(*payment_id),
        _ => None,
    }
}

/// Returns whether the event `seq` ends a payment that was in flight. A provider can cancel one that it has declined.
fn fails_late(view: &View<'_>, id: PaymentId, seq: u64) -> Result<bool, Fault> {
    let Some(found) = queries::get(view, id.order())? else { return Ok(false) };
    if !payment::is_wanted(&found) || !payment::queries::attempt(&found, id).is_some_and(was_under_way) {
        return Ok(false);
    }
    let steps = queries::timeline(view, id.order(), &found)?;
    let mut past = steps.iter().flat_map(|step| &step.events);
    Ok(!past.any(|earlier| earlier.seq < seq && failed(&earlier.event) == Some(id)))
}

/// Returns whether the customer cannot know yet that this payment has arrived.
fn is_news(view: &View<'_>, id: PaymentId, events: &[Event]) -> Result<bool, Fault> {
    let mut others = events.iter().filter_map(notification);
    if others.any(|(kind, order)| order == id.order() && matches!(kind, Kind::Confirmed | Kind::Canceled)) {
        return Ok(false);
    }
    let Some(found) = queries::get(view, id.order())? else { return Ok(false) };
    let Some(attempt) = payment::queries::attempt(&found, id) else { return Ok(false) };
    let is_awaited = if attempt.provider == Provider::Manual {
        attempt.of_return().is_none()
            && attempt.offline.as_ref().is_none_or(|terms| terms.kind != OfflineKind::CashOnDelivery)
    } else {
        // The confirmation has announced the capture of an authorization.
        attempt.hosted.is_some() && attempt.capture == CaptureMode::Automatic
    };
    // The confirmation of an unpaid order had no links to its files.
    let brings_files = found.has_delivered_files() && !attempt.is_store_credit();
    Ok((is_awaited || brings_files) && !have_own_email(view, events, id.order())?)
}
