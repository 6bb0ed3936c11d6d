//! Routes for a member's own password, authenticator app, recovery codes and sessions.

use http::StatusCode;
use shop::private::Private;
use shop::staff::{WhichSessions, member, sign_in_methods};
use shopnode_api_types::staff::{PasswordInput, RecoveryCodesView, StaffView};
use shopnode_app::staff::account::{
    active_sessions, change_password, change_totp, current_member, next_totp, renew_recovery_codes,
    revoke_sessions,
};
use shopnode_app::staff::member_not_found;
use shopnode_gateway::json;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetStaffMe, async |call, ()| {
        let (id, _) = current_member(&call)?;
        let seen = call.read(move |view| {
            let member = member(view, id)?.ok_or_else(member_not_found)?;
            Ok(StaffView::whole(id, &member, sign_in_methods(view, id, &member)?))
        });
        seen.await?.answer()
    });
    api.add(op::PutStaffPassword, async |call, body| {
        let PasswordInput { password, code } = &body.value;
        let code = code.as_ref().map_or("", |code| code.reveal().as_str());
        let done = change_password(&call, password.reveal(), code, body.fingerprint).await?;
        Ok(done.no_content())
    });
    api.add(op::GetStaffTotp, async |call, ()| json(StatusCode::OK, &next_totp(&call).await?, None));
    api.add(op::PutStaffTotp, async |call, body| {
        Ok(change_totp(&call, body.value.code.reveal(), body.fingerprint).await?.no_content())
    });
    api.add(op::RenewStaffRecoveryCodes, async |call, body| {
        let (done, codes) = renew_recovery_codes(&call, body.fingerprint).await?;
        done.answer(StatusCode::CREATED, &RecoveryCodesView { recovery_codes: Private(codes) })
    });
    api.add(op::ListStaffSessions, async |call, ()| active_sessions(&call).await?.answer());
    api.add(op::EndOtherStaffSessions, async |call, ()| {
        let (_, current) = current_member(&call)?;
        Ok(revoke_sessions(&call, WhichSessions::AllBut(current)).await?.no_content())
    });
    api.add(op::EndStaffSession, async |call, id| {
        Ok(revoke_sessions(&call, WhichSessions::One(id)).await?.no_content())
    });
}
