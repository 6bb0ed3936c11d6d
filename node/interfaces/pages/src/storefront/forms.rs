//! The forms for the newsletter, back-in-stock notices and messages. Cached pages show them, so the result and any error
//! have a page of their own.

use std::collections::BTreeMap;

use axum::response::Response;
use http::StatusCode;
use serde::Serialize;
use shop::catalog::Sku;
use shop::ids::{ProductId, VariantId};
use shop::subscriber::Source;
use shop::{Code, Private};
use shopnode_api_types::subscriber::{ContactMessageInput, SignUpInput, StockNoticeInput};
use shopnode_app::subscribers::forms::{request_stock_notice, send_message, sign_up};
use shopnode_auth::LinkAction;
use shopnode_gateway::{Call, CommandResult, Policy, Problem, Routes, get};

use super::cart_links;
use super::content::not_found;
use super::offer::Offered;
use super::product::{chosen_variant, published};
use super::visit::{Head, Visit};
use crate::form::Form;
use crate::response::see_other;

const TEMPLATE: &str = "pages/form.html";
/// A field that people do not see.
const HONEYPOT: &str = "topic";

pub fn routes(routes: Routes, policy: Policy) -> Routes {
    routes
        .page("/forms/subscribe", &[], get(show_subscribe).post(subscribe), policy)
        .page("/forms/contact", &[], get(show_contact).post(contact), policy)
        .page("/forms/back-in-stock", &[], get(to_home).post(back_in_stock), policy)
        .page(LinkAction::RestoreCart.path(), &[], get(cart_links::restore), policy)
}

#[derive(Default, Serialize)]
struct FormPage {
    head: Head,
    /// `subscribe`, `contact` or `back_in_stock`.
    kind: &'static str,
    email: String,
    name: String,
    message: String,
    item: Option<Item>,
    /// For each refused field, the name of a text in `[wrong]`.
    errors: BTreeMap<String, &'static str>,
    /// The name of a text in `[forms]`.
    problem: Option<&'static str>,
    is_done: bool,
}

#[derive(Serialize)]
struct Item {
    product: ProductId,
    variant: VariantId,
    sku: Sku,
    title: String,
    url: String,
}

async fn show_subscribe(visit: Visit) -> Result<Response, Problem> {
    show(&visit, "subscribe", visit.frame.forms.newsletter).await
}

async fn show_contact(visit: Visit) -> Result<Response, Problem> {
    show(&visit, "contact", visit.frame.forms.contact).await
}

async fn to_home(visit: Visit) -> Response {
    see_other(&visit.frame.link("/"))
}

async fn show(visit: &Visit, kind: &'static str, is_on: bool) -> Result<Response, Problem> {
    if !is_on {
        return not_found(visit).await;
    }
    visit.personal(
        StatusCode::OK,
        TEMPLATE,
        &FormPage { head: visit.head(&visit.path), kind, ..FormPage::default() },
    )
}

async fn subscribe(visit: Visit, call: Call, form: Form) -> Result<Response, Problem> {
    let input = sign_up_input(&visit, &form);
    submit(&visit, &form, "subscribe", None, sign_up(&call, &input, Source::Form, form.fingerprint())).await
}

/// Signs up a buyer who has ticked the box. The order is placed, whatever happens here.
pub async fn sign_up_buyer(visit: &Visit, call: &Call, form: &Form) {
    let signed_up = async {
        sign_up(&call.follow_up()?, &sign_up_input(visit, form), Source::Checkout, form.fingerprint()).await
    };
    if let Err(problem) = signed_up.await {
        tracing::warn!(code = %problem.code(), "a buyer's sign-up for the newsletter was not recorded");
    }
}

fn sign_up_input(visit: &Visit, form: &Form) -> SignUpInput {
    // The page may be older than the settings, so it says which wording it has shown.
    let allows_reminders = form.text("newsletter") == "consent_with_reminder";
    SignUpInput { email: Private(form.text("email").to_owned()), language: language(visit), allows_reminders }
}

fn language(visit: &Visit) -> Option<String> {
    Some(visit.frame.language.tag().to_owned())
}

async fn contact(visit: Visit, call: Call, form: Form) -> Result<Response, Problem> {
    let [email, name, message] = ["email", "name", "message"].map(|name| Private(form.text(name).to_owned()));
    let input = ContactMessageInput { email, name, message, language: language(&visit) };
    submit(&visit, &form, "contact", None, send_message(&call, &input, form.fingerprint())).await
}

async fn back_in_stock(visit: Visit, call: Call, form: Form) -> Result<Response, Problem> {
    let reader = visit.clone();
    let choice = form.clone();
    let found = call.app.read_local(move |view| {
        let Ok(id) = choice.text("product").parse() else { return Ok(None) };
        let Some(product) = published(view, id)? else { return Ok(None) };
        let offered = Offered::new(&reader, view, id, &product);
        Ok(chosen_variant(&product, &choice).map(|variant| Item {
            product: id,
            variant: variant.id,
            sku: variant.sku.clone(),
            title: format!("{}, {}", offered.title(), offered.options(variant))
                .trim_end_matches(", ")
                .to_owned(),
            url: format!("{}?variant={}", offered.url(), variant.id),
        }))
    });
    let Some(item) = found.await?.value else { return not_found(&visit).await };
    let input = StockNoticeInput {
        email: Private(form.text("email").to_owned()),
        language: language(&visit),
        sku: item.sku.clone(),
    };
    submit(
        &visit,
        &form,
        "back_in_stock",
        Some(item),
        request_stock_notice(&call, &input, form.fingerprint()),
    )
    .await
}

async fn submit(
    visit: &Visit,
    form: &Form,
    kind: &'static str,
    item: Option<Item>,
    action: impl Future<Output = Result<CommandResult, Problem>>,
) -> Result<Response, Problem> {
    let refusal = if form.optional(HONEYPOT).is_some() { None } else { action.await.err() };
    let [email, name, message] = ["email", "name", "message"].map(|name| form.text(name).to_owned());
    let mut page =
        FormPage { head: visit.head(&visit.path), kind, email, name, message, item, ..FormPage::default() };
    let Some(problem) = refusal else {
        return visit.personal(StatusCode::OK, TEMPLATE, &FormPage { is_done: true, ..page });
    };
    for field in problem.errors().iter().map(|error| error.pointer.trim_start_matches('/')) {
        let text = match field {
            "email" => "email",
            _ if form.text(field).is_empty() => "required",
            _ => "value",
        };
        page.errors.insert(field.to_owned(), text);
    }
    page.problem = Some(match problem.code() {
        Code::InvalidValue => "check_fields",
        Code::RateLimited | Code::LimitReached => "too_often",
        Code::Conflict if page.errors.contains_key("sku") => "in_stock",
        _ if problem.status().is_server_error() => "try_again",
        _ => "unavailable",
    });
    visit.personal(problem.status(), TEMPLATE, &page)
}
