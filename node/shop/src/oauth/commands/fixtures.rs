//! Apps and codes that tests begin with.

use crate::ids::{ClientId, GrantId};
use crate::oauth::{App, Audience, CreateApp, Grant, OpenGrant, Outcome, Person};
use crate::testing::Harness;
use crate::user::{self, CreateClient, Scope, Scopes};

/// Makes a shop at the active version that knows apps.
pub fn grant_bench() -> Harness {
    let mut harness = Harness::new();
    harness.active_version = 8;
    harness
}

/// Returns a partner's app that runs on a server.
pub fn web_app() -> App {
    App {
        redirect_uris: vec!["https://app.example/cb".into()],
        post_logout_redirect_uris: vec!["https://app.example/bye".into()],
        is_public: false,
        is_own: false,
        audience: Audience::Customers,
        requires_pkce: true,
    }
}

/// Creates an app that may ask for everything of a person.
pub fn create_app(harness: &mut Harness, app: App) -> ClientId {
    let secret_hash = if app.is_public { String::new() } else { "$argon2id$x".into() };
    let client = CreateClient { name: "app".into(), scopes: Scopes::OF_PEOPLE, secret_hash };
    match harness.ok(CreateApp { client, app }) {
        crate::Outcome::User(user::Outcome::Client { id }) => id,
        other => panic!("{other:?}"),
    }
}

/// Returns the command that redeems a new code.
pub fn code(harness: &Harness, number: u8, client: ClientId, person: Person) -> OpenGrant {
    let mut id = GrantId::least_at(harness.now());
    id.0[15] = number;
    let scopes = Scopes::of(&[Scope::OpenId, Scope::OfflineAccess]);
    OpenGrant { id, person, client, scopes, signed_in_at: harness.now(), has_agreed: true }
}

/// Returns the grant that a command has opened or renewed.
pub fn granted(outcome: crate::Outcome) -> (GrantId, Grant) {
    match outcome {
        crate::Outcome::Grant(Outcome::Granted { id, grant }) => (id, grant),
        other => panic!("{other:?}"),
    }
}
