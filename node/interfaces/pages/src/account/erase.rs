//! The page on which customers erase their account.

use std::collections::BTreeSet;

use axum::response::Response;
use http::header::SET_COOKIE;
use http::{StatusCode, Uri};
use serde::Serialize;
use shop::Code;
use shopnode_app::customer::account::erase_account;
use shopnode_app::customer::current_customer;
use shopnode_app::customer::email::require_recent_sign_in;
use shopnode_app::invoices::retention::invoices_kept_until;
use shopnode_app::orders::downloads::paid_titles;
use shopnode_gateway::get;

use super::{Call, Form, Policy, Problem, Routes, clear_session_cookie, page, see_other};
use crate::response::refused_page;

pub fn routes(routes: Routes) -> Routes {
    routes.page("/account/erase", &[], get(show).post(erase), Policy::customer().form()).page(
        "/account/erased",
        &["invoices_until"],
        get(show_erased),
        Policy::open(),
    )
}

/// The content of `account/erase.html` and `account/erased.html`. The form has the box `confirm`.
#[derive(Default, Serialize)]
struct Erase {
    form: Form,
    /// The last day on which invoices name the customer.
    invoices_until: Option<String>,
    /// The titles of the downloads that end with the account.
    downloads: BTreeSet<String>,
}

impl Erase {
    async fn read(call: &Call, form: Form) -> Result<Self, Problem> {
        let customer = current_customer(call)?;
        let until = invoices_kept_until(call, vec![customer], Vec::new()).await?;
        let downloads = paid_titles(call, customer).await?;
        Ok(Self { form, invoices_until: until.map(|day| day.to_string()), downloads })
    }
}

async fn show(call: Call) -> Result<Response, Problem> {
    require_recent_sign_in(&call)?;
    let content = Erase::read(&call, Form::default()).await?;
    page(&call, StatusCode::OK, "account/erase.html", &content)
}

async fn erase(call: Call, form: Form) -> Result<Response, Problem> {
    require_recent_sign_in(&call)?;
    let erased = if form.has("confirm") {
        erase_account(&call).await
    } else {
        Err(Problem::at(Code::InvalidValue, "/confirm", "the customer has not confirmed the erasure"))
    };
    let query = match erased {
        Ok(erased) => erased.invoices_kept_until.map(|day| format!("?invoices_until={day}")),
        Err(problem) => {
            let content = Erase::read(&call, form.refused(&problem)).await?;
            return refused_page(&call, &problem, "account/erase.html", &content);
        }
    };
    let mut response = see_other(&format!("/account/erased{}", query.unwrap_or_default()));
    response.headers_mut().append(SET_COOKIE, clear_session_cookie()?);
    Ok(response)
}

async fn show_erased(call: Call, uri: Uri) -> Result<Response, Problem> {
    let day = uri
        .query()
        .and_then(|query| query.strip_prefix("invoices_until=")?.parse::<jiff::civil::Date>().ok());
    let content = Erase { invoices_until: day.map(|day| day.to_string()), ..Erase::default() };
    page(&call, StatusCode::OK, "account/erased.html", &content)
}
