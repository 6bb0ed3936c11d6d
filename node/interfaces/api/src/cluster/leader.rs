//! Routes that choose the leader.

use axum::response::Response;
use http::StatusCode;
use shop::audit::Operation;
use shop::cluster::{SetPreferredZones, preferred_zones};
use shopnode_api_types::cluster::{LeaderView, PreferredZonesView, TransferInput};
use shopnode_app::names::{Place, resolve_locally};
use shopnode_cluster::autopilot::better_zone;
use shopnode_cluster::peers::membership::MembershipChange;
use shopnode_gateway::{Call, MaybeJson, Problem, json};
use shopnode_operations as op;

use super::tell;
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::TransferLeader, transfer);
    api.add(op::GetPreferredZones, async |call, ()| {
        call.read(|view| Ok(PreferredZonesView { zones: preferred_zones(view)? })).await?.answer()
    });
    api.add(op::PutPreferredZones, async |call, body| {
        let zones = body.value.zones;
        let done = call.execute(SetPreferredZones { zones: zones.clone() }, body.fingerprint).await?;
        done.answer(StatusCode::OK, &PreferredZonesView { zones })
    });
}

async fn transfer(call: Call, body: MaybeJson<TransferInput>) -> Result<Response, Problem> {
    let to = body
        .value
        .unwrap_or_default()
        .to
        .map(|to| resolve_locally(&call.app, &to, Place::Field("/to")))
        .transpose()?;
    call.app.cluster.change(MembershipChange::Transfer { to }, call.deadline).await?;
    let cluster = call.app.cluster.view().await;
    tell(&call, Operation::TransferLeader, to.or(cluster.leader)).await;
    // This node may learn of the new leader a moment later than the node that transferred leadership.
    let leader = to.or(cluster.leader);
    let returns_to_zone = leader.and_then(|leader| better_zone(&cluster, leader)).cloned();
    json(StatusCode::OK, &LeaderView { leader, term: cluster.term, returns_to_zone }, None)
}
