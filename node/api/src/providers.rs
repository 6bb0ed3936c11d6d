//! Routes for the Stripe account, the mail server, and the settings of emails.

use axum::response::Response;
use http::StatusCode;
use serde_json::Value;
use shop::email::EmailSettings;
use shop::user::Scope;
use shopnode_api_types::email_settings::{
    EmailPreview, EmailSettingsView, SampleEmail, TestEmailInput, TestEmailResult,
};
use shopnode_api_types::providers::{MailServerInput, MailServerView, StripeCheck, StripeInput, StripeView};
use shopnode_app::providers::{SECRETS, email, mail_server, stripe};
use shopnode_gateway::{Call, Empty, Json, MaybeJson, Policy, Problem, Routes, Tagged, json, routes};

pub fn routes(routes: Routes) -> Routes {
    let settings = Policy::only(Scope::SettingsWrite);
    routes
        .add(routes!(get_stripe), settings)
        .add(routes!(patch_stripe), SECRETS.conditional())
        .add(routes!(delete_stripe), SECRETS.conditional())
        .add(routes!(check_stripe), settings.changes_nothing())
        .add(routes!(get_smtp), settings)
        .add(routes!(put_smtp), SECRETS.conditional())
        .add(routes!(delete_smtp), SECRETS.conditional())
        .add(routes!(get_email), settings)
        .add(routes!(patch_email), settings.conditional())
        .add(routes!(preview), settings.changes_nothing())
        .add(routes!(send_test), settings)
}

/// Returns the Stripe account, without its secrets.
#[utoipa::path(
    get, path = "/admin/v1/providers/stripe", tag = "settings", operation_id = "get_stripe",
    responses((status = 200, description = "The account", body = StripeView), (status = 304, description = "Not modified"))
)]
async fn get_stripe(call: Call) -> Result<Response, Problem> {
    let seen = stripe::find_stripe(&call).await?;
    seen.answer_revision(seen.value.revision, &call)
}

/// Connects a Stripe account, or replaces its keys.
///
/// Requires the scope `*` and active version 9. A key of another account is rejected with `payment_in_progress` while a
/// payment or refund is unfinished.
#[utoipa::path(
    patch, path = "/admin/v1/providers/stripe", tag = "settings", operation_id = "connect_stripe",
    request_body = StripeInput,
    responses((status = 200, description = "The account, which every node uses from now on", body = StripeView))
)]
async fn patch_stripe(call: Call, body: Json<StripeInput>) -> Result<Response, Problem> {
    let (done, view) = stripe::connect_stripe(&call, body.value, body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}

/// Disconnects the Stripe account.
///
/// Requires the scope `*`. Rejected with `payment_in_progress` while a payment or refund is unfinished.
#[utoipa::path(
    delete, path = "/admin/v1/providers/stripe", tag = "settings", operation_id = "disconnect_stripe",
    responses((status = 204, description = "The keys are deleted"))
)]
async fn delete_stripe(call: Call) -> Result<Response, Problem> {
    Ok(stripe::disconnect_stripe(&call).await?.no_content())
}

/// Asks Stripe whether it accepts the key that payments use.
#[utoipa::path(
    post, path = "/admin/v1/providers/stripe/check", tag = "settings", operation_id = "check_stripe",
    request_body = Option<Empty>,
    responses(
        (status = 200, description = "Stripe accepts the key", body = StripeCheck),
        (status = 409, description = "`conflict`: no account is connected, or Stripe rejects the key")
    )
)]
async fn check_stripe(call: Call, _: MaybeJson<Empty>) -> Result<Response, Problem> {
    json(StatusCode::OK, &stripe::check_stripe(&call).await?, None)
}

/// Returns the mail server, without its password.
#[utoipa::path(
    get, path = "/admin/v1/providers/smtp", tag = "settings", operation_id = "get_mail_server",
    responses((status = 200, description = "The mail server", body = MailServerView), (status = 304, description = "Not modified"))
)]
async fn get_smtp(call: Call) -> Result<Response, Problem> {
    let seen = mail_server::find_mail_server(&call).await?;
    seen.answer_revision(seen.value.revision, &call)
}

/// Sets the mail server.
///
/// Requires the scope `*` and active version 9.
#[utoipa::path(
    put, path = "/admin/v1/providers/smtp", tag = "settings", operation_id = "put_mail_server",
    request_body = MailServerInput,
    responses((status = 200, description = "The mail server, which every node uses from now on", body = MailServerView))
)]
async fn put_smtp(call: Call, body: Json<MailServerInput>) -> Result<Response, Problem> {
    let (done, view) = mail_server::set_mail_server(&call, Some(body.value), body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}

/// Removes the mail server.
///
/// Requires the scope `*`. Without a mail server, the shop sends no email and customers cannot sign in.
#[utoipa::path(
    delete, path = "/admin/v1/providers/smtp", tag = "settings", operation_id = "delete_mail_server",
    responses((status = 204, description = "The mail server and its password are deleted"))
)]
async fn delete_smtp(call: Call) -> Result<Response, Problem> {
    Ok(mail_server::set_mail_server(&call, None, call.no_body()).await?.0.no_content())
}

/// Returns the sender and your own texts of emails.
#[utoipa::path(
    get, path = "/admin/v1/email", tag = "settings", operation_id = "get_email_settings",
    responses((status = 200, description = "The settings", body = EmailSettingsView), (status = 304, description = "Not modified"))
)]
async fn get_email(call: Call) -> Result<Response, Problem> {
    let seen = email::find_email_settings(&call).await?;
    seen.answer_revision(seen.value.revision, &call)
}

/// Updates the sender and the texts of emails with a JSON merge patch (RFC 7396).
///
/// Requires active version 9.
#[utoipa::path(
    patch, path = "/admin/v1/email", tag = "settings", operation_id = "patch_email_settings",
    request_body(content = EmailSettings, content_type = "application/merge-patch+json", description = "The fields to update"),
    responses((status = 200, description = "The updated settings", body = EmailSettingsView))
)]
async fn patch_email(call: Call, body: Json<Value>) -> Result<Response, Problem> {
    let (done, view) = email::update_email_settings(&call, body.value, body.fingerprint).await?;
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}

/// Renders an email about an invented order.
#[utoipa::path(
    post, path = "/admin/v1/email/preview", tag = "settings", operation_id = "preview_email",
    request_body = SampleEmail,
    responses((status = 200, description = "The email", body = EmailPreview))
)]
async fn preview(call: Call, body: Json<SampleEmail>) -> Result<Response, Problem> {
    json(StatusCode::OK, &email::preview_email(&call, body.value, call.app.public_base.clone()).await?, None)
}

/// Sends an email about an invented order, and waits for the mail server.
#[utoipa::path(
    post, path = "/admin/v1/email/test", tag = "settings", operation_id = "send_test_email",
    request_body = TestEmailInput,
    responses((status = 200, description = "Whether the mail server accepted the email, or why not", body = TestEmailResult))
)]
async fn send_test(call: Call, body: Json<TestEmailInput>) -> Result<Response, Problem> {
    json(StatusCode::OK, &email::send_test_email(&call, body.value).await?, None)
}
