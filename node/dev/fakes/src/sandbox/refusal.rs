//! Builds errors in Stripe's format.
//!
//! Source: <https://docs.stripe.com/api/errors>.

use axum::http::StatusCode;
use serde_json::{Value, json};

/// The error for a request that is refused before it is executed. It is not stored under the request's
/// idempotency key.
#[derive(Debug)]
pub(super) struct Refusal {
    pub status: StatusCode,
    pub body: Value,
}

impl Refusal {
    pub(super) fn new(status: StatusCode, kind: &str, code: &str, message: &str) -> Refusal {
        Refusal { status, body: json!({"error": {"type": kind, "code": code, "message": message}}) }
    }

    /// Returns an error whose cause is only in its message.
    pub(super) fn without_code(status: StatusCode, message: &str) -> Refusal {
        Refusal { status, body: json!({"error": {"type": "invalid_request_error", "message": message}}) }
    }

    /// Returns 400 with `invalid_request_error`.
    pub(super) fn invalid(code: &str, message: &str) -> Refusal {
        Refusal::new(StatusCode::BAD_REQUEST, "invalid_request_error", code, message)
    }

    /// Returns the error for a missing or invalid parameter.
    pub(super) fn parameter(name: &str, code: &str) -> Refusal {
        let mut refusal = Refusal::invalid(code, &format!("Invalid or missing parameter: {name}"));
        refusal.body["error"]["param"] = json!(name);
        refusal
    }

    pub(super) fn missing(kind: &str, id: &str) -> Refusal {
        let id: String = id.chars().take(80).collect();
        let message = format!("No such {kind}: '{id}'");
        Refusal::new(StatusCode::NOT_FOUND, "invalid_request_error", "resource_missing", &message)
    }

    /// Returns the error for an operation that the payment's status does not allow. It shows the payment.
    pub(super) fn unexpected_state(payment_intent: Value) -> Refusal {
        let mut refusal = Refusal::invalid(
            "payment_intent_unexpected_state",
            "The payment's status does not allow this operation.",
        );
        refusal.body["error"]["payment_intent"] = payment_intent;
        refusal
    }

    /// Returns the error for a full sandbox: one of its memory limits is reached.
    pub(super) fn full() -> Refusal {
        Refusal::invalid("sandbox_full", "The sandbox holds all it can: reset it by its control API.")
    }
}
