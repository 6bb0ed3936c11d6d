//! Step 5: checks the scope. The handlers check who owns an object, because only they know the object.

use http::header::{HeaderValue, WWW_AUTHENTICATE};
use shop::user::Scope;
use shop::{Code, Timestamp};
use shopnode_auth::Principal;
use shopnode_operations::{Access, Policy};

use crate::handler::problem::Problem;
use crate::state::app::App;

/// Checks what a policy requires of the caller.
///
/// # Errors
/// As [`authorize`] and [`recent_staff`].
pub fn check_rights(app: &App, policy: &Policy, principal: &Principal) -> Result<(), Problem> {
    authorize(policy.access, principal)?;
    if policy.recent { recent_staff(principal, app.clock.now()) } else { Ok(()) }
}

/// Checks whether `principal` may call a route with this access.
///
/// # Errors
/// `unauthenticated` without credentials (401), `forbidden` without the scope (403; RFC 6750, section 3.1).
pub fn authorize(access: Access, principal: &Principal) -> Result<(), Problem> {
    let scope = match (access, principal) {
        (Access::Open, _)
        | (Access::GuestOr(_), Principal::Guest | Principal::Customer { .. })
        | (Access::Customer | Access::Account, Principal::Customer { .. }) => return Ok(()),
        (Access::GuestOr(_) | Access::Account, Principal::CustomerApp { .. }) => Scope::Account,
        (Access::Customer, Principal::CustomerApp { .. }) => {
            let detail = "apps cannot use this route: the customer must sign in to the shop";
            return Err(Problem::new(Code::Forbidden, detail));
        }
        (Access::Customer | Access::Account, Principal::Guest) => {
            return Err(unauthenticated("sign in first: POST /store/v1/session/code", ""));
        }
        (Access::Customer | Access::Account, _) => {
            return Err(Problem::new(Code::Forbidden, "this route requires a signed-in customer"));
        }
        (Access::Member, Principal::Staff { session: Some(_), .. }) => return Ok(()),
        (Access::Member, Principal::Staff { session: None, .. }) => {
            let detail = "apps cannot use this route: sign in to the console";
            return Err(Problem::new(Code::Forbidden, detail));
        }
        (Access::Member | Access::AnyStaff, Principal::Guest) => {
            return Err(unauthenticated("sign in first: POST /admin/v1/session", ""));
        }
        (Access::Member, _) => {
            return Err(Problem::new(Code::Forbidden, "this route requires a signed-in staff member"));
        }
        (Access::AnyStaff, _) => return require_staff(principal),
        (Access::Only(scope) | Access::Staff(scope), Principal::Guest) => {
            let detail = format!("this route requires credentials with the scope {scope}");
            return Err(unauthenticated(&detail, ""));
        }
        (Access::GuestOr(scope) | Access::Only(scope) | Access::Staff(scope), _) => scope,
    };
    if matches!(access, Access::Staff(_)) {
        require_staff(principal)?;
    }
    if principal.has(scope) {
        return Ok(());
    }
    let problem = Problem::new(Code::Forbidden, format!("these credentials lack the scope {scope}"));
    Err(challenge(problem, &format!(", error=\"insufficient_scope\", scope=\"{scope}\"")))
}

fn require_staff(principal: &Principal) -> Result<(), Problem> {
    if principal.is_staff() {
        return Ok(());
    }
    Err(Problem::new(Code::Forbidden, "this route is restricted to the shop's staff"))
}

/// Returns a 401 with the challenge that it requires (RFC 9110, section 11.6.1). `error` is a code of RFC 6750, or empty if the
/// request had no credentials.
pub fn unauthenticated(detail: &str, error: &str) -> Problem {
    let error = if error.is_empty() { String::new() } else { format!(", error=\"{error}\"") };
    challenge(Problem::new(Code::Unauthenticated, detail), &error)
}

/// The age up to which a sign-in of staff counts as recent: 15 minutes.
pub const RECENT_S: u64 = 15 * 60;

/// Checks that a staff member has signed in recently. Keys and clients are machines, which have nobody to ask.
///
/// # Errors
/// As [`recent_sign_in`].
pub fn recent_staff(principal: &Principal, now: Timestamp) -> Result<(), Problem> {
    match principal {
        Principal::Staff { signed_in_at, .. } => recent_sign_in(*signed_in_at, now, RECENT_S),
        _ => Ok(()),
    }
}

/// Checks that a person has signed in at most `max_age_s` seconds ago.
///
/// # Errors
/// `recent_sign_in_needed`, with the challenge of RFC 9470.
pub fn recent_sign_in(signed_in_at: Timestamp, now: Timestamp, max_age_s: u64) -> Result<(), Problem> {
    if now.since(signed_in_at) <= max_age_s * 1_000 {
        return Ok(());
    }
    let detail = format!("the last sign-in was more than {} minutes ago", max_age_s / 60);
    let error = format!(", error=\"insufficient_user_authentication\", max_age=\"{max_age_s}\"");
    Err(challenge(Problem::new(Code::RecentSignInNeeded, detail), &error))
}

fn challenge(problem: Problem, error: &str) -> Problem {
    match HeaderValue::try_from(format!("Bearer realm=\"shopnode\"{error}")) {
        Ok(value) => problem.header(WWW_AUTHENTICATE, value),
        Err(_) => problem,
    }
}
