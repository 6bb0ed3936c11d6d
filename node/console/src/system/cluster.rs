//! The console's front page: what needs attention, and the nodes. It works without a majority.

use axum::response::Response;
use axum::routing::get;
use http::Uri;
use serde_json::json;
use shop::user::Scope;
use shopnode_app::findings;
use shopnode_gateway::{Call, Policy, Problem, Routes};

use super::frame::{framed, sections};
use super::{ACCOUNT, HOME};
use crate::see_other;

pub fn routes(routes: Routes) -> Routes {
    routes.page(HOME, &[], get(show), Policy::member())
}

async fn show(call: Call, uri: Uri) -> Result<Response, Problem> {
    if !call.principal.has(Scope::ClusterRead) {
        return Ok(see_other(sections(&call).first().map_or(ACCOUNT, |(path, _)| path)));
    }
    let (findings, cluster) = tokio::join!(findings::find(&call.app), call.app.cluster.view());
    framed(&call, &uri, "console/cluster.html", Ok(json!({"findings": findings?, "cluster": cluster})))
}
