//! Routes for an upgrade of the cluster: its progress, holding it, and finalizing it.

use http::StatusCode;
use shopnode_app::upgrade::{finalize_upgrade, hold_upgrade, upgrade_status};
use shopnode_gateway::json;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetUpgrade, async |call, ()| json(StatusCode::OK, &upgrade_status(&call).await?, None));
    api.add(op::FinalizeUpgrade, async |call, body| {
        let without_backup = body.value.is_some_and(|input| input.without_backup);
        json(StatusCode::OK, &finalize_upgrade(&call, without_backup).await?, None)
    });
    api.add(op::PutUpgradeHold, async |call, body| {
        json(StatusCode::OK, &hold_upgrade(&call, body.value.is_held, body.fingerprint).await?, None)
    });
}
