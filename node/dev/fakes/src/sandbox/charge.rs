//! Charges cards. Only this file moves the money of a new payment.

use axum::http::StatusCode;
use serde_json::{Value, json};

use super::ledger::{Kind, Origin};
use super::method::Method;
use super::objects;
use super::store::{App, CardError, Charge, Intent, IntentStatus, Store};
use super::webhooks::Notice;

/// The context of a request.
#[derive(Clone, Copy)]
pub(super) struct RequestContext<'a> {
    pub base_url: &'a str,
    pub now_s: i64,
    pub idempotency_key: Option<&'a str>,
    /// Whether the response shows the charge as an object.
    pub expand: bool,
    /// Whether a fault declines the card.
    pub decline: bool,
}

impl<'a> RequestContext<'a> {
    /// Returns the context of what happens on a page or after some time.
    pub(super) fn without_request(app: &'a App) -> Self {
        Self {
            base_url: &app.base_url,
            now_s: app.now_s(),
            idempotency_key: None,
            expand: false,
            decline: false,
        }
    }

    pub(super) fn origin(&self) -> Origin<'a> {
        Origin { idempotency_key: self.idempotency_key, now_s: self.now_s }
    }
}

/// The result of an executed request: its response, its webhooks, and when the response is sent.
pub(super) struct Executed {
    pub status: StatusCode,
    pub body: Value,
    pub notices: Vec<Notice>,
    pub timing: AnswerTiming,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum AnswerTiming {
    AtOnce,
    Late,
    Never,
}

impl Executed {
    /// Returns a response with the payment as it is now.
    pub(super) fn with_intent(
        store: &Store,
        id: &str,
        context: RequestContext<'_>,
        notices: Vec<Notice>,
    ) -> Executed {
        let body = render(store, id, context.base_url, context.expand);
        Executed { status: StatusCode::OK, body, notices, timing: AnswerTiming::AtOnce }
    }
}

/// Returns the payment as JSON; null if it does not exist.
pub(super) fn render(store: &Store, id: &str, base_url: &str, expand: bool) -> Value {
    store.intents.get(id).map_or(Value::Null, |intent| objects::intent(store, intent, base_url, expand))
}

pub(super) const REFUSED: CardError = CardError {
    code: "card_declined",
    decline_code: Some("generic_decline"),
    message: "Your card was declined.",
};

pub(super) const NOT_AUTHENTICATED: CardError = CardError {
    code: "payment_intent_authentication_failure",
    decline_code: None,
    message: "The provided payment method has failed authentication.",
};

/// Confirms a payment, which charges its card.
pub(super) fn confirm(store: &mut Store, id: &str, context: RequestContext<'_>) -> Executed {
    let method = store.intents.get(id).and_then(|intent| intent.method);
    match method {
        _ if context.decline => decline(store, id, REFUSED, context),
        None | Some(Method::Declined) => decline(store, id, REFUSED, context),
        Some(Method::ThreeDs) => {
            if let Some(intent) = store.intents.get_mut(id) {
                intent.status = IntentStatus::RequiresAction;
                intent.error = None;
            }
            let notices = vec![notice(store, id, "payment_intent.requires_action", context.base_url)];
            Executed::with_intent(store, id, context, notices)
        }
        Some(method) => {
            let mut executed = pay(store, id, context);
            executed.timing = match method {
                Method::Slow => AnswerTiming::Late,
                Method::DropResponse => AnswerTiming::Never,
                _ => AnswerTiming::AtOnce,
            };
            executed
        }
    }
}

/// Captures or reserves the money.
pub(super) fn pay(store: &mut Store, id: &str, context: RequestContext<'_>) -> Executed {
    let charge_id = store.fresh_id("ch");
    let mut kind = "payment_intent.succeeded";
    if let Some(intent) = store.intents.get_mut(id) {
        let captured = if intent.manual_capture { 0 } else { intent.amount };
        intent.error = None;
        intent.charge = Some(new_charge(charge_id, true, captured, context.now_s));
        let amount = intent.amount;
        if intent.manual_capture {
            intent.status = IntentStatus::RequiresCapture;
            kind = "payment_intent.amount_capturable_updated";
            store.ledger.payment(Kind::Authorization, intent, amount, context.origin());
        } else {
            intent.status = IntentStatus::Succeeded;
            store.ledger.payment(Kind::Charge, intent, amount, context.origin());
        }
    }
    let notices = vec![notice(store, id, kind, context.base_url)];
    Executed::with_intent(store, id, context, notices)
}

/// Records a refusal, and returns an error that shows the payment.
pub(super) fn decline(
    store: &mut Store,
    id: &str,
    error: CardError,
    context: RequestContext<'_>,
) -> Executed {
    let charge_id = store.fresh_id("ch");
    if let Some(intent) = store.intents.get_mut(id) {
        intent.status = IntentStatus::RequiresPaymentMethod;
        intent.error = Some(error.clone());
        if error.decline_code.is_some() {
            intent.charge = Some(new_charge(charge_id, false, 0, context.now_s));
        }
        let amount = intent.amount;
        store.ledger.payment(Kind::Decline, intent, amount, context.origin());
    }
    let notices = vec![notice(store, id, "payment_intent.payment_failed", context.base_url)];
    let body = json!({"error": {
        "type": "card_error",
        "code": error.code,
        "decline_code": error.decline_code,
        "message": error.message,
        "payment_intent": render(store, id, context.base_url, context.expand),
    }});
    Executed { status: StatusCode::PAYMENT_REQUIRED, body, notices, timing: AnswerTiming::AtOnce }
}

/// Returns a webhook that shows the payment as it is now, without its charge.
pub(super) fn notice(store: &Store, id: &str, kind: &'static str, base_url: &str) -> Notice {
    Notice { kind, object: render(store, id, base_url, false) }
}

/// Returns the charge of a payment as JSON, for webhooks.
pub(super) fn charge_of(store: &Store, intent: &Intent) -> Value {
    intent.charge.as_ref().map_or(Value::Null, |charge| objects::charge(store, intent, charge, false))
}

fn new_charge(id: String, succeeded: bool, captured: i64, created_s: i64) -> Charge {
    Charge { id, succeeded, captured, refunded: 0, refunds: Vec::new(), dispute: None, created_s }
}
