//! Maps paths to handlers.

use axum::Router;
use axum::extract::{DefaultBodyLimit, Extension, Path, State};
use axum::http::HeaderMap;
use axum::middleware::from_fn_with_state;
use axum::response::Response;
use axum::routing::{delete, get, post};
use bytes::Bytes;

use super::pipeline::{Action, run};
use super::server::Disconnect;
use super::store::App;
use super::tax::Operation;
use super::{account, checkout_page, control_api, endpoints, reads, three_ds};

const MAX_BODY_BYTES: usize = 64 * 1024;

pub(super) fn router(app: App) -> Router {
    let tax = |operation| {
        post(
            move |State(app): State<App>,
                  Extension(disconnect): Extension<Disconnect>,
                  headers: HeaderMap,
                  body: Bytes| async move {
                run(&app, &disconnect, &headers, &body, Action::Tax(operation)).await
            },
        )
    };
    Router::new()
        .route("/v1/account", get(reads::account))
        .route("/v1/payment_intents", post(create).get(reads::intents))
        .route("/v1/payment_intents/search", get(reads::search))
        .route("/v1/payment_intents/{id}", get(reads::intent))
        .route("/v1/payment_intents/{id}/{action}", post(change))
        .route("/v1/checkout/sessions", post(create_session).get(reads::sessions))
        .route("/v1/checkout/sessions/{id}", get(reads::session))
        .route("/v1/checkout/sessions/{id}/expire", post(expire_session))
        .route("/v1/disputes", get(reads::disputes))
        .route("/v1/disputes/{id}", get(reads::dispute))
        .route("/v1/refunds", post(refund).get(reads::refunds))
        .route("/v1/refunds/{id}", get(reads::refund))
        .route(Operation::Calculate.path(), tax(Operation::Calculate))
        .route(Operation::Commit.path(), tax(Operation::Commit))
        .route(Operation::Reverse.path(), tax(Operation::Reverse))
        .route("/v1/tax/calculations/{id}/line_items", get(reads::tax_lines))
        .route("/v1/tax/transactions/{id}/line_items", get(reads::tax_lines))
        .route("/v1/webhook_endpoints", post(endpoints::create).get(endpoints::list))
        .route("/v1/webhook_endpoints/{id}", delete(endpoints::delete))
        .route_layer(from_fn_with_state(app.clone(), account::guard))
        .route("/sandbox/tax", get(control_api::tax))
        .route("/sandbox/3ds/{id}", get(three_ds::page).post(three_ds::decide))
        .route("/sandbox/checkout/{id}", get(checkout_page::show).post(checkout_page::submit))
        .route("/sandbox/control", post(control_api::control).get(control_api::settings))
        .route("/sandbox/ledger", get(control_api::ledger))
        .layer(DefaultBodyLimit::max(MAX_BODY_BYTES))
        .with_state(app)
}

async fn create(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    run(&app, &disconnect, &headers, &body, Action::Create).await
}

async fn create_session(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    run(&app, &disconnect, &headers, &body, Action::CreateSession).await
}

async fn expire_session(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    Path(id): Path<String>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    run(&app, &disconnect, &headers, &body, Action::ExpireSession(id)).await
}

async fn refund(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    run(&app, &disconnect, &headers, &body, Action::Refund).await
}

async fn change(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    Path((id, action)): Path<(String, String)>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let action = match action.as_str() {
        "confirm" => Action::Confirm(id),
        "capture" => Action::Capture(id),
        "cancel" => Action::Cancel(id),
        other => return super::pipeline::refused(super::refusal::Refusal::missing("action", other)),
    };
    run(&app, &disconnect, &headers, &body, action).await
}
