//! Routes to look up and accept a staff invitation.

use axum::response::Response;
use http::StatusCode;
use shop::private::Private;
use shopnode_api_types::staff::{
    AcceptInput, AcceptWithPasskeyInput, InvitationInput, InvitationView, JoinedView,
};
use shopnode_app::staff::invitation::Invitation;
use shopnode_gateway::cookies::refuse_outside_console;
use shopnode_gateway::{Call, ClientAddress, Json, Problem, json};
use shopnode_operations as op;

use super::sign_in::created;
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ShowInvitation, show);
    api.add(op::AcceptInvitation, accept);
    api.add(op::AcceptInvitationWithPasskey, async |call, body| {
        let address = ClientAddress(call.address);
        refuse_outside_console(&call.app.http, &call.headers)?;
        let AcceptWithPasskeyInput { invitation, credential } = body.value;
        let found = Invitation::find(&call, address, invitation.reveal()).await?;
        let (signed_in, codes) = found.accept_passkey(&call, credential, body.fingerprint).await?;
        let view = JoinedView { recovery_codes: Private(codes), session: signed_in.view(false) };
        created(&signed_in, false, &view)
    });
}

async fn show(call: Call, body: Json<InvitationInput>) -> Result<Response, Problem> {
    let address = ClientAddress(call.address);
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

async fn accept(call: Call, body: Json<AcceptInput>) -> Result<Response, Problem> {
    let address = ClientAddress(call.address);
    let input = &body.value;
    if !input.wants_token {
        refuse_outside_console(&call.app.http, &call.headers)?;
    }
    let found = Invitation::find(&call, address, input.invitation.reveal()).await?;
    let joined = found.accept(&call, input.password.reveal(), input.code.reveal(), body.fingerprint).await?;
    let (signed_in, codes) = joined;
    let view = JoinedView { recovery_codes: Private(codes), session: signed_in.view(input.wants_token) };
    created(&signed_in, input.wants_token, &view)
}
