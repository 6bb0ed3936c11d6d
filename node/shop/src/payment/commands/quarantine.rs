//! Stores provider objects that belong to no order, so that no money is overlooked.

use sha2::{Digest, Sha256};
use storage::Read;

use crate::ctx::Ctx;
use crate::event::Event;
use crate::ids::{PaymentId, UnmatchedId};
use crate::money::Money;
use crate::outcome::Outcome;
use crate::payment::{
    self, Attempt, Capabilities, Mismatch, Provider, ResolvedObjects, Unmatched, UnmatchedObjects,
};
use crate::rejection::Halt;
use crate::version::LATE_MATCH_SINCE;

/// The account that a report comes from. Two connections may give their objects the same ids.
#[derive(Clone, Copy)]
pub(super) struct Account<'a> {
    pub provider: Provider,
    pub connection: Option<&'a str>,
}

impl Account<'_> {
    pub(super) fn owns(self, attempt: &Attempt) -> bool {
        attempt.provider == self.provider && attempt.connection() == self.connection
    }

    /// Returns what holds for each of its attempts, whatever rules they began with.
    pub(super) fn capabilities(self) -> Capabilities {
        self.connection.map_or(Capabilities::CARD_PROCESSOR, |_| Capabilities::default())
    }
}

impl From<Provider> for Account<'_> {
    fn from(provider: Provider) -> Self {
        Self { provider, connection: None }
    }
}

/// A provider's object, as it was reported.
pub(super) struct Stranger<'a> {
    pub account: Account<'a>,
    pub object: &'a str,
    pub payment: Option<PaymentId>,
    pub status: &'a str,
    pub amount: Money,
}

/// Lists an object as unmatched: once, however often it is reported.
pub(super) fn quarantine(
    ctx: &mut Ctx<'_, '_>,
    why: Mismatch,
    stranger: &Stranger<'_>,
) -> Result<Outcome, Halt> {
    let id = id_of(stranger.account, stranger.object);
    if ctx.tx.get::<ResolvedObjects>(&id)?.is_some_and(|resolved| resolved.status == stranger.status) {
        return Ok(Outcome::Payment(payment::Outcome::Quarantined(id)));
    }
    let known = ctx.tx.get::<UnmatchedObjects>(&id)?;
    let record = Unmatched {
        provider: stranger.account.provider,
        connection: stranger.account.connection.map(str::to_owned),
        object: stranger.object.to_owned(),
        why,
        payment: stranger.payment,
        status: stranger.status.to_owned(),
        amount: stranger.amount,
        first_seen_at: known.as_ref().map_or(ctx.now, |known| known.first_seen_at),
        last_seen_at: ctx.now,
        seen: known.as_ref().map_or(1, |known| known.seen.saturating_add(1)),
    };
    ctx.tx.put::<UnmatchedObjects>(&id, &record)?;
    if known.is_none() {
        let unmatched_id = id;
        let amount = stranger.amount;
        ctx.emit(Event::Payment(payment::Event::Unmatched { unmatched_id, why, amount }));
    }
    Ok(Outcome::Payment(payment::Outcome::Quarantined(id)))
}

/// Removes an object from the list because an order has taken it. Staff would otherwise refund it.
pub(super) fn release(ctx: &mut Ctx<'_, '_>, account: Account<'_>, object: &str) -> Result<(), Halt> {
    let id = id_of(account, object);
    if ctx.active_version >= LATE_MATCH_SINCE && ctx.tx.contains::<UnmatchedObjects>(&id)? {
        ctx.tx.delete::<UnmatchedObjects>(&id)?;
    }
    Ok(())
}

/// Returns whether staff have dealt with an unmatched object.
pub(super) fn is_resolved(ctx: &Ctx<'_, '_>, account: Account<'_>, object: &str) -> Result<bool, Halt> {
    Ok(ctx.tx.contains::<ResolvedObjects>(&id_of(account, object))?)
}

/// Returns whether an object is listed as unmatched, or was until staff resolved it.
pub(super) fn was_listed(ctx: &Ctx<'_, '_>, account: Account<'_>, object: &str) -> Result<bool, Halt> {
    Ok(ctx.tx.contains::<UnmatchedObjects>(&id_of(account, object))? || is_resolved(ctx, account, object)?)
}

/// Returns an id that is derived from the object, so that a repeated report needs no index to find it.
fn id_of(account: Account<'_>, object: &str) -> UnmatchedId {
    let mut hash = Sha256::new();
    hash.update([account.provider as u8]);
    if let Some(name) = account.connection {
        hash.update(name.as_bytes());
        hash.update([0]);
    }
    hash.update(object.as_bytes());
    let mut id = [0; 16];
    id.copy_from_slice(&hash.finalize()[..16]);
    UnmatchedId(id)
}
