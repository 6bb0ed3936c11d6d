//! Handles a request that changes something, from its headers to its response, faults included.

use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::charge::{AnswerTiming, Executed, RequestContext};
use super::control::MAX_DELAY_MS;
use super::faults::{Fault, PlannedFault, Target};
use super::form::Form;
use super::idempotency::{Answer, fingerprint};
use super::refusal::Refusal;
use super::server::Disconnect;
use super::store::{App, Store};
use super::{authentication, checkout, intents, refunds, tax};

/// The requested operation.
pub(super) enum Action {
    Create,
    Confirm(String),
    Capture(String),
    Cancel(String),
    Refund,
    CreateSession,
    ExpireSession(String),
    Tax(tax::Operation),
}

impl Action {
    fn target(&self, body: &[u8]) -> Target {
        match self {
            Action::Create if !asks_for_money(body) => Target::Make,
            Action::Create => Target::Create,
            Action::Confirm(_) => Target::Confirm,
            Action::Capture(_) => Target::Capture,
            Action::Cancel(_) | Action::ExpireSession(_) => Target::Cancel,
            Action::CreateSession => Target::Make,
            Action::Refund => Target::Refund,
            Action::Tax(_) => Target::Tax,
        }
    }

    fn path(&self) -> String {
        match self {
            Action::Create => "/v1/payment_intents".to_owned(),
            Action::Confirm(id) => format!("/v1/payment_intents/{id}/confirm"),
            Action::Capture(id) => format!("/v1/payment_intents/{id}/capture"),
            Action::Cancel(id) => format!("/v1/payment_intents/{id}/cancel"),
            Action::Refund => "/v1/refunds".to_owned(),
            Action::CreateSession => "/v1/checkout/sessions".to_owned(),
            Action::ExpireSession(id) => format!("/v1/checkout/sessions/{id}/expire"),
            Action::Tax(operation) => operation.path().to_owned(),
        }
    }

    fn execute(
        &self,
        store: &mut Store,
        form: Form,
        context: RequestContext<'_>,
    ) -> Result<Executed, Refusal> {
        if store.ledger.is_full() {
            return Err(Refusal::full());
        }
        match self {
            Action::Create => intents::create(store, form, context),
            Action::Confirm(id) => intents::confirm(store, id, form, context),
            Action::Capture(id) => intents::capture(store, id, form, context),
            Action::Cancel(id) => intents::cancel(store, id, form, context),
            Action::Refund => refunds::create(store, form, context),
            Action::CreateSession => checkout::create(store, form, context),
            Action::ExpireSession(id) => form.finish().and_then(|()| checkout::expire(store, id, context)),
            Action::Tax(operation) => operation.execute(store, form, context.now_s),
        }
    }
}

fn asks_for_money(body: &[u8]) -> bool {
    Form::parse(body).is_ok_and(|mut form| matches!(form.take_bool("confirm"), Ok(Some(true))))
}

/// A response, and how to send it.
struct Outgoing {
    answer: Answer,
    replayed: bool,
    delay: Duration,
    dropped: bool,
}

/// Handles a request.
pub(super) async fn run(
    app: &App,
    disconnect: &Disconnect,
    headers: &HeaderMap,
    body: &Bytes,
    action: Action,
) -> Response {
    if let Some(response) = admit(app, headers).await {
        return response;
    }
    let fault = app.store().faults.strike(action.target(body));
    if let Some(planned) = &fault
        && let Some(response) = apply_before(planned, disconnect).await
    {
        return response;
    }
    match execute(app, headers, body, &action, fault.as_ref()) {
        Err(refusal) => refused(refusal),
        Ok(outgoing) => {
            wait(outgoing.delay).await;
            if outgoing.dropped {
                return disconnect.now().await;
            }
            answered(outgoing.answer, outgoing.replayed)
        }
    }
}

/// Checks the key and the rate limit, and lets the latency pass. Returns the response if the call ends here.
pub(super) async fn admit(app: &App, headers: &HeaderMap) -> Option<Response> {
    if let Err(refusal) = authentication::check(headers, &app.api_key) {
        return Some(refused(refusal));
    }
    let (is_admitted, latency_ms) = {
        let mut store = app.store();
        let limit = store.settings.calls_per_second;
        (store.traffic.admit(limit, Instant::now()), store.settings.latency_ms)
    };
    if !is_admitted {
        return Some(over_limit("global-rate"));
    }
    wait(Duration::from_millis(latency_ms)).await;
    None
}

/// A timer of no length would still wait for the next millisecond.
async fn wait(delay: Duration) {
    if !delay.is_zero() {
        tokio::time::sleep(delay).await;
    }
}

/// Stripe names the limit, but sends no `Retry-After`.
pub(super) fn over_limit(reason: &'static str) -> Response {
    let mut response = rate_limited();
    response.headers_mut().insert("stripe-rate-limited-reason", HeaderValue::from_static(reason));
    response
}

fn rate_limited() -> Response {
    let status = StatusCode::TOO_MANY_REQUESTS;
    refused(Refusal::new(status, "invalid_request_error", "rate_limit", "Too many requests."))
}

/// Applies a fault that strikes before the request is executed.
pub(super) async fn apply_before(planned: &PlannedFault, disconnect: &Disconnect) -> Option<Response> {
    match planned.fault {
        Fault::DropBefore => disconnect.now().await,
        Fault::ErrorBefore => Some(refused(server_error())),
        Fault::RateLimit => {
            let mut response = rate_limited();
            response.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from(planned.retry_after_s));
            Some(response)
        }
        Fault::Decline | Fault::Slow | Fault::DropAfter | Fault::ErrorAfter | Fault::ErrorKept => None,
    }
}

/// Replays a stored response, or executes the request and stores its response. Both happen in one step under the
/// lock.
fn execute(
    app: &App,
    headers: &HeaderMap,
    body: &[u8],
    action: &Action,
    fault: Option<&PlannedFault>,
) -> Result<Outgoing, Refusal> {
    let key = idempotency_key(headers)?;
    let print = fingerprint(&action.path(), body);
    let now = Instant::now();
    let fault_is = |kind: Fault| fault.is_some_and(|planned| planned.fault == kind);
    let mut form = match action {
        Action::Tax(_) => Form::parse_within(body, tax::MAX_FIELDS)?,
        _ => Form::parse(body)?,
    };
    let expandable = match action {
        Action::CreateSession | Action::ExpireSession(_) => "payment_intent",
        _ => "latest_charge",
    };
    let expand = form.take_all("expand[]").iter().any(|path| path.starts_with(expandable));
    let (outgoing, notices, pending_refund) = {
        let mut store = app.store();
        let slow = Duration::from_millis(
            fault
                .and_then(|planned| planned.delay_ms)
                .unwrap_or(store.settings.slow_delay_ms)
                .min(MAX_DELAY_MS),
        );
        let late = if fault_is(Fault::Slow) { slow } else { Duration::ZERO };
        let replay = key.map(|key| store.answers.replay(key, &print, now)).transpose()?.flatten();
        if let Some(answer) = replay {
            let dropped = fault_is(Fault::DropAfter);
            return Ok(Outgoing { answer, replayed: true, delay: late, dropped });
        }
        if fault_is(Fault::ErrorKept) {
            let answer = rendered(StatusCode::INTERNAL_SERVER_ERROR, &server_error().body);
            if let Some(key) = key {
                store.answers.remember(key, print, answer.clone(), now);
            }
            return Ok(Outgoing { answer, replayed: false, delay: late, dropped: false });
        }
        let context = RequestContext {
            base_url: &app.base_url,
            now_s: app.now_s(),
            idempotency_key: key,
            expand,
            decline: fault_is(Fault::Decline),
        };
        let executed = action.execute(&mut store, form, context)?;
        let delay = if executed.timing == AnswerTiming::Late { slow } else { late };
        let answer = match fault_is(Fault::ErrorAfter) {
            true => rendered(StatusCode::INTERNAL_SERVER_ERROR, &server_error().body),
            false => rendered(executed.status, &executed.body),
        };
        if let Some(key) = key {
            store.answers.remember(key, print, answer.clone(), now + delay);
        }
        let dropped = executed.timing == AnswerTiming::Never || fault_is(Fault::DropAfter);
        let pending = matches!(action, Action::Refund) && executed.body["status"] == "pending";
        let pending_refund = executed.body["id"].as_str().filter(|_| pending).map(str::to_owned);
        (Outgoing { answer, replayed: false, delay, dropped }, executed.notices, pending_refund)
    };
    app.announce(notices);
    if let Some(id) = pending_refund {
        tokio::spawn(refunds::settle_later(app.clone(), id));
    }
    Ok(outgoing)
}

fn idempotency_key(headers: &HeaderMap) -> Result<Option<&str>, Refusal> {
    let Some(value) = headers.get("idempotency-key") else { return Ok(None) };
    let text = value.to_str().ok().filter(|text| !text.is_empty() && text.len() <= 255);
    text.map(Some).ok_or_else(|| {
        Refusal::invalid("idempotency_key_invalid", "An idempotency key has 1 to 255 visible characters.")
    })
}

fn server_error() -> Refusal {
    let message = "An unexpected error occurred.";
    let body = json!({"error": {"type": "api_error", "message": message}});
    Refusal { status: StatusCode::INTERNAL_SERVER_ERROR, body }
}

fn rendered(status: StatusCode, body: &Value) -> Answer {
    Answer { status, body: Bytes::from(body.to_string()) }
}

/// Returns the response for a refusal.
pub(super) fn refused(refusal: Refusal) -> Response {
    answered(rendered(refusal.status, &refusal.body), false)
}

fn answered(answer: Answer, replayed: bool) -> Response {
    let mut response =
        (answer.status, [(header::CONTENT_TYPE, "application/json")], answer.body).into_response();
    if replayed {
        response.headers_mut().insert("idempotent-replayed", HeaderValue::from_static("true"));
    }
    response
}
