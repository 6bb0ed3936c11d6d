//! Serves the page of a Checkout Session, on which the shopper chooses how the payment ends.

use axum::extract::{Form, Path, State};
use axum::http::{StatusCode, header};
use axum::response::{Html, IntoResponse, Redirect, Response};
use serde::Deserialize;
use shop::{Currency, Money};

use super::charge::RequestContext;
use super::checkout::{self, Outcome, Session, Status};
use super::store::App;

const STYLE: &str = include_str!("checkout_page.css");
const IMMEDIATE: &str = r#"<button name="outcome" value="pay" class="main">Pay</button>
<button name="outcome" value="decline">Decline <small>The card is declined, and you can try again</small></button>"#;
const DELAYED: &str = r#"<button name="outcome" value="pay_later">Pay later <small>A bank debit that succeeds after a few seconds</small></button>
<button name="outcome" value="fail_later">Fail later <small>A bank debit that fails after a few seconds</small></button>"#;

#[derive(Deserialize)]
pub(super) struct Choice {
    outcome: Outcome,
}

pub(super) async fn show(State(app): State<App>, Path(id): Path<String>) -> Response {
    let session = app.store().sessions.all.get(&id).cloned();
    session.map_or_else(not_found, |session| respond(&session, StatusCode::OK, None))
}

pub(super) async fn submit(
    State(app): State<App>,
    Path(id): Path<String>,
    Form(Choice { outcome }): Form<Choice>,
) -> Response {
    let mut store = app.store();
    let Some(session) = store.sessions.all.get(&id).cloned() else { return not_found() };
    if session.status != Status::Open {
        return respond(&session, StatusCode::OK, None);
    }
    if session.manual_capture && matches!(outcome, Outcome::PayLater | Outcome::FailLater) {
        return respond(&session, StatusCode::BAD_REQUEST, Some("A bank debit cannot be captured manually."));
    }
    if store.ledger.is_full() {
        return respond(
            &session,
            StatusCode::BAD_REQUEST,
            Some("The sandbox is full. Reset it with its control API."),
        );
    }
    let notices =
        checkout::submit(&mut store, session.clone(), outcome, RequestContext::without_request(&app));
    drop(store);
    app.announce(notices);
    match outcome {
        Outcome::Decline => {
            respond(&session, StatusCode::OK, Some("Your card was declined. Try another way to pay."))
        }
        _ => Redirect::to(&session.success_url).into_response(),
    }
}

/// Returns the response for a session. `status` and `error` apply while it is open.
fn respond(session: &Session, status: StatusCode, error: Option<&str>) -> Response {
    let (status, content) = match session.status {
        Status::Complete => return Redirect::to(&session.success_url).into_response(),
        Status::Expired => (StatusCode::GONE, alert("This payment page has expired. Nothing was charged.")),
        Status::Open => {
            let error = error.map(alert).unwrap_or_default();
            let delayed = if session.manual_capture { "" } else { DELAYED };
            (status, format!("{error}<form method=\"post\">\n{IMMEDIATE}\n{delayed}\n</form>"))
        }
    };
    let [title, email] = [session.title.as_str(), session.email.as_deref().unwrap_or_default()].map(escape);
    let back =
        session.cancel_url.as_deref().map(|url| format!("<a href=\"{}\">Back to the shop</a>", escape(url)));
    let amount = amount(session);
    let back = back.unwrap_or_default();
    page(status, &format!("<h1>{title} <strong>{amount}</strong></h1>\n<p>{email}</p>\n{content}\n{back}"))
}

/// Returns the amount as people read it. Stripe's units differ from ISO 4217's for three currencies.
fn amount(session: &Session) -> String {
    let minor = match session.currency.as_str() {
        "isk" | "ugx" => session.amount / 100,
        "mga" => session.amount * 100,
        _ => session.amount,
    };
    let currency = session.currency.to_ascii_uppercase().parse::<Currency>();
    currency.map(|currency| Money::new(minor, currency).to_string()).unwrap_or_default()
}

fn not_found() -> Response {
    page(StatusCode::NOT_FOUND, "<h1>This payment page does not exist.</h1>")
}

fn alert(text: &str) -> String {
    format!("<p role=\"alert\">{text}</p>\n")
}

pub(crate) fn page(status: StatusCode, content: &str) -> Response {
    let html = format!(
        "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n<title>Sandbox payment</title>\n\
         <link rel=\"icon\" href=\"data:,\">\n<style>{STYLE}</style>\n</head>\n<body>\n<main>\n\
         <p class=\"badge\">Sandbox: no real money moves</p>\n{content}\n</main>\n</body>\n</html>\n"
    );
    (status, [(header::CACHE_CONTROL, "no-store")], Html(html)).into_response()
}

pub(crate) fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('"', "&quot;").replace('<', "&lt;").replace('>', "&gt;")
}
