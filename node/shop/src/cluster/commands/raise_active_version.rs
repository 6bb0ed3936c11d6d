use serde::{Deserialize, Serialize};

use crate::cluster::{Event, MAX_VERSION_BYTES, Outcome, Raise, Raises};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::rejection::{Halt, Rejection};

/// Raises the active version, by which the cluster computes from the next entry on. It is the end of an
/// upgrade: releases that do not support the new version stop at this entry, and there is no way back.
///
/// The leader checks before it proposes this that every node supports the version: apply cannot ask the
/// nodes. A raise to the current version changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RaiseActiveVersion {
    /// The new active version: one above the current one.
    pub to: u32,
    /// The release that proposes the raise. A node that needs a release for the new version
    /// finds it here.
    pub program: String,
}

impl Execute for RaiseActiveVersion {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let Self { to, program } = self;
        if program.len() > MAX_VERSION_BYTES || program.chars().any(char::is_control) {
            let detail = format!("expected a single line of at most {MAX_VERSION_BYTES} bytes");
            return Err(Rejection::at(Code::InvalidValue, "/program", detail).into());
        }
        let active = ctx.active_version;
        if *to != active {
            if active.checked_add(1) != Some(*to) {
                let detail = format!(
                    "the active version is {active}: it can only be raised by one at a time, and never lowered"
                );
                return Err(Rejection::at(Code::Conflict, "/to", detail).into());
            }
            ctx.tx.insert::<Raises>(to, &Raise { program: program.clone(), at: ctx.now })?;
            ctx.raise_active_version(*to);
            ctx.emit(crate::Event::Cluster(Event::ActiveVersionRaised { version: *to }));
        }
        Ok(Outcome::ActiveVersion(*to).into())
    }
}

#[cfg(test)]
mod tests {
    use super::RaiseActiveVersion;
    use crate::cluster::{Outcome, raise};
    use crate::command::Dedupe;
    use crate::testing::Harness;

    fn to(to: u32) -> RaiseActiveVersion {
        RaiseActiveVersion { to, program: "0.2.0".into() }
    }

    #[test]
    fn it_goes_up_by_one_and_holds_for_the_next_command() {
        let mut harness = Harness::new();
        for _ in 0..2 {
            assert_eq!(harness.ok(to(8)), Outcome::ActiveVersion(8).into());
            assert_eq!(harness.active_version, 8);
        }
        harness.ok(to(9));
        assert_eq!(harness.active_version, 9);
        assert_eq!(raise(&harness.view(), 8).unwrap().unwrap().program, "0.2.0");
        assert_eq!(harness.event_kinds(), ["shopnode.cluster.upgraded.v1"; 2]);
    }

    #[test]
    fn nothing_is_skipped_and_nothing_goes_back() {
        let mut harness = Harness::new();
        harness.ok(to(8));
        for wrong in [0, 7, 10, u32::MAX] {
            assert_eq!(harness.refused(to(wrong)).code.as_str(), "conflict");
            assert_eq!(harness.active_version, 8);
        }
        let long = RaiseActiveVersion { to: 9, program: "9".repeat(65) };
        assert_eq!(harness.refused(long).errors[0].pointer, "/program");
        assert_eq!(harness.active_version, 8);
    }

    #[test]
    fn a_repetition_is_answered_and_raises_nothing() {
        let mut harness = Harness::new();
        let key = Dedupe::Key { scope: [1; 32], fingerprint: [2; 32] };
        harness.reply(to(8), key.clone());
        harness.ok(to(9));
        let again = harness.reply(to(8), key);
        assert!(again.replayed && again.result == Ok(Outcome::ActiveVersion(8).into()));
        assert_eq!(harness.active_version, 9);
    }
}
