//! Decides what a response with an error status proves.
//!
//! Source: <https://docs.stripe.com/error-low-level>.

use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::client::Answer;
use super::objects::{Intent, Malformed, brief, clean_code};
use crate::payment::{CallError, Observed, Source, codes};

/// A refusal names the missing permission only in its second sentence.
const MAX_MESSAGE_CHARS: usize = 500;

/// The result of a call that the provider answered.
#[derive(Debug)]
pub(super) enum CallOutcome<T> {
    /// The provider executed the call and returned this object.
    Done(T),
    /// The bank refused (402). `observed` is set if the response shows the payment.
    Declined { code: String, detail: String, observed: Option<Box<Observed>> },
}

impl<T> CallOutcome<T> {
    /// Treats a refusal by the bank like any other failure.
    pub(super) fn or_not_done(self) -> Result<T, CallError> {
        match self {
            CallOutcome::Done(object) => Ok(object),
            CallOutcome::Declined { code, detail, observed } => {
                Err(CallError::NotDone { code, detail, observed })
            }
        }
    }
}

#[derive(Debug, Deserialize)]
struct ErrorAnswer {
    error: ErrorObject,
}

#[derive(Debug, Default, Deserialize)]
struct ErrorObject {
    #[serde(rename = "type")]
    kind: Option<String>,
    code: Option<String>,
    decline_code: Option<String>,
    message: Option<String>,
    payment_intent: Option<Box<Intent>>,
}

/// Reads a response: the object, a refusal by the bank, or a failure of the matching kind.
pub(super) fn read_answer<T: DeserializeOwned>(
    answer: Answer,
    source: &Source,
) -> Result<CallOutcome<T>, CallError> {
    if (200..300).contains(&answer.status) {
        let object = serde_json::from_slice(&answer.body)
            .map_err(|error| malformed(&Malformed(format!("{} response: {error}", answer.status))))?;
        return Ok(CallOutcome::Done(object));
    }
    let error = serde_json::from_slice::<ErrorAnswer>(&answer.body).map(|it| it.error).unwrap_or_default();
    let provider_code = error.decline_code.as_deref().or(error.code.as_deref()).or(error.kind.as_deref());
    let code = provider_code.map_or_else(|| format!("http_{}", answer.status), clean_code);
    let detail = redacted(error.message.as_deref().unwrap_or("no message"));
    let mismatch = error.kind.as_deref() == Some("idempotency_error");
    let observed =
        || error.payment_intent.and_then(|intent| intent.observed(source.clone()).ok()).map(Box::new);
    Err(match answer.status {
        // The provider repeats the error of the first call for as long as it remembers the key.
        408 | 424 | 499.. if answer.replayed => {
            CallError::Unknown { code: codes::KEPT_ERROR.to_owned(), detail }
        }
        429 => CallError::RetryLater { code: codes::RATE_LIMITED.to_owned(), after: answer.retry_after },
        409 => CallError::Unknown { code: codes::IN_PROGRESS.to_owned(), detail },
        // The first request under this key was a different one, and may have been executed.
        400..=498 if mismatch => CallError::Unknown { code: codes::IDEMPOTENCY_MISMATCH.to_owned(), detail },
        402 => return Ok(CallOutcome::Declined { code, detail, observed: observed() }),
        401 | 403 => CallError::NotDone { code: codes::UNAUTHORIZED.to_owned(), detail, observed: None },
        // A proxy's time-out, and Stripe's "failed dependency": both come after the provider received the
        // request.
        408 | 424 | 499 => CallError::Unknown { code: codes::PROVIDER_ERROR.to_owned(), detail },
        400..=498 => CallError::NotDone { code, detail, observed: observed() },
        status => CallError::Unknown {
            code: codes::PROVIDER_ERROR.to_owned(),
            detail: format!("HTTP {status}: {detail}"),
        },
    })
}

/// Returns Stripe's message without keys, email addresses, and URLs other than its own: ours may have an order's token.
fn redacted(message: &str) -> String {
    let is_private = |word: &str| {
        let is_stripes = ["https://stripe.com/", "https://dashboard.stripe.com/", "https://docs.stripe.com/"]
            .iter()
            .any(|start| word.starts_with(start));
        let mut names = word.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
        let is_key = names.any(|name| ["sk_", "rk_", "whsec_"].iter().any(|start| name.starts_with(start)));
        is_key || word.contains('@') || word.contains("**") || (word.contains("://") && !is_stripes)
    };
    let words = message.split_whitespace().map(|word| if is_private(word) { "[removed]" } else { word });
    // The shop's own messages put it in double quotes.
    let text = Vec::from_iter(words).join(" ").replace('"', "'");
    text.chars().filter(|letter| !letter.is_control()).take(MAX_MESSAGE_CHARS).collect()
}

/// Returns the error for a response that confirms the call but cannot be read: the outcome is unknown.
pub(super) fn malformed(error: &Malformed) -> CallError {
    CallError::Unknown { code: codes::MALFORMED_ANSWER.to_owned(), detail: brief(&error.to_string()) }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use serde_json::Value;

    use super::{CallOutcome, read_answer};
    use crate::payment::{CallError, Source};
    use crate::stripe::client::Answer;

    /// Returns `not_done`, `unknown`, `later`, `declined` or `done`, and the code.
    fn outcome(status: u16, body: &str) -> String {
        let retry_after = Some(Duration::from_secs(3));
        let answer = Answer { status, retry_after, body: body.as_bytes().to_vec(), ..Answer::default() };
        match read_answer::<Value>(answer, &Source::Answer) {
            Ok(CallOutcome::Done(_)) => "done".to_owned(),
            Ok(CallOutcome::Declined { code, .. }) => format!("declined {code}"),
            Err(CallError::NotDone { code, .. }) => format!("not_done {code}"),
            Err(CallError::Unknown { code, .. }) => format!("unknown {code}"),
            Err(CallError::RetryLater { after, .. }) => format!("later {after:?}"),
        }
    }

    #[test]
    fn a_message_loses_keys_and_addresses() {
        let message = "Key 'rk_live_1', ada@example.com or https://shop.example/token: see https://docs.stripe.com/keys";
        assert_eq!(
            super::redacted(message),
            "Key [removed] [removed] or [removed] see https://docs.stripe.com/keys"
        );
    }

    #[test]
    fn a_status_proves_only_so_much() {
        fn check(status: u16, body: &str, expect: &str) {
            assert_eq!(outcome(status, body), expect, "{status} {body}");
        }
        check(200, "{}", "done");
        check(200, "<html>", "unknown malformed_answer");
        check(200, "", "unknown malformed_answer");
        check(302, "", "unknown provider_error");
        check(
            400,
            r#"{"error":{"type":"invalid_request_error","code":"amount_too_small"}}"#,
            "not_done amount_too_small",
        );
        check(400, r#"{"error":{"type":"idempotency_error","message":"m"}}"#, "unknown idempotency_mismatch");
        check(400, "no json", "not_done http_400");
        check(401, r#"{"error":{"message":"bad key"}}"#, "not_done unauthorized");
        check(402, r#"{"error":{"code":"card_declined","decline_code":"lost_card"}}"#, "declined lost_card");
        check(404, r#"{"error":{"code":"resource_missing"}}"#, "not_done resource_missing");
        check(408, "", "unknown provider_error");
        check(409, r#"{"error":{"code":"idempotency_key_in_use"}}"#, "unknown in_progress");
        check(424, "", "unknown provider_error");
        check(429, "", "later Some(3s)");
        check(500, "", "unknown provider_error");
        check(503, "<html>", "unknown provider_error");
    }
}
