//! Routes for staff passkeys, and for signing in with one.

use http::StatusCode;
use http::header::SET_COOKIE;
use shop::passkey::Outcome;
use shopnode_api_types::passkey::PasskeyAddedView;
use shopnode_app::passkeys;
use shopnode_app::staff::passkeys::{passkey_owner, registration_options, sign_in_with_passkey};
use shopnode_app::staff::require_enabled;
use shopnode_auth::passkey::People;
use shopnode_gateway::{ClientAddress, json, unexpected};
use shopnode_operations as op;

use super::sign_in::session_response;
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::RequestStaffPasskeyOptions, async |call, ()| {
        require_enabled(&call)?;
        let (options, cookie) = passkeys::request_options(&call, People::Staff)?;
        let mut response = json(StatusCode::OK, &options, None)?;
        response.headers_mut().append(SET_COOKIE, cookie);
        Ok(response)
    });
    api.add(op::SignInStaffWithPasskey, async |call, body| {
        let address = ClientAddress(call.address);
        let signed_in =
            sign_in_with_passkey(&call, address, &body.value.credential, body.fingerprint).await?;
        session_response(&signed_in, false)
    });
    api.add(op::ListStaffPasskeys, async |call, ()| {
        passkeys::list(&call, passkey_owner(&call)?.owner).await?.answer()
    });
    api.add(op::CreateStaffPasskeyOptions, async |call, ()| {
        json(StatusCode::OK, &registration_options(&call).await?, None)
    });
    api.add(op::AddStaffPasskey, async |call, body| {
        let done = passkeys::add(&call, &passkey_owner(&call)?, body.value, body.fingerprint).await?;
        match &done.outcome {
            shop::Outcome::Passkey(Outcome::Added { id }) => {
                done.created(&format!("/admin/v1/staff/me/passkeys/{id}"), &PasskeyAddedView { id: *id })
            }
            other => Err(unexpected(other)),
        }
    });
    api.add(op::RenameStaffPasskey, async |call, (id, body)| {
        let owner = passkey_owner(&call)?.owner;
        Ok(passkeys::rename(&call, owner, id, &body.value, body.fingerprint).await?.no_content())
    });
    api.add(op::RemoveStaffPasskey, async |call, id| {
        Ok(passkeys::remove(&call, passkey_owner(&call)?.owner, id).await?.no_content())
    });
}
