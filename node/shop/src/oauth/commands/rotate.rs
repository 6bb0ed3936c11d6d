use serde::{Deserialize, Serialize};
use storage::{Fault, Read};

use super::open::misused;
use crate::cluster;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{ClientId, GrantId};
use crate::oauth::misuse::tell_owner;
use crate::oauth::{Grants, KEPT_MILLIS, MAX_MILLIS, Outcome, Person, REPEAT_MILLIS, registered};
use crate::rejection::{Halt, Rejection};
use crate::staff::{SESSION_MILLIS, accounts_of};
use crate::version::COMPANY_GRANTS_SINCE;

/// Exchanges a refresh token for the next one. `node/shop/src/oauth/mod.rs` describes the numbers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RotateGrant {
    pub id: GrantId,
    /// The app that shows the token.
    pub client: ClientId,
    /// The number of the token, which the node has verified.
    pub number: u32,
}

impl Execute for RotateGrant {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let found = ctx.tx.get::<Grants>(&self.id)?;
        let is_good = |grant: &crate::oauth::Grant| grant.client == self.client && grant.is_open(ctx.now);
        let Some(mut grant) = found.filter(is_good) else { return Err(over().into()) };
        if registered(&*ctx.tx, self.client)?.is_none() {
            return Err(over().into());
        }
        let longest_millis = longest_millis(ctx, self.id, grant.person)?;
        let last = self.id.created_at().plus_millis(longest_millis);
        // The grant was opened with the lifetime of any other.
        if longest_millis < MAX_MILLIS && ctx.now >= last {
            return Err(over().into());
        }
        if self.number >= grant.number {
            // A restored backup may have an older number than the app.
            grant.number = self.number.saturating_add(1);
            grant.refreshed_at = ctx.now;
            grant.expires_at = ctx.now.plus_millis(KEPT_MILLIS).min(last);
            ctx.tx.put::<Grants>(&self.id, &grant)?;
        } else if self.number + 1 < grant.number || ctx.now.since(grant.refreshed_at) >= REPEAT_MILLIS {
            let person = grant.person;
            misused(ctx, self.id, grant)?;
            tell_owner(ctx, person, self.client)?;
            return Ok(Outcome::Misused.into());
        }
        Ok(Outcome::Granted { id: self.id, grant }.into())
    }
}

/// The shop does not learn when the company closes a member's account. So their grant lasts no longer than a session.
fn longest_millis(ctx: &Ctx<'_, '_>, id: GrantId, person: Person) -> Result<u64, Fault> {
    let Person::Staff(member) = person else { return Ok(MAX_MILLIS) };
    if ctx.active_version < COMPANY_GRANTS_SINCE || accounts_of(&*ctx.tx, member)?.is_empty() {
        return Ok(MAX_MILLIS);
    }
    // An upgrade locks no program out.
    let raise = cluster::raise(&*ctx.tx, COMPANY_GRANTS_SINCE)?;
    let is_older = raise.is_some_and(|raise| id.created_at() < raise.at);
    Ok(if is_older { MAX_MILLIS } else { SESSION_MILLIS })
}

fn over() -> Rejection {
    Rejection::new(
        Code::GrantInvalid,
        "the refresh token has expired, or its grant has expired or was revoked",
    )
}

#[cfg(test)]
mod tests {
    use super::RotateGrant;
    use crate::ids::{ClientId, GrantId};
    use crate::oauth::commands::fixtures::{code, create_app, grant_bench, granted, web_app};
    use crate::oauth::{KEPT_MILLIS, MAX_MILLIS, Outcome, Person, REPEAT_MILLIS, grant, misuse_notices};
    use crate::staff::SESSION_MILLIS;
    use crate::staff::commands::fixtures::{account, joined};
    use crate::testing::Harness;
    use crate::user::RevokeClient;
    use crate::user::commands::fixtures::create_customer;

    fn opened() -> (Harness, GrantId, ClientId) {
        let mut harness = grant_bench();
        let client = create_app(&mut harness, web_app());
        let person = Person::Customer(create_customer(&mut harness, None, "ada@example.com"));
        let (id, _) = granted(harness.ok(code(&harness, 1, client, person)));
        (harness, id, client)
    }

    #[test]
    fn the_token_before_the_newest_gives_the_same_successor_for_a_while() {
        let (mut harness, id, client) = opened();
        let show = |number| RotateGrant { id, client, number };
        let number = |outcome| granted(outcome).1.number;
        assert_eq!(number(harness.ok(show(1))), 2);
        let before = harness.store.digest();
        assert_eq!(number(harness.ok(show(1))), 2, "a lost answer");
        assert_eq!(harness.store.digest(), before);
        assert_eq!(number(harness.ok(show(2))), 3);
        assert_eq!(number(harness.ok(show(2))), 3);
        harness.pass_millis(REPEAT_MILLIS);
        assert_eq!(harness.ok(show(2)), Outcome::Misused.into());
        assert_eq!(harness.refused(show(3)).code.as_str(), "grant_invalid", "the whole family has ended");
        assert_eq!(harness.event_kinds().last().unwrap(), "shopnode.grant.misused.v1");
    }

    #[test]
    fn an_older_token_ends_the_grant_at_once() {
        let (mut harness, id, client) = opened();
        for number in 1..=2 {
            harness.ok(RotateGrant { id, client, number });
        }
        assert_eq!(harness.ok(RotateGrant { id, client, number: 1 }), Outcome::Misused.into());
        assert_eq!(grant(&harness.view(), id, harness.now()).unwrap(), None);
        harness.refused(RotateGrant { id, client, number: 1 });
        let notices = misuse_notices(&harness.view(), 9).unwrap();
        assert_eq!(notices.len(), 1, "the owner gets one mail");
        assert_eq!(notices[0].1.client, client);

        // A shop without a mail server does not collect them.
        harness.pass_millis(notices[0].1.expires_at.since(harness.now()));
        let second = code(&harness, 2, client, notices[0].1.person);
        let (id, _) = granted(harness.ok(second));
        for number in 1..=2 {
            harness.ok(RotateGrant { id, client, number });
        }
        harness.ok(RotateGrant { id, client, number: 1 });
        assert_eq!(misuse_notices(&harness.view(), 9).unwrap().len(), 1);
    }

    #[test]
    fn a_token_is_its_app_s_and_ends_with_it() {
        let (mut harness, id, client) = opened();
        let other = create_app(&mut harness, web_app());
        assert_eq!(
            harness.refused(RotateGrant { id, client: other, number: 1 }).code.as_str(),
            "grant_invalid"
        );
        harness.ok(RevokeClient { id: client });
        assert_eq!(harness.refused(RotateGrant { id, client, number: 1 }).code.as_str(), "grant_invalid");
    }

    #[test]
    fn a_grant_of_a_member_with_a_company_account_lasts_as_long_as_a_session() {
        for (version, is_linked, is_renewed) in [(12, true, false), (12, false, true), (11, true, true)] {
            let mut harness = grant_bench();
            harness.active_version = version;
            let client = create_app(&mut harness, web_app());
            let (member, _) = joined(&mut harness, 1, "owner");
            if is_linked {
                harness.ok(account(member, 1));
            }
            let (id, _) = granted(harness.ok(code(&harness, 1, client, Person::Staff(member))));
            harness.pass_millis(SESSION_MILLIS);
            assert_eq!(harness.run(RotateGrant { id, client, number: 1 }).is_ok(), is_renewed);
        }
    }

    #[test]
    fn a_grant_that_is_used_lasts_a_year_at_most() {
        let (mut harness, id, client) = opened();
        let mut passed = 0;
        for number in 1.. {
            harness.pass_millis(KEPT_MILLIS - 1_000);
            passed += KEPT_MILLIS - 1_000;
            match harness.run(RotateGrant { id, client, number }) {
                Ok(_) => assert!(passed < MAX_MILLIS),
                Err(refused) => {
                    assert!(passed >= MAX_MILLIS, "{refused:?}");
                    return;
                }
            }
        }
    }
}
