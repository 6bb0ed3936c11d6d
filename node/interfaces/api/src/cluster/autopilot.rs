//! Routes for the settings of the autopilot.

use http::StatusCode;
use shop::cluster::{self, Outcome, SetAutopilot};
use shopnode_gateway::unexpected;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetAutopilot, async |call, ()| {
        call.read(|view| Ok(cluster::autopilot(view)?)).await?.answer()
    });
    api.add(op::PutAutopilot, async |call, body| {
        let done = call.execute(SetAutopilot { autopilot: body.value }, body.fingerprint).await?;
        match &done.outcome {
            shop::Outcome::Cluster(Outcome::Autopilot(autopilot)) => done.answer(StatusCode::OK, autopilot),
            other => Err(unexpected(other)),
        }
    });
}
