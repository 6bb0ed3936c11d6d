//! The withdrawal function (Directive 2011/83/EU, Article 11a): one form for everybody, and the same with an order's items
//! for those who have its link.

use axum::response::Response;
use http::StatusCode;
use serde::Serialize;
use shop::{Code, Private};
use shopnode_api_types::withdrawal::{WithdrawalInput, WithdrawalReceipt, WithdrawnLine};
use shopnode_app::withdrawals::declare;
use shopnode_gateway::{Call, Problem};
use shopnode_theme::format;

use super::content::not_found;
use super::order::{Choice, Link, Opened};
use super::visit::{Head, Visit};
use crate::form::Form;

#[derive(Serialize)]
struct WithdrawalPage {
    head: Head,
    /// The order's page, if the visitor comes from it.
    order_url: Option<String>,
    /// Makes each filled-in form a declaration of its own, and a second click none.
    nonce: String,
    name: String,
    email: String,
    contract: String,
    /// Whether only some items are withdrawn.
    is_partial: bool,
    /// These items in words, if the order is not known.
    description: String,
    lines: Vec<Choice>,
    /// The fields that were refused.
    wrong: Vec<String>,
    /// The name of a text in `[withdrawal]`.
    problem: Option<&'static str>,
    /// The date, time and time zone at which the shop received the declaration. It is null until then.
    received_at: Option<String>,
}

pub async fn show(visit: Visit, call: Call) -> Result<Response, Problem> {
    respond(&visit, &call, None, None).await
}

pub async fn confirm(visit: Visit, call: Call, form: Form) -> Result<Response, Problem> {
    respond(&visit, &call, None, Some(form)).await
}

pub async fn show_for_order(visit: Visit, call: Call, link: Link) -> Result<Response, Problem> {
    let Some(opened) = Opened::read(&visit, &call, link).await? else { return not_found(&visit).await };
    respond(&visit, &call, Some(opened), None).await
}

pub async fn confirm_for_order(
    visit: Visit,
    call: Call,
    link: Link,
    form: Form,
) -> Result<Response, Problem> {
    let Some(opened) = Opened::read(&visit, &call, link).await? else { return not_found(&visit).await };
    respond(&visit, &call, Some(opened), Some(form)).await
}

async fn respond(
    visit: &Visit,
    call: &Call,
    opened: Option<Opened>,
    form: Option<Form>,
) -> Result<Response, Problem> {
    if !visit.frame.has_withdrawal {
        return not_found(visit).await;
    }
    let blank = Form::default();
    let typed = form.as_ref().unwrap_or(&blank);
    let mut page = WithdrawalPage {
        head: visit.head(&visit.path),
        order_url: None,
        nonce: typed.nonce(call)?,
        name: typed.text("name").to_owned(),
        email: typed.text("email").to_owned(),
        contract: typed.text("contract").to_owned(),
        is_partial: typed.text("extent") == "part",
        description: typed.text("items").to_owned(),
        lines: Vec::new(),
        wrong: Vec::new(),
        problem: None,
        received_at: None,
    };
    if let Some(opened) = &opened {
        page.order_url = Some(opened.url());
        page.contract = opened.order.number.to_string();
        page.lines = opened
            .choices(typed, opened.order.lines.iter().map(|line| opened.order.priced_units(line)).collect())
            .await?;
        if let Some(buyer) = opened.order.personal.as_ref().map(Private::reveal).filter(|_| form.is_none()) {
            let address = buyer.billing_address.as_ref().or(buyer.shipping_address.as_ref());
            page.name = address.map(|address| address.name.clone()).unwrap_or_default();
            page.email = buyer.email.clone();
        }
    }
    let mut status = StatusCode::OK;
    if let Some(form) = &form {
        match submit(visit, call, opened.as_ref(), form, &page).await {
            Ok(receipt) => {
                let zone = visit.settings.time_zone.as_deref();
                page.received_at = Some(format::moment(receipt.declared_at, zone, &visit.frame.texts));
            }
            Err(problem) => {
                let field = |pointer: &str| pointer.split('/').nth(1).unwrap_or_default().to_owned();
                page.wrong = problem.errors().iter().map(|error| field(&error.pointer)).collect();
                page.problem = Some(match problem.code() {
                    Code::InvalidValue => "check_fields",
                    Code::RateLimited => "too_often",
                    _ if problem.status().is_server_error() => "try_again",
                    _ => "refused",
                });
                status = problem.status();
            }
        }
    }
    visit.personal(status, "pages/withdrawal.html", &page)
}

async fn submit(
    visit: &Visit,
    call: &Call,
    opened: Option<&Opened>,
    form: &Form,
    page: &WithdrawalPage,
) -> Result<WithdrawalReceipt, Problem> {
    let chosen = page.lines.iter().filter(|line| line.chosen > 0);
    let lines =
        Vec::from_iter(chosen.map(|line| WithdrawnLine { line: line.position, quantity: line.chosen }));
    // Neither an empty part nor items beside "the whole order" may be taken for the whole order.
    if page.is_partial == (lines.is_empty() && page.description.is_empty()) {
        return Err(Problem::at(Code::InvalidValue, "/items", "name the items, or choose the whole order"));
    }
    let input = WithdrawalInput {
        name: Private(page.name.clone()),
        email: Private(page.email.clone()),
        contract: opened.is_none().then(|| Private(page.contract.clone())),
        items: Some(Private(page.description.clone())),
        order_id: opened.map(|opened| opened.id),
        lines: (!lines.is_empty()).then_some(lines),
        language: Some(visit.frame.language.tag().to_owned()),
    };
    let call = form.keyed(opened.map_or(call, |opened| &opened.call));
    Ok(declare(&call, &input, form.fingerprint()).await?.1)
}
