//! The person who is signed in to this browser: a customer or a staff member, as the app wants it.

use axum::response::Response;
use shop::Timestamp;
use shop::oauth::{Audience, Person};
use shop::private::Private;
use shop::staff::member;
use shop::user::customer;
use shopnode_auth::Principal;
use shopnode_gateway::{Call, Problem, signed_in_customer, signed_in_member};

use super::parameters::encoded;
use crate::see_other;

/// A person who is signed in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignedIn {
    pub person: Person,
    pub at: Timestamp,
    /// The id of the session.
    pub session: [u8; 16],
    pub email: Private<String>,
}

/// Returns the person who is signed in to this browser.
///
/// # Errors
/// When the state cannot be read, or is too old.
pub async fn signed_in(call: &Call, audience: Audience) -> Result<Option<SignedIn>, Problem> {
    match audience {
        Audience::Customers => {
            let found = signed_in_customer(&call.app, &call.headers).await?;
            let Some(Principal::Customer { id, session }) = found else { return Ok(None) };
            let found = call.app.read_now(|view| Ok(customer(view, id, None)?))?.value;
            let personal = found.and_then(|customer| customer.personal);
            Ok(personal.map(|personal| SignedIn {
                person: Person::Customer(id),
                at: session.created_at(),
                session: session.0,
                email: Private(personal.into_inner().email),
            }))
        }
        Audience::Staff => {
            let found = signed_in_member(&call.app, &call.headers).await?;
            let Some(Principal::Staff { id, signed_in_at, session: Some(session), .. }) = found else {
                return Ok(None);
            };
            let found = call.app.read_now(|view| Ok(member(view, id)?))?.value;
            Ok(found.map(|member| SignedIn {
                person: Person::Staff(id),
                at: signed_in_at,
                session: session.0,
                email: Private(member.personal.into_inner().email),
            }))
        }
    }
}

/// Sends the browser to sign in. It comes back to `next` afterwards. `more` has further parameters of the page.
pub fn to_sign_in(audience: Audience, next: &str, more: &str) -> Response {
    let page = match audience {
        Audience::Customers => "/login",
        Audience::Staff => "/console/login",
    };
    see_other(&format!("{page}?next={}{more}", encoded(next)))
}
