//! Routes for the shop's staff: members and roles, invitations, sessions, and a member's own credentials.
//!
//! `sign_in.rs`, `invitation.rs`, `me.rs`, `passkeys.rs` and `outside.rs` have functions that the pages in `pages/console` call as well.

pub mod invitation;
pub mod me;
mod members;
pub mod outside;
pub mod passkeys;
mod roles;
mod settings;
pub mod sign_in;

pub use settings::give_back;

use shop::Code;
use shopnode_auth::PasswordError;
use shopnode_base::clock::NoRandomness;
use shopnode_base::secrets::SealError;
use shopnode_gateway::{Call, Problem, Routes};

pub fn routes(routes: Routes) -> Routes {
    let routes = sign_in::routes(routes);
    let routes = invitation::routes(routes);
    let routes = me::routes(routes);
    let routes = members::routes(routes);
    let routes = roles::routes(routes);
    let routes = passkeys::routes(routes);
    settings::routes(routes)
}

/// Checks whether staff can sign in to this shop.
///
/// # Errors
/// `sign_in_off` with the setting that is missing.
pub fn check_is_on(call: &Call) -> Result<(), Problem> {
    if call.app.staff_sign_in {
        return Ok(());
    }
    Err(Problem::new(Code::SignInOff, "staff sign-in requires an https URL in http.public_url"))
}

/// Checks whether staff can have passwords in this shop.
///
/// # Errors
/// `forbidden` with the setting.
fn check_passwords(call: &Call) -> Result<(), Problem> {
    if call.app.staff_passwords {
        return Ok(());
    }
    Err(Problem::new(
        Code::Forbidden,
        "passwords are disabled for staff in this shop: see staff_sign_in.only",
    ))
}

fn missing() -> Problem {
    Problem::new(Code::NotFound, "staff member not found")
}

fn busy(error: PasswordError) -> Problem {
    Problem::new(Code::Overloaded, error.to_string()).retry_after(1)
}

fn not_made(error: NoRandomness) -> Problem {
    tracing::error!(%error, "failed to generate a secret");
    Problem::new(Code::Internal, "failed to generate a secret")
}

fn not_sealed(error: SealError) -> Problem {
    tracing::error!(%error, "failed to encrypt or decrypt a staff member's secret");
    Problem::new(Code::Internal, "failed to encrypt or decrypt a secret")
}
