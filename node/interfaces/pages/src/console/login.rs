//! The page on which staff members sign in. With `?again` it proves that a member who is signed in is still there.

use axum::extract::Extension;
use axum::response::Response;
use http::{StatusCode, Uri};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use shop::private::Private;
use shopnode_app::staff::account::load_member;
use shopnode_app::staff::require_enabled;
use shopnode_app::staff::sign_in::{EnteredCredentials, SignedIn, known_device, open_session};
use shopnode_auth::Principal;
use shopnode_gateway::{Call, ClientAddress, Policy, Problem, Routes, get};

use super::{HOME, named};
use crate::form::{Form, parameter};
use crate::login::ProviderLink;
use crate::response::{local_path, page, refused_page, see_other};

const TEMPLATE: &str = "console/login.html";

pub fn routes(routes: Routes) -> Routes {
    // Links from mails and other sites may bring parameters of their own.
    let policy = Policy::open().linearizable().form().takes_any_query();
    routes.page("/console/login", &[], get(show).post(sign_in), policy)
}

/// The content of the page. The form has the fields `email`, `password`, `factor` and `next`: the page that comes after the
/// sign-in.
#[derive(Serialize)]
struct Login {
    form: Form,
    /// Whether the member is signed in and proves it again.
    is_again: bool,
    /// Whether the member has no password and signs in with a recovery code.
    is_recovery: bool,
    /// The field `next`, encoded for a link.
    next: String,
    /// Whether staff have passwords in this shop.
    has_passwords: bool,
    /// The way to the company's provider.
    provider: Option<ProviderLink>,
}

impl Login {
    fn of(call: &Call, form: Form) -> Self {
        let next = utf8_percent_encode(form.text("next"), NON_ALPHANUMERIC).to_string();
        let provider = call.app.staff_provider.as_ref().map(|provider| ProviderLink {
            name: provider.name().to_owned(),
            href: format!("/console/login/provider?next={next}"),
        });
        let has_passwords = call.app.staff_passwords;
        Self { form, is_again: false, is_recovery: false, next, has_passwords, provider }
    }
}

async fn show(call: Call, uri: Uri) -> Result<Response, Problem> {
    let next = parameter(&uri, "next").unwrap_or_default();
    let is_again = parameter(&uri, "again").is_some();
    let mut form = Form::default();
    if matches!(call.principal, Principal::Staff { .. }) {
        if !is_again {
            return Ok(lead_on(&next));
        }
        form = form.with("email", load_member(&call).await?.value.personal.reveal().email.as_str());
    }
    require_enabled(&call)?;
    let is_recovery = parameter(&uri, "recovery").is_some();
    let content = Login { is_again, is_recovery, ..Login::of(&call, form.with("next", next)) };
    page(&call, StatusCode::OK, TEMPLATE, &content)
}

async fn sign_in(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    form: Form,
) -> Result<Response, Problem> {
    let opened = with_credentials(&call, address, &form).await;
    match opened {
        Ok(signed_in) => {
            let mut response = lead_on(form.text("next"));
            signed_in.set_cookies(response.headers_mut())?;
            Ok(response)
        }
        Err(problem) => {
            let is_recovery = !form.has("password");
            let content = Login { is_recovery, ..Login::of(&call, form.refused(&problem)) };
            refused_page(&call, &problem, TEMPLATE, &content)
        }
    }
}

/// Signs in with the fields `email`, `password` and `factor`.
pub(super) async fn with_credentials(
    call: &Call,
    address: ClientAddress,
    form: &Form,
) -> Result<SignedIn, Problem> {
    let password = Private(form.exact("password").to_owned());
    let typed = EnteredCredentials::read(form.text("email"), &password, form.text("factor"))
        .map_err(|rejection| named(rejection.into()))?;
    open_session(call, address, typed, known_device(call), form.fingerprint()).await.map_err(named)
}

pub(super) fn lead_on(next: &str) -> Response {
    see_other(local_path(next).unwrap_or(HOME))
}
