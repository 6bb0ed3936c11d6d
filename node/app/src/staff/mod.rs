//! The shop's staff: members and roles, invitations, sign-in, and a member's own credentials.

pub mod account;
pub mod identity_provider;
pub mod invitation;
pub mod localhost;
pub mod members;
pub mod passkeys;
pub mod roles;
pub mod sign_in;

use shop::Code;
use shopnode_auth::PasswordError;
use shopnode_base::clock::NoRandomness;
use shopnode_base::secrets::SealError;
use shopnode_gateway::{Call, Problem};

use self::localhost::Localhost;

/// Checks whether staff can sign in to this shop.
///
/// # Errors
/// `sign_in_off` with the setting that is missing.
pub fn require_enabled(call: &Call) -> Result<(), Problem> {
    if call.app.staff_sign_in || Localhost::of(call).is_some() {
        return Ok(());
    }
    let detail = "staff sign-in requires an https URL in http.public_url, or a browser at http://localhost";
    Err(Problem::new(Code::SignInOff, detail))
}

/// Checks whether staff can have passwords in this shop.
///
/// # Errors
/// `forbidden` with the setting.
fn require_passwords(call: &Call) -> Result<(), Problem> {
    if call.app.staff_passwords {
        return Ok(());
    }
    Err(Problem::new(
        Code::Forbidden,
        "passwords are disabled for staff in this shop: see staff_sign_in.only",
    ))
}

pub fn member_not_found() -> Problem {
    Problem::new(Code::NotFound, "staff member not found")
}

fn busy(error: PasswordError) -> Problem {
    Problem::new(Code::Overloaded, error.to_string()).retry_after(1)
}

fn no_randomness(error: NoRandomness) -> Problem {
    tracing::error!(%error, "failed to generate a secret");
    Problem::new(Code::Internal, "failed to generate a secret")
}

fn encryption_failed(error: SealError) -> Problem {
    tracing::error!(%error, "failed to encrypt or decrypt a staff member's secret");
    Problem::new(Code::Internal, "failed to encrypt or decrypt a secret")
}
