use serde::{Deserialize, Serialize};

use crate::actor::Actor;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::ids::StaffId;
use crate::passkey::{Owner, remove_all};
use crate::rejection::{Halt, Rejection};
use crate::staff::commands::invite_member::send;
use crate::staff::member::{changeable, invite, is_last_owner};
use crate::staff::outside_account::unlink_all;
use crate::staff::session::sign_out;
use crate::staff::{Event, INVITATION_MILLIS, Members, Outcome};
use crate::user::Scopes;
use crate::version::OWNER_RESET_SINCE;

/// Invites a member again who has lost password, phone or invitation. What the member had before opens nothing any more.
///
/// The only owner who can sign in cannot reset themself: if the invitation were lost, nobody might be left to send another.
/// Before active version 12, that owner keeps password, phone and passkeys until the invitation is accepted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResetMember {
    /// What the sender may do.
    pub by: Scopes,
    pub id: StaffId,
    /// SHA-256 of the invitation's secret.
    pub secret_sha256: [u8; 32],
    /// The email with the invitation, sealed, if the shop can send one.
    pub mail: Option<Vec<u8>>,
}

impl Execute for ResetMember {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let mut member = changeable(&*ctx.tx, self.id, self.by)?;
        if member.disabled_at.is_some() {
            return Err(
                Rejection::new(Code::Conflict, "the staff member is disabled: enable them first").into()
            );
        }
        let is_only_owner = is_last_owner(&*ctx.tx, self.id, &member)?;
        let ends_at_once = ctx.active_version >= OWNER_RESET_SINCE;
        if ends_at_once && is_only_owner && ctx.actor == Actor::Staff(self.id) {
            let detail = detail!(
                "you are the only owner: change your credentials in your account, or reset them with the admin key"
            );
            return Err(Rejection::new(Code::LastOwner, detail).into());
        }
        if ends_at_once || !is_only_owner {
            member.credentials = None;
            remove_all(ctx.tx, Owner::Staff(self.id))?;
            unlink_all(ctx.tx, self.id)?;
        }
        invite(ctx.tx, self.id, &mut member, self.secret_sha256, ctx.now)?;
        ctx.tx.put::<Members>(&self.id, &member)?;
        sign_out(ctx.tx, self.id, None, ctx.now)?;
        send(ctx, self.mail.as_deref())?;
        ctx.emit(crate::Event::Staff(Event::MemberInvited { member: self.id, role: member.role }));
        Ok(Outcome::Invited { id: self.id, expires_at: ctx.now.plus_millis(INVITATION_MILLIS) }.into())
    }
}

#[cfg(test)]
mod tests {
    use super::ResetMember;
    use crate::actor::Actor;
    use crate::oauth::commands::fixtures::{code, create_app, web_app};
    use crate::oauth::{Person, grants_of};
    use crate::passkey::{AddPasskey, Owner, passkeys_of};
    use crate::private::Private;
    use crate::staff::commands::fixtures::{accept, harness, joined, manager, session_of, sign_in};
    use crate::staff::{INVITATION_MILLIS, RemoveMember, by_invitation, session};
    use crate::user::Scopes;

    #[test]
    fn what_a_member_had_before_opens_nothing() {
        let mut harness = harness();
        let (id, first) = joined(&mut harness, 1, "owner");
        joined(&mut harness, 2, "owner");
        let old = sign_in(&harness, id, 2);
        let app = create_app(&mut harness, web_app());
        let code = code(&harness, 1, app, Person::Staff(id));
        harness.ok(code);
        let reset = ResetMember { by: Scopes::EVERY, id, secret_sha256: [7; 32], mail: None };
        assert_eq!(
            harness.refused(ResetMember { by: manager(), ..reset.clone() }).code.as_str(),
            "forbidden"
        );
        harness.ok(reset.clone());
        assert_eq!(session(&harness.view(), first, harness.now()).unwrap(), None);
        assert_eq!(grants_of(&harness.view(), Person::Staff(id), harness.now()).unwrap(), []);
        assert_eq!(harness.refused(old.clone()).code.as_str(), "sign_in_failed");

        harness.ok(ResetMember { secret_sha256: [8; 32], ..reset });
        assert!(
            by_invitation(&harness.view(), [7; 32], harness.now()).unwrap().is_none(),
            "the newest invitation counts"
        );
        harness.ok(accept(8));
        assert_eq!(
            harness.refused(old).code.as_str(),
            "sign_in_failed",
            "it was compared with the old password"
        );
    }

    #[test]
    fn the_only_owner_s_credentials_end_at_once_and_only_others_can_end_them() {
        let mut harness = harness();
        harness.active_version = 12;
        let (id, _) = joined(&mut harness, 1, "owner");
        let stolen = sign_in(&harness, id, 5);
        let reset = |number| ResetMember { by: Scopes::EVERY, id, secret_sha256: [number; 32], mail: None };
        harness.actor = Actor::Staff(id);
        assert_eq!(harness.refused(reset(7)).code.as_str(), "last_owner");
        harness.actor = Actor::System;
        harness.ok(reset(7));
        assert_eq!(harness.refused(stolen).code.as_str(), "sign_in_failed");
        harness.ok(reset(8));
        harness.ok(accept(8));
    }

    #[test]
    fn before_version_12_the_last_owner_keeps_the_old_credentials_until_there_are_new_ones() {
        let mut harness = harness();
        harness.active_version = 11;
        let (id, first) = joined(&mut harness, 1, "owner");
        harness.ok(AddPasskey {
            owner: Owner::Staff(id),
            credential: vec![1; 16],
            party: "shop.example".into(),
            public_key: vec![1],
            counter: 0,
            is_backed_up: true,
            transports: Vec::new(),
            name: Private("Phone".into()),
        });
        let reset = |number| ResetMember { by: Scopes::EVERY, id, secret_sha256: [number; 32], mail: None };
        harness.ok(reset(7));
        assert_eq!(session(&harness.view(), first, harness.now()).unwrap(), None, "the member is signed out");
        assert_eq!(harness.refused(RemoveMember { by: Scopes::EVERY, id }).code.as_str(), "last_owner");
        harness.pass_millis(INVITATION_MILLIS);
        assert_eq!(harness.refused(accept(7)).code.as_str(), "invitation_invalid");
        harness.ok(reset(8));
        let old = sign_in(&harness, id, 5);
        let later = sign_in(&harness, id, 6);
        let outcome = harness.ok(old);
        let second = session_of(outcome);
        assert!(session(&harness.view(), second, harness.now()).unwrap().is_some());
        assert_eq!(passkeys_of(&harness.view(), Owner::Staff(id)).unwrap().len(), 1);

        harness.ok(accept(8));
        assert_eq!(harness.refused(later).code.as_str(), "sign_in_failed", "there is another password now");
        assert_eq!(session(&harness.view(), second, harness.now()).unwrap(), None);
        assert_eq!(passkeys_of(&harness.view(), Owner::Staff(id)).unwrap(), []);
    }
}
