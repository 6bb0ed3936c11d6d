use serde::{Deserialize, Serialize};
use storage::{Fault, ReadBytes};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::lease::Fence;
use crate::rejection::Halt;
use crate::time::Timestamp;
use crate::user::email_change::{old_changes, remove_change};
use crate::user::sign_in::{end_session, expired_sessions, old_codes, remove_code};

/// The maximum number of records of each kind that one command removes.
const TRIMMED_PER_COMMAND: usize = 100;

/// Removes sign-in codes, sessions and changes of email addresses whose time is over.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrimAccounts {
    pub fence: Fence,
}

impl Execute for TrimAccounts {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        for (id, code) in old_codes(&*ctx.tx, ctx.now, TRIMMED_PER_COMMAND)? {
            remove_code(ctx.tx, id, &code)?;
        }
        for (id, session) in expired_sessions(&*ctx.tx, ctx.now, TRIMMED_PER_COMMAND)? {
            end_session(ctx.tx, session.customer, id)?;
        }
        for (id, change) in old_changes(&*ctx.tx, ctx.now, TRIMMED_PER_COMMAND)? {
            remove_change(ctx.tx, id, &change)?;
        }
        Ok(crate::Outcome::Done)
    }
}

/// Returns whether [`TrimAccounts`] has something to remove.
pub fn accounts_need_trimming(read: &dyn ReadBytes, now: Timestamp) -> Result<bool, Fault> {
    Ok(!old_codes(read, now, 1)?.is_empty()
        || !expired_sessions(read, now, 1)?.is_empty()
        || !old_changes(read, now, 1)?.is_empty())
}

#[cfg(test)]
mod tests {
    use storage::{Read, Span};

    use super::{TrimAccounts, accounts_need_trimming};
    use crate::lease::Fence;
    use crate::testing::Harness;
    use crate::user::commands::fixtures::{change_email, request_code, sign_in_bench, signed_in};
    use crate::user::sign_in::SESSION_MILLIS;
    use crate::user::{
        AccountMails, CustomersByEmail, EmailChanges, Sessions, SessionsByCustomer, SignInCodes,
        SignInCodesByAddress,
    };

    /// Trims until nothing is left to remove. Returns the number of commands.
    fn trim(harness: &mut Harness) -> usize {
        let mut commands = 0;
        while accounts_need_trimming(&harness.view(), harness.now()).unwrap() {
            harness.ok(TrimAccounts { fence: Fence { queue: "retention".into(), epoch: 1 } });
            commands += 1;
        }
        commands
    }

    #[test]
    fn what_is_over_goes_and_what_is_young_stays() {
        let mut harness = sign_in_bench();
        harness.lease("retention");
        let (id, session) = signed_in(&mut harness, 1);
        harness.ok(request_code(2, 1, 1));
        harness.ok(change_email(id, session, 1, 2));
        for address in 10..=210 {
            harness.ok(request_code(address, 1, 1));
        }
        assert_eq!(trim(&mut harness), 0);
        harness.pass_millis(SESSION_MILLIS);
        signed_in(&mut harness, 3);
        harness.ok(request_code(4, 1, 1));
        assert_eq!(trim(&mut harness), 3);
        let view = harness.view();
        assert_eq!(view.scan::<SignInCodes>(Span::all()).count(), 1);
        assert_eq!(view.scan::<SignInCodesByAddress>(Span::all()).count(), 1);
        assert_eq!(view.scan::<Sessions>(Span::all()).count(), 1);
        assert_eq!(view.scan::<SessionsByCustomer>(Span::all()).count(), 1);
        assert_eq!(view.scan::<EmailChanges>(Span::all()).count(), 0);
        assert_eq!(view.scan::<CustomersByEmail>(Span::all()).count(), 2, "the old address is free");
        assert_eq!(view.scan::<AccountMails>(Span::all()).count(), 1);
    }
}
