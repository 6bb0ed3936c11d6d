//! Routes to look up and accept a staff invitation.

use axum::extract::Extension;
use axum::response::Response;
use http::StatusCode;
use shop::private::Private;
use shopnode_api_types::staff::{
    AcceptInput, AcceptWithPasskeyInput, InvitationInput, InvitationView, JoinedView,
};
use shopnode_app::staff::invitation::Invitation;
use shopnode_gateway::cookies::refuse_cross_site;
use shopnode_gateway::{Call, ClientAddress, Json, Policy, Problem, Routes, json, routes};

use super::sign_in::created;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(show), Policy::open().linearizable())
        .add(routes!(accept), Policy::open().linearizable())
        .add(routes!(accept_passkey), Policy::open().linearizable())
}

/// Returns a pending invitation and the secret for the authenticator app.
///
/// The request does not consume the invitation.
#[utoipa::path(
    post, path = "/admin/v1/staff/invitation", tag = "staff", operation_id = "show_invitation",
    request_body = InvitationInput,
    responses((status = 200, description = "The invitation", body = InvitationView))
)]
async fn show(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<InvitationInput>,
) -> Result<Response, Problem> {
    let found = Invitation::find(&call, address, body.value.invitation.reveal()).await?;
    let email = Private(found.email().to_owned());
    let view = InvitationView {
        email,
        role: found.member.role.clone(),
        totp: found.totp(&call)?,
        passkey: found.passkey_options(&call).await?,
    };
    json(StatusCode::OK, &view, None)
}

/// Accepts an invitation with a password and a code from the authenticator app.
///
/// The recovery codes are returned only in this response.
#[utoipa::path(
    put, path = "/admin/v1/staff/invitation", tag = "staff", operation_id = "accept_invitation",
    request_body = AcceptInput,
    responses(
        (status = 201, description = "The recovery codes and the first session", body = JoinedView),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn accept(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<AcceptInput>,
) -> Result<Response, Problem> {
    let input = &body.value;
    if !input.wants_token {
        refuse_cross_site(&call.app.http, &call.headers)?;
    }
    let found = Invitation::find(&call, address, input.invitation.reveal()).await?;
    let joined = found.accept(&call, input.password.reveal(), input.code.reveal(), body.fingerprint).await?;
    let (signed_in, codes) = joined;
    let view = JoinedView { recovery_codes: Private(codes), session: signed_in.view(input.wants_token) };
    created(&signed_in, input.wants_token, &view)
}

/// Accepts an invitation with only a passkey.
///
/// The body contains the result of `navigator.credentials.create()` for the options from
/// `POST /admin/v1/staff/invitation`. The recovery codes are returned only in this response.
#[utoipa::path(
    put, path = "/admin/v1/staff/invitation/passkey", tag = "staff", operation_id = "accept_invitation_with_passkey",
    request_body = AcceptWithPasskeyInput,
    responses(
        (status = 201, description = "The recovery codes and the first session, as a cookie", body = JoinedView),
        (status = 403, description = "The request is cross-site: it did not come from the shop's own pages", body = shopnode_api_types::Problem, content_type = "application/problem+json")
    )
)]
async fn accept_passkey(
    call: Call,
    Extension(address): Extension<ClientAddress>,
    body: Json<AcceptWithPasskeyInput>,
) -> Result<Response, Problem> {
    refuse_cross_site(&call.app.http, &call.headers)?;
    let AcceptWithPasskeyInput { invitation, credential } = body.value;
    let found = Invitation::find(&call, address, invitation.reveal()).await?;
    let (signed_in, codes) = found.accept_passkey(&call, credential, body.fingerprint).await?;
    let view = JoinedView { recovery_codes: Private(codes), session: signed_in.view(false) };
    created(&signed_in, false, &view)
}
