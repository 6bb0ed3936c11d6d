//! The one reminder of an abandoned checkout.

use storage::{Fault, ReadBytes};

use super::record::{add_notice, store_notice};
use super::{Content, DAY_MILLIS, EmailKey, HOUR_MILLIS, State, Status, queries};
use crate::cart::{self, CheckoutState};
use crate::ids::CartId;
use crate::order::queries::list_of_owner;
use crate::order::unclaimed;
use crate::storefront::storefront;
use crate::user::is_same_email;
use crate::{Ctx, Timestamp};

const DELAY_MILLIS: u64 = 4 * HOUR_MILLIS;
/// Anybody can type a subscriber's address into a checkout, so an address gets one reminder in this time.
const PAUSE_MILLIS: u64 = 7 * DAY_MILLIS;

/// Schedules the reminder for a checkout that has just been changed. It replaces one that is not sent yet.
pub(crate) fn schedule_reminder(ctx: &mut Ctx<'_, '_>, cart: CartId, email: &str) -> Result<(), Fault> {
    let key = EmailKey::of(email);
    let Some((_, found)) = queries::subscriber(&*ctx.tx, &key)? else { return Ok(()) };
    let has_agreed = found.status() == Status::Subscribed && found.consent.allows_reminders;
    if !has_agreed || !storefront(&*ctx.tx)?.settings.forms.checkout_reminder {
        return Ok(());
    }
    for (id, earlier) in queries::notices_of(&*ctx.tx, &key)? {
        let Content::CheckoutReminder { cart: other, .. } = earlier.content else { continue };
        match earlier.state.ended_at() {
            Some(at) if other == cart || ctx.now.since(at) < PAUSE_MILLIS => return Ok(()),
            Some(_) => {}
            // The worker may be sending it.
            None if ctx.now.since(id.created_at()) >= DELAY_MILLIS => return Ok(()),
            None => store_notice(ctx.tx, id, None)?,
        }
    }
    let content = Content::CheckoutReminder { cart, left_at: ctx.now };
    let due_at = ctx.now.plus_millis(DELAY_MILLIS);
    add_notice(ctx, &found.email, &found.consent.language, content, State::due(due_at)).map(drop)
}

/// Returns whether the cart is still open under this address, which has placed no order since `left_at`.
pub(super) fn is_abandoned(
    read: &dyn ReadBytes,
    cart: CartId,
    email: &str,
    left_at: Timestamp,
) -> Result<bool, Fault> {
    let is_open = cart::queries::get(read, cart)?.is_some_and(|cart| cart.state == cart::State::Open);
    let typed = CheckoutState::of(read, cart)?.input.into_inner().email;
    let mut latest = unclaimed(read, email, None, 1)?.items;
    for (id, customer) in queries::customers_of(read, email)? {
        latest.extend(list_of_owner(read, customer.owner, Some(id), true, None, 1)?.items);
    }
    let has_ordered = latest.iter().any(|(order, _)| order.created_at() >= left_at);
    Ok(is_open && !has_ordered && typed.is_some_and(|typed| is_same_email(&typed, email)))
}
