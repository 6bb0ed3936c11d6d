//! Invites staff members, and resets their credentials.

use shop::ids::StaffId;
use shop::private::Private;
use shop::staff::{InviteMember, Outcome, ResetMember, member};
use shopnode_api_types::staff::{StaffInput, StaffInvited};
use shopnode_auth::Message;
use shopnode_gateway::{Call, CommandResult, Problem, unexpected};

use super::invitation::Secret;
use super::localhost::Localhost;
use super::member_not_found;
use crate::request::sealed_email;

/// Creates a staff member and an invitation, which is emailed if the shop sends email.
///
/// # Errors
/// `invalid_value`, and as [`Call::execute`].
pub async fn invite_member(
    call: &Call,
    input: StaffInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, StaffInvited), Problem> {
    let personal = input.personal()?;
    let secret = Secret::new(call, fingerprint)?;
    let command = InviteMember {
        by: call.principal.scopes(),
        mail: invitation_email(call, &personal.email, &secret)?,
        personal: Private(personal),
        role: input.role,
        secret_sha256: secret.sha256(),
    };
    let done = call.execute(command, fingerprint).await?;
    invited(call, done, &secret)
}

/// Revokes a staff member's credentials, and invites the member again.
///
/// # Errors
/// `not_found`, and as [`Call::execute`].
pub async fn reset_member(
    call: &Call,
    id: StaffId,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, StaffInvited), Problem> {
    let secret = Secret::new(call, fingerprint)?;
    let found = call.read_records(|view| member(view, id)?.ok_or_else(member_not_found)).await?.value;
    let command = ResetMember {
        by: call.principal.scopes(),
        id,
        secret_sha256: secret.sha256(),
        mail: invitation_email(call, &found.personal.reveal().email, &secret)?,
    };
    let done = call.execute(command, fingerprint).await?;
    invited(call, done, &secret)
}

/// Returns the email with the invitation, or `None` in a shop that sends none.
fn invitation_email(call: &Call, to: &str, secret: &Secret) -> Result<Option<Vec<u8>>, Problem> {
    // Customers can sign in only where the shop sends email.
    let sealed = || sealed_email(call, to, Message::Invitation(secret.text()));
    call.app.customers_sign_in().then(sealed).transpose()
}

fn invited(
    call: &Call,
    done: CommandResult,
    secret: &Secret,
) -> Result<(CommandResult, StaffInvited), Problem> {
    match &done.outcome {
        shop::Outcome::Staff(Outcome::Invited { id, expires_at }) => {
            let local = Localhost::of(call).map(|local| local.origin());
            let url = secret.link(&local.unwrap_or_else(|| call.app.http.console_base()));
            let view = StaffInvited { id: *id, url, expires_at: *expires_at };
            Ok((done, view))
        }
        other => Err(unexpected(other)),
    }
}
