//! Decides whether a verified assertion counts: each at most once, and none with an old signature counter.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, Span, Txn};

use super::{Event, Owner, Passkeys};
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::ids::PasskeyId;
use crate::rejection::{Halt, Rejection};
use crate::table;
use crate::time::Timestamp;

/// How long a challenge is valid: 10 minutes.
pub const CHALLENGE_MILLIS: u64 = 10 * 60 * 1_000;

/// How often the time of the last use is written at most.
const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;
/// The maximum number of marks of expired assertions that a command removes when it adds one. It is more than
/// one, so that their number shrinks.
const SWEPT_PER_COMMAND: usize = 4;

table!(
    /// Assertions that have opened a session, by the time and the SHA-256 of their challenge. They are kept while the challenge is
    /// valid.
    UsedAssertions: (u64, [u8; 32]) => UsedAssertion,
    audit: None, secrets: None, files: None, personal: None;
);

/// The id of the session that an assertion has opened.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UsedAssertion {
    pub session: [u8; 16],
}

storage::versioned!(UsedAssertion, 1);

/// An assertion: the owner has just signed a challenge with a passkey. The node has verified the signature.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assertion {
    pub owner: Owner,
    pub passkey: PasskeyId,
    /// The authenticator's signature counter.
    pub counter: u32,
    pub is_backed_up: bool,
    /// When the node made the challenge.
    pub challenged_at: Timestamp,
    /// The SHA-256 of the challenge.
    pub challenge: [u8; 32],
}

impl Assertion {
    fn key(&self) -> (u64, [u8; 32]) {
        (self.challenged_at.millis(), self.challenge)
    }
}

/// What an assertion is worth.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// The owner has proven themself. The caller opens a session and calls [`mark_used`].
    Proven,
    /// The same assertion has opened the session with this id before. The session may have ended.
    Used([u8; 16]),
    /// The signature counter did not grow, so the passkey may have been copied. The command must succeed without a session. Otherwise
    /// the owner's event is lost.
    CounterWentBack,
}

/// Judges an assertion, and updates the passkey.
///
/// # Errors
/// `passkey_refused` when the challenge has expired or the passkey is gone.
pub fn judge(ctx: &mut Ctx<'_, '_>, assertion: &Assertion) -> Result<Verdict, Halt> {
    if let Some(used) = ctx.tx.get::<UsedAssertions>(&assertion.key())? {
        return Ok(Verdict::Used(used.session));
    }
    if ctx.now.since(assertion.challenged_at) >= CHALLENGE_MILLIS {
        return Err(refused("the challenge has expired"));
    }
    let key = (assertion.owner, assertion.passkey);
    let Some(mut passkey) = ctx.tx.get::<Passkeys>(&key)? else {
        return Err(refused("the passkey was removed"));
    };
    if (assertion.counter, passkey.counter) != (0, 0) && assertion.counter <= passkey.counter {
        let event = Event::CounterWentBack { owner: assertion.owner, passkey: assertion.passkey };
        ctx.emit(crate::Event::Passkey(event));
        return Ok(Verdict::CounterWentBack);
    }
    let is_known_as_used = passkey.last_used_at.is_some_and(|at| ctx.now.since(at) < DAY_MILLIS);
    let now_seen = (assertion.counter, assertion.is_backed_up);
    if !is_known_as_used || (passkey.counter, passkey.is_backed_up) != now_seen {
        (passkey.counter, passkey.is_backed_up) = now_seen;
        if !is_known_as_used {
            passkey.last_used_at = Some(ctx.now);
        }
        ctx.tx.put::<Passkeys>(&key, &passkey)?;
    }
    Ok(Verdict::Proven)
}

/// Records the session that an assertion has opened, so that it opens no other one.
pub fn mark_used(ctx: &mut Ctx<'_, '_>, assertion: &Assertion, session: [u8; 16]) -> Result<(), Fault> {
    sweep(ctx.tx, ctx.now)?;
    ctx.tx.insert::<UsedAssertions>(&assertion.key(), &UsedAssertion { session })
}

/// Removes some of the marks whose challenge has expired.
fn sweep(tx: &mut Txn<'_>, now: Timestamp) -> Result<(), Fault> {
    let oldest: Vec<_> =
        tx.scan::<UsedAssertions>(Span::all()).take(SWEPT_PER_COMMAND).collect::<Result<_, _>>()?;
    for (key, _) in oldest {
        if now.since(Timestamp::from_millis(key.0)) >= CHALLENGE_MILLIS {
            tx.delete::<UsedAssertions>(&key)?;
        }
    }
    Ok(())
}

pub(super) fn refused(detail: &str) -> Halt {
    Rejection::new(Code::PasskeyRefused, detail).into()
}
