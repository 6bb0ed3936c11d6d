//! Routes with which customers change the email address that they sign in with.

use http::StatusCode;
use shop::user::CODE_MILLIS;
use shopnode_api_types::user::NewEmailView;
use shopnode_app::customer::email::{change_email, send_verification_code, undo_email_change};
use shopnode_auth::CODE_DIGITS;
use shopnode_gateway::ClientAddress;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::RequestNewEmailCode, async |call, body| {
        let address = ClientAddress(call.address);
        let email = body.value.address()?;
        send_verification_code(&call, address, &email, body.fingerprint)
            .await?
            .answer(StatusCode::ACCEPTED, &NewEmailView { expires_in: CODE_MILLIS / 1_000 })
    });
    api.add(op::ChangeMyEmail, async |call, body| {
        let address = ClientAddress(call.address);
        let (email, code) = body.value.read(CODE_DIGITS)?;
        let (done, view) = change_email(&call, address, email, &code, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)
    });
    api.add(op::UndoEmailChange, async |call, body| {
        let address = ClientAddress(call.address);
        Ok(undo_email_change(&call, address, body.value.token.reveal(), body.fingerprint).await?.no_content())
    });
}
