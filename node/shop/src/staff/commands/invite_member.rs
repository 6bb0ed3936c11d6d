use serde::{Deserialize, Serialize};
use storage::{Read, ReadBytes, Span};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{AccountMailId, StaffId};
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::staff::member::invite;
use crate::staff::role::scopes_of;
use crate::staff::{
    Event, INVITATION_MILLIS, MAX_MEMBERS, Member, Members, MembersByEmail, Outcome, Personal,
};
use crate::user::{AccountMail, AccountMails, Scopes, spellings_at};

/// Adds a member, who joins by accepting the invitation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InviteMember {
    /// What the sender may do. The role may allow no more.
    pub by: Scopes,
    pub personal: Private<Personal>,
    pub role: String,
    /// SHA-256 of the invitation's secret.
    pub secret_sha256: [u8; 32],
    /// The email with the invitation, sealed, if the shop can send one.
    pub mail: Option<Vec<u8>>,
}

impl Execute for InviteMember {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let email = &self.personal.reveal().email;
        for spelling in spellings_at(email, ctx.active_version) {
            if ctx.tx.contains::<MembersByEmail>(&spelling)? {
                let detail = "a staff member already has this email address: to invite them again, reset their account";
                return Err(Rejection::at(Code::AlreadyExists, "/email", detail).into());
            }
        }
        check_grant(&*ctx.tx, self.by, &self.role)?;
        if ctx.tx.scan::<Members>(Span::all()).take(MAX_MEMBERS).count() >= MAX_MEMBERS {
            let detail =
                format!("the limit of {MAX_MEMBERS} staff members has been reached: remove one first");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        let id = StaffId::fresh(&mut ctx.ids);
        let mut member = Member {
            personal: self.personal.clone(),
            role: self.role.clone(),
            invited_at: ctx.now,
            joined_at: None,
            disabled_at: None,
            invitation: None,
            credentials: None,
        };
        invite(ctx.tx, id, &mut member, self.secret_sha256, ctx.now)?;
        ctx.tx.insert::<Members>(&id, &member)?;
        ctx.tx.insert::<MembersByEmail>(email, &id)?;
        send(ctx, self.mail.as_deref())?;
        ctx.emit(crate::Event::Staff(Event::MemberInvited { member: id, role: self.role.clone() }));
        Ok(Outcome::Invited { id, expires_at: ctx.now.plus_millis(INVITATION_MILLIS) }.into())
    }
}

/// Refuses a role that there is not, or that allows more than the sender may do.
pub(super) fn check_grant(read: &dyn ReadBytes, by: Scopes, role: &str) -> Result<(), Halt> {
    let Some(scopes) = scopes_of(read, role)? else {
        return Err(Rejection::at(Code::InvalidValue, "/role", format!("there is no role {role}")).into());
    };
    if by.covers(scopes) {
        return Ok(());
    }
    Err(Rejection::at(Code::Forbidden, "/role", "you cannot grant scopes that you do not have").into())
}

/// Leaves a sealed email to the worker that sends emails about accounts.
pub(super) fn send(ctx: &mut Ctx<'_, '_>, mail: Option<&[u8]>) -> Result<(), Halt> {
    if let Some(sealed) = mail {
        let expires_at = ctx.now.plus_millis(INVITATION_MILLIS);
        let id = AccountMailId::fresh(&mut ctx.ids);
        ctx.tx.insert::<AccountMails>(&id, &AccountMail { sealed: sealed.to_vec(), expires_at })?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::InviteMember;
    use crate::staff::commands::fixtures::{harness, invitation, invited, manager};
    use crate::staff::{INVITATION_MILLIS, State, by_email, by_invitation};
    use crate::user::account_mails;

    #[test]
    fn an_invitation_is_found_by_its_secret_for_seven_days() {
        let mut harness = harness();
        let id = invited(&mut harness, 1, "support");
        let begin = harness.now();
        let found = |at| {
            by_invitation(&harness.view(), [1; 32], at).unwrap().map(|(id, member)| (id, member.state()))
        };
        assert_eq!(found(begin), Some((id, State::Invited)));
        assert_eq!(found(begin.plus_millis(INVITATION_MILLIS)), None);
        assert_eq!(by_invitation(&harness.view(), [2; 32], begin).unwrap(), None);
        assert_eq!(by_email(&harness.view(), "1@example.com").unwrap().unwrap().0, id);
        assert_eq!(account_mails(&harness.view(), 9).unwrap()[0].1.sealed, [1]);
        assert_eq!(harness.event_kinds(), ["shopnode.staff.invited.v1"]);
    }

    #[test]
    fn nobody_grants_more_than_they_have_and_an_address_is_one_member_s() {
        let mut harness = harness();
        let by_manager = |role| InviteMember { by: manager(), ..invitation(1, role) };
        assert_eq!(harness.refused(by_manager("owner")).code.as_str(), "forbidden");
        assert_eq!(harness.refused(by_manager("captain")).errors[0].pointer, "/role");
        harness.ok(by_manager("manager"));
        assert_eq!(harness.refused(by_manager("support")).code.as_str(), "already_exists");
    }
}
