//! The page on which customers erase their account.

use axum::response::Response;
use axum::routing::get;
use http::StatusCode;
use http::header::SET_COOKIE;
use serde::Serialize;
use shop::Code;
use shopnode_app::customer::account::erase_account;
use shopnode_app::customer::email::require_recent_sign_in;

use super::{Call, Form, Policy, Problem, Routes, clear_session_cookie, page, see_other};
use crate::response::refused_page;

pub fn routes(routes: Routes) -> Routes {
    routes.page("/account/erase", &[], get(show).post(erase), Policy::customer().form()).page(
        "/account/erased",
        &[],
        get(show_erased),
        Policy::open(),
    )
}

/// The content of `account/erase.html` and `account/erased.html`. The form has the box `confirm`.
#[derive(Default, Serialize)]
struct Erase {
    form: Form,
}

async fn show(call: Call) -> Result<Response, Problem> {
    require_recent_sign_in(&call)?;
    page(&call, StatusCode::OK, "account/erase.html", &Erase::default())
}

async fn erase(call: Call, form: Form) -> Result<Response, Problem> {
    require_recent_sign_in(&call)?;
    let erased = if form.has("confirm") {
        erase_account(&call).await.map(drop)
    } else {
        Err(Problem::at(Code::InvalidValue, "/confirm", "the customer has not confirmed the erasure"))
    };
    if let Err(problem) = erased {
        let content = Erase { form: form.refused(&problem) };
        return refused_page(&call, &problem, "account/erase.html", &content);
    }
    let mut response = see_other("/account/erased");
    response.headers_mut().append(SET_COOKIE, clear_session_cookie()?);
    Ok(response)
}

async fn show_erased(call: Call) -> Result<Response, Problem> {
    page(&call, StatusCode::OK, "account/erased.html", &Erase::default())
}
