//! Refuses calls because of the account, its key, or the rate limit of one endpoint.
//!
//! Sources: <https://docs.stripe.com/keys> and <https://docs.stripe.com/rate-limits>.

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::Next;
use axum::response::Response;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::form::Form;
use super::pipeline::{over_limit, refused};
use super::refusal::Refusal;
use super::store::App;

/// The member `account` of a control request.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Account {
    managed_payments: ManagedPayments,
    expired_key: bool,
    /// The beginnings of the calls that a restricted key may not make, such as `POST /v1/refunds`.
    denied: Vec<String>,
    /// The message with which every new Checkout Session is refused.
    session_refusal: Option<String>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum ManagedPayments {
    #[default]
    Off,
    /// A session has it unless the request switches it off.
    On,
    /// The account does not know the parameter.
    Unknown,
}

impl Account {
    pub(super) fn check_session(&self, form: &mut Form) -> Result<(), Refusal> {
        let is_managed = self.managed_payments != ManagedPayments::Unknown
            && form
                .take_bool("managed_payments[enabled]")?
                .unwrap_or(self.managed_payments == ManagedPayments::On);
        let managed = is_managed.then_some("Invalid line_items[0]: the product tax code is missing.");
        match self.session_refusal.as_deref().or(managed) {
            Some(message) => Err(Refusal::without_code(StatusCode::BAD_REQUEST, message)),
            None => Ok(()),
        }
    }
}

pub(super) async fn guard(State(app): State<App>, request: Request, next: Next) -> Response {
    let refusal = refusal(&app, request.method().as_str(), request.uri().path());
    match refusal {
        Some(response) => response,
        None => next.run(request).await,
    }
}

fn refusal(app: &App, method: &str, path: &str) -> Option<Response> {
    // Only ids have digits.
    let parts = path.strip_prefix("/v1/")?.split('/');
    let parts = parts.map(|part| if part.bytes().any(|byte| byte.is_ascii_digit()) { "ID" } else { part });
    let endpoint = format!("{method} /v1/{}", Vec::from_iter(parts).join("/"));
    let mut store = app.store();
    if store.settings.account.expired_key {
        let message = "Expired API Key provided: sk_test_****1234";
        return Some(refused(Refusal::new(
            StatusCode::UNAUTHORIZED,
            "api_error",
            "api_key_expired",
            message,
        )));
    }
    if store.settings.account.denied.iter().any(|denied| endpoint.starts_with(denied.as_str())) {
        let message = format!(
            "The provided key 'rk_test_****1234' does not have the required permissions for this endpoint on account \
             'acct_sandbox'. Having the '{endpoint}' permission would allow this request to continue."
        );
        return Some(refused(Refusal::without_code(StatusCode::FORBIDDEN, &message)));
    }
    let limit = store.settings.endpoint_calls_per_second;
    let is_admitted =
        limit == 0 || store.endpoint_traffic.entry(endpoint).or_default().admit(limit, Instant::now());
    (!is_admitted).then(|| over_limit("endpoint-rate"))
}
