//! Keeps a customer's `internal.marketing.email` equal to the decision of the subscriber with the same address.

use storage::{Fault, ReadBytes};

use super::{EmailKey, Status, queries, record};
use crate::user::{self, Customers, Personal, is_same_email};
use crate::{Code, Ctx, Halt, Rejection, detail};

/// Sets the consent of the customers with an address. Returns whether there are any.
pub(super) fn set_consent(ctx: &mut Ctx<'_, '_>, email: &str, is_given: bool) -> Result<bool, Fault> {
    let customers = queries::customers_of(&*ctx.tx, email)?;
    let has_any = !customers.is_empty();
    for (id, mut customer) in customers {
        let Some(personal) = &mut customer.personal else { continue };
        if personal.0.internal.marketing.email.replace(is_given) != Some(is_given) {
            customer.updated_at = ctx.now;
            customer.revision += 1;
            ctx.tx.put::<Customers>(&id, &customer)?;
            ctx.emit(crate::Event::User(user::Event::CustomerUpdated {
                customer: id,
                revision: customer.revision,
            }));
        }
    }
    Ok(has_any)
}

/// Returns whether the owner of an address is subscribed, or `None` if they have not decided.
pub fn decision(read: &dyn ReadBytes, email: &str) -> Result<Option<bool>, Fault> {
    let status = queries::subscriber(read, &EmailKey::of(email))?.map(|(_, found)| found.status());
    Ok(status.filter(|status| *status != Status::Pending).map(|status| status == Status::Subscribed))
}

/// Returns the subscriber's decision, or else the consent of the customers with the address. Among those, a no wins.
pub fn accepts_marketing(read: &dyn ReadBytes, email: &str) -> Result<Option<bool>, Fault> {
    let accounts = queries::customers_of(read, email)?.into_iter().filter_map(|(_, found)| found.personal);
    let consent = accounts.filter_map(|account| account.reveal().internal.marketing.email).min();
    Ok(decision(read, email)?.or(consent))
}

/// Gives a customer the decision for their address. A subscription stays with `old_email`.
pub(crate) fn align_customer(
    read: &dyn ReadBytes,
    personal: &mut Personal,
    old_email: Option<&str>,
) -> Result<(), Fault> {
    let consent = &mut personal.internal.marketing.email;
    if let Some(old) = old_email
        && decision(read, old)? == Some(true)
    {
        consent.take_if(|is_given| *is_given);
    }
    *consent = decision(read, &personal.email)?.or(*consent);
    Ok(())
}

/// Applies a change of a customer to their subscription. Staff can end one, but not renew it.
pub(crate) fn edit_customer(
    ctx: &mut Ctx<'_, '_>,
    before: &Personal,
    after: &mut Personal,
) -> Result<(), Halt> {
    let wanted = after.internal.marketing.email.filter(|new| before.internal.marketing.email != Some(*new));
    match (wanted, decision(&*ctx.tx, &before.email)?) {
        (Some(false), Some(true)) => _ = record::unsubscribe(ctx, &EmailKey::of(&before.email))?,
        (Some(true), Some(false)) if is_same_email(&before.email, &after.email) => {
            let detail = detail!("this address has unsubscribed: only its owner can sign up again");
            return Err(Rejection::at(Code::InvalidValue, "/internal/marketing/email", detail).into());
        }
        _ => {}
    }
    Ok(align_customer(&*ctx.tx, after, Some(&before.email))?)
}
