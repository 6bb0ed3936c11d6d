//! The pages on which a person accepts an invitation: the first takes its code. On the second the person chooses how to sign in: with a
//! passkey, with an account at the company's provider, or with a password and an authenticator app.
//!
//! The link has the code in its fragment, which a script fills in. Without scripts the person copies the code from the mail or the
//! link. Neither page uses the invitation up before the last form.

use axum::extract::Extension;
use axum::response::Response;
use http::StatusCode;
use serde::Serialize;
use shop::Code;
use shopnode_app::passkeys::relying_party;
use shopnode_app::staff::identity_provider::provider_link;
use shopnode_app::staff::invitation::{Invitation, PAGE};
use shopnode_app::staff::require_enabled;
use shopnode_app::staff::sign_in::SignedIn;
use shopnode_auth::passkey::People;
use shopnode_gateway::{Call, ClientAddress, Policy, Problem, Routes, get, post};

use super::{App, named};
use crate::form::Form;
use crate::login::ProviderLink;
use crate::response::{page, refused_page};

const FIRST: &str = "console/invitation.html";
const SECOND: &str = "console/join.html";

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::open().linearizable().form();
    let routes = routes.page(PAGE, &[], get(show).post(open), policy.takes_any_query());
    routes.page("/console/invitation/accept", &[], post(accept), policy).page(
        "/console/invitation/passkey",
        &[],
        post(accept_passkey),
        policy,
    )
}

/// The content of the first page. The form has the field `code`.
#[derive(Default, Serialize)]
struct First {
    form: Form,
}

/// The content of the second page. The form has the fields `invitation`, `password` and `factor`.
#[derive(Serialize)]
struct Second {
    form: Form,
    email: String,
    role: String,
    app: App,
    /// Whether staff have passwords in this shop.
    has_passwords: bool,
    has_passkeys: bool,
    /// The way to the company's provider.
    provider: Option<ProviderLink>,
}

impl Second {
    fn of(call: &Call, found: &Invitation, form: Form) -> Result<Self, Problem> {
        let email = found.email().to_owned();
        let role = found.member.role.clone();
        let provider = provider_link(call, found.intent())?;
        Ok(Self {
            form,
            email,
            role,
            app: App::of(&found.totp(call)?)?,
            has_passwords: call.app.staff_passwords,
            has_passkeys: relying_party(call, People::Staff).is_some(),
            provider: provider.map(|(name, href)| ProviderLink { name, href }),
        })
    }
}

async fn show(call: Call) -> Result<Response, Problem> {
    require_enabled(&call)?;
    page(&call, StatusCode::OK, FIRST, &First::default())
}

async fn open(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    form: Form,
) -> Result<Response, Problem> {
    let code = form.text("code").to_owned();
    match Invitation::find(&call, address, &code).await {
        Ok(found) => {
            let content = Second::of(&call, &found, Form::of([("invitation", code)]))?;
            page(&call, StatusCode::OK, SECOND, &content)
        }
        Err(problem) => refused(&call, problem, form),
    }
}

/// Answers with the recovery codes, and not with a redirect: nothing shows them again.
async fn accept(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    form: Form,
) -> Result<Response, Problem> {
    let found = match Invitation::find(&call, address, form.text("invitation")).await {
        Ok(found) => found,
        Err(problem) => return refused(&call, problem, Form::default()),
    };
    let content = Second::of(&call, &found, Form::default())?;
    let joined = found.accept(&call, form.exact("password"), form.text("factor"), form.fingerprint()).await;
    answer(&call, joined, content, form)
}

/// Accepts the invitation with the passkey in the field `credential`, which a script has written there.
async fn accept_passkey(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    form: Form,
) -> Result<Response, Problem> {
    let found = match Invitation::find(&call, address, form.text("invitation")).await {
        Ok(found) => found,
        Err(problem) => return refused(&call, problem, Form::default()),
    };
    let content = Second::of(&call, &found, Form::default())?;
    let joined = match serde_json::from_str(form.exact("credential")) {
        Ok(credential) => found.accept_passkey(&call, credential, form.fingerprint()).await,
        Err(_) => Err(Problem::new(Code::PasskeyRefused, "the form has no passkey")),
    };
    answer(&call, joined, content, form)
}

/// Answers with the recovery codes, or with the second page again.
fn answer(
    call: &Call,
    joined: Result<(SignedIn, Vec<String>), Problem>,
    mut content: Second,
    form: Form,
) -> Result<Response, Problem> {
    match joined {
        Ok((signed_in, codes)) => {
            let mut response = super::account::show_codes(call, codes)?;
            signed_in.set_cookies(response.headers_mut())?;
            Ok(response)
        }
        Err(problem) => {
            let problem = named(problem);
            content.form = form.refused(&problem);
            refused_page(call, &problem, SECOND, &content)
        }
    }
}

fn refused(call: &Call, problem: Problem, form: Form) -> Result<Response, Problem> {
    let problem = named(problem);
    refused_page(call, &problem, FIRST, &First { form: form.refused(&problem) })
}
