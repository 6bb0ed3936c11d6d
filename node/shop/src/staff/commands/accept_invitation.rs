use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::StaffId;
use crate::passkey::{Owner, remove_all};
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::staff::member::withdraw_invitation;
use crate::staff::outside_account::unlink_all;
use crate::staff::session::{open_session, sign_out};
use crate::staff::{Credentials, Event, Members, Outcome, by_invitation};

/// Joins the staff: sets the credentials and opens the first session. The node has checked the code of the authenticator app.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptInvitation {
    /// SHA-256 of the invitation's secret.
    pub secret_sha256: [u8; 32],
    /// PHC string (argon2id) of the password.
    pub password_hash: String,
    /// The secret of the authenticator app, sealed.
    pub sealed_totp: Vec<u8>,
    /// The time step of the code that proved the app.
    pub step: u64,
    /// The tags of the recovery codes: at most [`RECOVERY_CODES`](crate::staff::RECOVERY_CODES).
    pub recovery_codes: Vec<[u8; 32]>,
    pub user_agent: Private<String>,
}

impl Execute for AcceptInvitation {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let credentials = Credentials {
            password_hash: self.password_hash.clone(),
            sealed_totp: self.sealed_totp.clone(),
            last_step: self.step,
            recovery_codes: self.recovery_codes.clone(),
            set_at_index: ctx.index,
        };
        let id = join(ctx, self.secret_sha256, credentials)?;
        let session = open_session(ctx, id, self.user_agent.clone())?;
        Ok(Outcome::SignedIn { member: id, session }.into())
    }
}

/// Uses up an invitation, and gives its member new credentials. What a last owner kept from before ends with it.
pub(super) fn join(
    ctx: &mut Ctx<'_, '_>,
    secret_sha256: [u8; 32],
    credentials: Credentials,
) -> Result<StaffId, Halt> {
    let Some((id, mut member)) = by_invitation(&*ctx.tx, secret_sha256, ctx.now)? else {
        return Err(Rejection::new(Code::InvitationInvalid, "no open invitation has this code").into());
    };
    withdraw_invitation(ctx.tx, &mut member)?;
    member.joined_at = member.joined_at.or(Some(ctx.now));
    member.credentials = Some(credentials);
    ctx.tx.put::<Members>(&id, &member)?;
    sign_out(ctx.tx, id, None, ctx.now)?;
    remove_all(ctx.tx, Owner::Staff(id))?;
    unlink_all(ctx.tx, id)?;
    ctx.emit(crate::Event::Staff(Event::MemberJoined { member: id }));
    Ok(id)
}

#[cfg(test)]
mod tests {
    use crate::staff::commands::fixtures::{accept, harness, invited, joined};
    use crate::staff::{INVITATION_MILLIS, SetStanding, session};
    use crate::user::Scopes;

    #[test]
    fn an_invitation_is_good_once_and_a_while() {
        let mut harness = harness();
        let (id, first) = joined(&mut harness, 1, "owner");
        assert_eq!(session(&harness.view(), first, harness.now()).unwrap(), Some((id, Scopes::EVERY)));
        assert_eq!(harness.refused(accept(1)).code.as_str(), "invitation_invalid");

        let late = invited(&mut harness, 2, "support");
        harness.ok(SetStanding { by: Scopes::EVERY, id: late, is_disabled: true });
        assert_eq!(harness.refused(accept(2)).code.as_str(), "invitation_invalid");
        harness.ok(SetStanding { by: Scopes::EVERY, id: late, is_disabled: false });
        harness.pass_millis(INVITATION_MILLIS);
        assert_eq!(harness.refused(accept(2)).code.as_str(), "invitation_invalid");
    }
}
