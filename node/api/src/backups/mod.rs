//! Routes to create, list and verify this node's backups. A request specifies a backup by name, never by path.

use axum::response::Response;
use http::StatusCode;
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::backup::{BackupSpansView, BackupView, BackupsQuery};
use shopnode_api_types::job::JobAccepted;
use shopnode_app::backups::{list_backups, list_spans, start_backup, start_verification};
use shopnode_backup::Name;
use shopnode_gateway::{Call, Empty, MaybeJson, PathId, Policy, Problem, Query, Routes, json, routes};

use crate::broker::job_accepted;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::staff(Scope::BackupsWrite).stateless())
        .add(routes!(spans), Policy::staff(Scope::BackupsWrite).stateless())
        .add(routes!(create), Policy::staff(Scope::BackupsWrite))
        .add(routes!(verify), Policy::staff(Scope::BackupsWrite))
}

/// Lists the backups of the responding node, newest first.
///
/// The list is empty if backups are not configured on this node.
#[utoipa::path(
    get, path = "/admin/v1/backups", tag = "backups", operation_id = "list_backups",
    params(BackupsQuery),
    responses((status = 200, description = "Backups", body = Page<BackupView>))
)]
async fn list(call: Call, Query(query): Query<BackupsQuery>) -> Result<Response, Problem> {
    json(StatusCode::OK, &list_backups(&call, &query).await?, None)
}

/// Lists the spans of time that the archive can restore, newest first.
///
/// The list is empty if backups are not configured on this node.
#[utoipa::path(
    get, path = "/admin/v1/backups/spans", tag = "backups", operation_id = "list_backup_spans",
    responses((status = 200, description = "Spans", body = BackupSpansView))
)]
async fn spans(call: Call) -> Result<Response, Problem> {
    json(StatusCode::OK, &list_spans(&call).await?, None)
}

/// Starts a backup of the shop's current state to the destination configured on this node.
///
/// Poll the job. When it completes, its `detail` contains the backup's name.
#[utoipa::path(
    post, path = "/admin/v1/backups", tag = "backups", operation_id = "create_backup",
    request_body = Empty,
    responses((status = 202, description = "The job", body = JobAccepted))
)]
async fn create(call: Call, body: MaybeJson<Empty>) -> Result<Response, Problem> {
    job_accepted(start_backup(&call, body.fingerprint).await?)
}

/// Starts a full verification of a backup: every chunk, checksum and record, and the digest of each table.
#[utoipa::path(
    post, path = "/admin/v1/backups/{name}/verify", tag = "backups", operation_id = "verify_backup",
    params(("name" = String, Path, description = "The backup's name, from the list")),
    request_body = Empty,
    responses((status = 202, description = "The job", body = JobAccepted))
)]
async fn verify(call: Call, PathId(name): PathId<Name>, body: MaybeJson<Empty>) -> Result<Response, Problem> {
    job_accepted(start_verification(&call, name, body.fingerprint).await?)
}
