//! The routes that list what needs an operator's attention, and test the alerts about it.

use http::StatusCode;
use shopnode_api_types::cluster::FindingsView;
use shopnode_app::alerts::send_test_alert;
use shopnode_app::findings::find;
use shopnode_gateway::json;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::SendTestAlert, async |call, ()| json(StatusCode::OK, &send_test_alert(&call).await?, None));
    api.add(op::ListFindings, async |call, ()| {
        let (data, cluster) = tokio::join!(find(&call.app), call.app.cluster.view());
        let archive = cluster.archive().map(|(_, archive)| archive.clone());
        let files_to_archive = cluster.nodes.iter().filter_map(|node| node.files_to_archive).max();
        json(
            StatusCode::OK,
            &FindingsView {
                data: data?,
                archive,
                files_to_archive,
                backup_destination: cluster.backup_destination().cloned(),
            },
            None,
        )
    });
}
