//! Keeps Checkout Sessions: creates, completes and expires them, and settles their delayed payments.
//!
//! Source: `checkout/_session.py` and `params/checkout/` of Stripe's Python SDK, version 16.1.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use axum::http::StatusCode;
use reqwest::Url;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::charge::{self, AnswerTiming, Executed, REFUSED, RequestContext};
use super::form::Form;
use super::intents::{check_amount, manual_capture};
use super::method::Method;
use super::refusal::Refusal;
use super::store::{App, CardError, Intent, IntentStatus, MAX_INTENTS, Metadata, Store};
use super::webhooks::Notice;

const MIN_LIFETIME_S: i64 = 30 * 60;
const MAX_LIFETIME_S: i64 = 24 * 60 * 60;
const TICK: Duration = Duration::from_millis(250);
const LOCALES: &str = "auto bg cs da de el en en-GB es es-419 et fi fil fr fr-CA hi-IN hr hu id it ja ko lt lv ms mt nb \
    nl pl pt pt-BR ro ru sk sl sv th tr vi zh zh-HK zh-TW";
const DEBIT_FAILED: CardError = CardError {
    code: "insufficient_funds",
    decline_code: None,
    message: "The account has insufficient funds.",
};

#[derive(Default)]
pub(super) struct Sessions {
    /// Ids sort in the order of their creation.
    pub all: BTreeMap<String, Session>,
    /// When sessions expire or their payments settle, in seconds since 1970.
    timers: BTreeSet<(i64, String)>,
}

impl Sessions {
    pub(super) fn get(&self, id: &str) -> Result<&Session, Refusal> {
        self.all.get(id).ok_or_else(|| Refusal::missing("checkout.session", id))
    }
}

#[derive(Clone)]
pub(super) struct Session {
    id: String,
    pub status: Status,
    pub title: String,
    /// In Stripe's units.
    pub amount: i64,
    pub currency: String,
    pub email: Option<String>,
    locale: Option<String>,
    pub success_url: String,
    pub cancel_url: Option<String>,
    pub manual_capture: bool,
    metadata: Metadata,
    intent_metadata: Metadata,
    intent: Option<String>,
    /// The result of a payment that is still clearing.
    clearing: Option<Outcome>,
    pub created_s: i64,
    expires_at_s: i64,
}

#[derive(Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Status {
    Open,
    Complete,
    Expired,
}

/// What the shopper chooses on the page.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Outcome {
    Pay,
    Decline,
    PayLater,
    FailLater,
}

pub(super) fn create(
    store: &mut Store,
    mut form: Form,
    context: RequestContext<'_>,
) -> Result<Executed, Refusal> {
    let missing = |name: &str| Refusal::parameter(name, "parameter_missing");
    let invalid = |name: &str| Refusal::parameter(name, "parameter_invalid");
    let mut text = |name: &str| form.take(name).filter(|text| !text.is_empty()).ok_or_else(|| missing(name));
    let mode = text("mode")?;
    let success_url = text("success_url")?;
    let title = text("line_items[0][price_data][product_data][name]")?;
    let currency = text("line_items[0][price_data][currency]")?;
    let mut number = |name: &str| form.take_i64(name)?.ok_or_else(|| missing(name));
    let amount =
        number("line_items[0][price_data][unit_amount]")?.saturating_mul(number("line_items[0][quantity]")?);
    form.take_bool("adaptive_pricing[enabled]")?;
    store.settings.account.check_session(&mut form)?;
    let session = Session {
        id: store.fresh_id("cs_test"),
        status: Status::Open,
        title,
        amount,
        currency,
        email: form.take("customer_email"),
        locale: form.take("locale"),
        success_url,
        cancel_url: form.take("cancel_url"),
        manual_capture: manual_capture(&mut form, "payment_intent_data[capture_method]")?,
        metadata: form.take_metadata()?,
        intent_metadata: form.take_metadata_in("payment_intent_data[metadata]")?,
        intent: None,
        clearing: None,
        created_s: context.now_s,
        expires_at_s: form.take_i64("expires_at")?.unwrap_or(context.now_s + MAX_LIFETIME_S),
    };
    form.finish()?;
    check_amount(session.amount, &session.currency)?;
    let is_url = |text: &str| Url::parse(text).is_ok_and(|url| matches!(url.scheme(), "http" | "https"));
    let lifetime_s = session.expires_at_s.saturating_sub(context.now_s);
    let checks = [
        ("mode", mode == "payment"),
        ("success_url", is_url(&session.success_url)),
        ("cancel_url", session.cancel_url.as_deref().is_none_or(is_url)),
        ("customer_email", session.email.as_deref().is_none_or(|email| email.contains('@'))),
        (
            "locale",
            session.locale.as_deref().is_none_or(|locale| LOCALES.split(' ').any(|known| known == locale)),
        ),
        ("expires_at", (MIN_LIFETIME_S..=MAX_LIFETIME_S).contains(&lifetime_s)),
    ];
    if let Some((name, _)) = checks.iter().find(|(_, is_valid)| !is_valid) {
        return Err(invalid(name));
    }
    if store.sessions.all.len() >= MAX_INTENTS {
        return Err(Refusal::full());
    }
    let body = render(store, &session, context.base_url, context.expand);
    store.sessions.timers.insert((session.expires_at_s, session.id.clone()));
    store.sessions.all.insert(session.id.clone(), session);
    Ok(Executed { status: StatusCode::OK, body, notices: Vec::new(), timing: AnswerTiming::AtOnce })
}

pub(super) fn expire(store: &mut Store, id: &str, context: RequestContext<'_>) -> Result<Executed, Refusal> {
    let mut session = store.sessions.get(id)?.clone();
    if session.status != Status::Open {
        let error = json!({"type": "invalid_request_error", "message": "Only an open Checkout Session can be expired."});
        return Err(Refusal { status: StatusCode::BAD_REQUEST, body: json!({"error": error}) });
    }
    session.status = Status::Expired;
    let mut notices = Vec::new();
    if let Some(intent) = &session.intent {
        store.intent_mut(intent)?.status = IntentStatus::Canceled;
        notices.push(charge::notice(store, intent, "payment_intent.canceled", context.base_url));
    }
    let body = render(store, &session, context.base_url, context.expand);
    notices.push(save(store, session, "checkout.session.expired", context));
    Ok(Executed { status: StatusCode::OK, body, notices, timing: AnswerTiming::AtOnce })
}

/// Executes the shopper's choice for an open session. The first one creates the payment.
pub(super) fn submit(
    store: &mut Store,
    mut session: Session,
    outcome: Outcome,
    context: RequestContext<'_>,
) -> Vec<Notice> {
    let mut notices = Vec::new();
    let intent = match session.intent.clone() {
        Some(intent) => intent,
        None => {
            let intent = create_intent(store, &session, context.now_s);
            notices.push(charge::notice(store, &intent, "payment_intent.created", context.base_url));
            session.intent = Some(intent.clone());
            intent
        }
    };
    match outcome {
        Outcome::Decline => {
            notices.extend(charge::decline(store, &intent, REFUSED, context).notices);
            store.sessions.all.insert(session.id.clone(), session);
            return notices;
        }
        Outcome::Pay => notices.extend(charge::pay(store, &intent, context).notices),
        Outcome::PayLater | Outcome::FailLater => {
            if let Some(intent) = store.intents.get_mut(&intent) {
                intent.status = IntentStatus::Processing;
                intent.error = None;
                intent.charge = None;
            }
            notices.push(charge::notice(store, &intent, "payment_intent.processing", context.base_url));
            session.clearing = Some(outcome);
            if let Some(after_s) = store.settings.clearing.settle_after_s {
                store.sessions.timers.insert((context.now_s + i64::from(after_s), session.id.clone()));
            }
        }
    }
    store.sessions.timers.remove(&(session.expires_at_s, session.id.clone()));
    session.status = Status::Complete;
    notices.push(save(store, session, "checkout.session.completed", context));
    notices
}

fn create_intent(store: &mut Store, session: &Session, now_s: i64) -> String {
    let id = store.fresh_id("pi");
    let intent = Intent {
        id: id.clone(),
        amount: session.amount,
        currency: session.currency.clone(),
        manual_capture: session.manual_capture,
        method: Some(Method::Ok),
        metadata: session.intent_metadata.clone(),
        return_url: None,
        library: false,
        of_session: true,
        status: IntentStatus::RequiresPaymentMethod,
        charge: None,
        error: None,
        created_s: now_s,
        made_under: None,
    };
    store.intents.insert(id.clone(), intent);
    store.intent_order.push(id.clone());
    id
}

/// Gives a clearing payment its result.
fn settle(store: &mut Store, id: &str, context: RequestContext<'_>) -> Vec<Notice> {
    let Some(mut session) = store.sessions.all.get(id).cloned() else { return Vec::new() };
    let (Some(outcome), Some(intent)) = (session.clearing.take(), session.intent.clone()) else {
        return Vec::new();
    };
    let (mut notices, kind) = if outcome == Outcome::PayLater {
        (charge::pay(store, &intent, context).notices, "checkout.session.async_payment_succeeded")
    } else {
        (
            charge::decline(store, &intent, DEBIT_FAILED, context).notices,
            "checkout.session.async_payment_failed",
        )
    };
    notices.push(save(store, session, kind, context));
    notices
}

/// Settles all clearing payments now.
pub(super) fn settle_all(app: &App) {
    let notices = {
        let mut store = app.store();
        let clearing = store.sessions.all.values().filter(|session| session.clearing.is_some());
        let ids: Vec<String> = clearing.map(|session| session.id.clone()).collect();
        ids.iter().flat_map(|id| settle(&mut store, id, RequestContext::without_request(app))).collect()
    };
    app.announce(notices);
}

/// Expires sessions and settles their payments when their time has come, until `stop` is cancelled.
pub(super) async fn run_timers(app: App, stop: CancellationToken) {
    while stop.run_until_cancelled(tokio::time::sleep(TICK)).await.is_some() {
        let notices = fire_timers(&mut app.store(), RequestContext::without_request(&app));
        app.announce(notices);
    }
}

fn fire_timers(store: &mut Store, context: RequestContext<'_>) -> Vec<Notice> {
    let later = store.sessions.timers.split_off(&(context.now_s + 1, String::new()));
    let due = std::mem::replace(&mut store.sessions.timers, later);
    let fire = |(_, id): (i64, String)| match expire(store, &id, context) {
        Ok(expired) => expired.notices,
        Err(_) => settle(store, &id, context),
    };
    due.into_iter().flat_map(fire).collect()
}

/// Stores a changed session, and returns its webhook.
fn save(store: &mut Store, session: Session, kind: &'static str, context: RequestContext<'_>) -> Notice {
    let object = render(store, &session, context.base_url, false);
    store.sessions.all.insert(session.id.clone(), session);
    Notice { kind, object }
}

/// Returns a session. Its payment is an object if the request asks for it (`expand[]`), otherwise an id.
pub(super) fn render(store: &Store, session: &Session, base_url: &str, expand: bool) -> Value {
    let intent = session.intent.as_ref().and_then(|id| store.intents.get(id));
    let is_paid = intent.is_some_and(|intent| intent.status == IntentStatus::Succeeded);
    let payment_intent = match &session.intent {
        Some(id) if expand => charge::render(store, id, base_url, true),
        id => json!(id),
    };
    let url = (session.status == Status::Open).then(|| format!("{base_url}/sandbox/checkout/{}", session.id));
    json!({
        "id": session.id,
        "object": "checkout.session",
        "amount_subtotal": session.amount,
        "amount_total": session.amount,
        "cancel_url": session.cancel_url,
        "created": session.created_s,
        "currency": session.currency,
        "customer_email": session.email,
        "expires_at": session.expires_at_s,
        "livemode": false,
        "locale": session.locale,
        "metadata": session.metadata,
        "mode": "payment",
        "payment_intent": payment_intent,
        "payment_status": if is_paid { "paid" } else { "unpaid" },
        "status": session.status,
        "success_url": session.success_url,
        "url": url,
    })
}
