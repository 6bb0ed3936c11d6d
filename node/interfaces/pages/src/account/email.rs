//! The pages on which customers change their email address: the first asks for the new address, the second for the code that the
//! shop has mailed to it.

use axum::extract::Extension;
use axum::response::Response;
use http::StatusCode;
use serde::Serialize;
use shop::Code;
use shop::private::Private;
use shopnode_api_types::user::{ChangeEmailInput, NewEmailInput};
use shopnode_app::customer::email::{change_email, require_recent_sign_in, send_verification_code};
use shopnode_auth::CODE_DIGITS;
use shopnode_gateway::{ClientAddress, get, post};

use super::{Call, Form, Policy, Problem, Routes, page, see_other};
use crate::response::refused_page;

pub fn routes(routes: Routes) -> Routes {
    let policy = Policy::customer().form();
    routes.page("/account/email", &[], get(show).post(send), policy).page(
        "/account/email/code",
        &[],
        post(change),
        policy,
    )
}

/// The content of `account/email.html` and `account/email_code.html`. The form has the fields `email` and `code`.
#[derive(Default, Serialize)]
struct NewEmail {
    form: Form,
}

async fn show(call: Call) -> Result<Response, Problem> {
    match require_recent_sign_in(&call) {
        Ok(()) => page(&call, StatusCode::OK, "account/email.html", &NewEmail::default()),
        Err(problem) => refused(&call, problem, Form::default(), "account/email.html"),
    }
}

async fn send(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    form: Form,
) -> Result<Response, Problem> {
    match requested(&call, address, &form).await {
        Ok(()) => page(&call, StatusCode::OK, "account/email_code.html", &NewEmail { form }),
        Err(problem) => refused(&call, problem, form, "account/email.html"),
    }
}

async fn requested(call: &Call, address: ClientAddress, form: &Form) -> Result<(), Problem> {
    form.check_email_domain("email")?;
    let email = NewEmailInput { email: Private(form.text("email").to_owned()) }.address()?;
    send_verification_code(call, address, &email, form.fingerprint()).await.map(drop)
}

async fn change(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    form: Form,
) -> Result<Response, Problem> {
    match changed(&call, address, &form).await {
        Ok(()) => Ok(see_other("/account")),
        Err(problem) => refused(&call, problem, form, "account/email_code.html"),
    }
}

async fn changed(call: &Call, address: ClientAddress, form: &Form) -> Result<(), Problem> {
    let typed = |name: &str| Private(form.text(name).to_owned());
    let input = ChangeEmailInput { email: typed("email"), code: typed("code") };
    let (email, code) = input.read(CODE_DIGITS)?;
    change_email(call, address, email, &code, form.fingerprint()).await.map(drop)
}

/// Shows the form again with its errors. After an old sign-in it leads to a new one, and back.
fn refused(call: &Call, problem: Problem, form: Form, template: &str) -> Result<Response, Problem> {
    if problem.code() == Code::RecentSignInNeeded {
        return Ok(see_other("/login?again&next=%2Faccount%2Femail"));
    }
    let content = NewEmail { form: form.refused(&problem) };
    refused_page(call, &problem, template, &content)
}
