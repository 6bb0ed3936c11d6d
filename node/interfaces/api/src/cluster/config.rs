//! Routes for the configuration of the nodes.

use axum::response::Response;
use http::StatusCode;
use shopnode_app::config::{self, ConfigChanged};
use shopnode_gateway::{Problem, json};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetConfig, async |call, ()| config::show(&call).await?.answer());
    api.add(op::ChangeConfig, async |call, body| {
        answer(config::change(&call, &body.value, body.fingerprint).await?)
    });
    api.add(op::AdoptConfig, async |call, (node, body)| {
        let dry_run = body.value.unwrap_or_default().dry_run;
        answer(config::adopt(&call, node, dry_run, body.fingerprint).await?)
    });
}

fn answer(ConfigChanged { done, view }: ConfigChanged) -> Result<Response, Problem> {
    match done {
        Some(done) => done.answer(StatusCode::OK, &view),
        None => json(StatusCode::OK, &view, None),
    }
}
