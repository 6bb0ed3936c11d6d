//! Routes to create, list and verify this node's backups. A request specifies a backup by name, never by path.

mod run;
#[cfg(test)]
mod tests;

use axum::response::Response;
use http::StatusCode;
use shop::job::{CreateJob, JobKind};
use shop::user::Scope;
use shop::{Code, Rejection};
use shopnode_api_types::backup::{BackupManifest, BackupView, BackupsQuery};
use shopnode_api_types::job::JobAccepted;
use shopnode_api_types::{Cursor, Page};
use shopnode_backup::{BackupError, Name, StoredBackup};
use shopnode_gateway::{Call, Empty, MaybeJson, PathId, Policy, Problem, Query, Routes, json};
use utoipa_axum::routes;

use crate::jobs::accept;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::staff(Scope::BackupsWrite).stateless())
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
    let before: Option<String> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let bad = |_| Rejection::new(Code::InvalidParameter, "cursor: the cursor is not valid for this list");
    let before: Option<Name> = before.map(|name| name.parse()).transpose().map_err(bad)?;
    let limit = query.limit.unwrap_or_default().get();
    let (keeper, node) = (call.app.backups.clone(), call.app.node);
    let listed = tokio::task::spawn_blocking(move || match keeper.open_store() {
        Err(BackupError::NotConfigured(_)) => Ok(Vec::new()),
        shelf => shelf?.list(before.as_ref(), limit + 1),
    });
    let mut found =
        listed.await.map_err(|_| Problem::new(Code::Internal, "failed to read the backups"))??;
    let more = found.len() > limit;
    found.truncate(limit);
    let next_cursor = found.last().filter(|_| more).map(|last| Cursor::at(&last.name.to_string()));
    let data = found.into_iter().map(|shelved| view(node, shelved)).collect();
    json(StatusCode::OK, &Page { data, next_cursor }, None)
}

fn view(node: u64, shelved: StoredBackup) -> BackupView {
    let manifest = shelved.manifest.map(|manifest| BackupManifest {
        cluster: manifest.cluster,
        cluster_id: manifest.cluster_id,
        index: manifest.index,
        records: manifest.records,
        digest: manifest.digest,
        created_at: manifest.created_at,
        shopnode: manifest.shopnode,
    });
    BackupView { name: shelved.name.to_string(), node, bytes: shelved.bytes, manifest }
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
    // Runs in a separate task, so that a failure is recorded even if the client disconnects.
    let checked = tokio::spawn(run::check(call.app.clone())).await;
    checked.map_err(|_| Problem::new(Code::Internal, "failed to read the backups"))??;
    begin(&call, body.fingerprint, JobKind::Backup, run::Work::Create).await
}

/// Starts a full verification of a backup: every chunk, checksum and record, and the digest of each table.
#[utoipa::path(
    post, path = "/admin/v1/backups/{name}/verify", tag = "backups", operation_id = "verify_backup",
    params(("name" = String, Path, description = "The backup's name, from the list")),
    request_body = Empty,
    responses((status = 202, description = "The job", body = JobAccepted))
)]
async fn verify(call: Call, PathId(name): PathId<Name>, body: MaybeJson<Empty>) -> Result<Response, Problem> {
    let (keeper, wanted) = (call.app.backups.clone(), name.clone());
    let found = tokio::task::spawn_blocking(move || keeper.open_store()?.find(&wanted)).await;
    found.map_err(|_| Problem::new(Code::Internal, "failed to read the backups"))??;
    begin(&call, body.fingerprint, JobKind::BackupVerification, run::Work::Verify(name)).await
}

async fn begin(
    call: &Call,
    fingerprint: [u8; 32],
    kind: JobKind,
    work: run::Work,
) -> Result<Response, Problem> {
    let place = call.app.jobs.begin_backup().await?;
    let command = CreateJob { kind, node: call.app.node, dry_run: false, total: 0 };
    accept(call, place, fingerprint, command, |job| run::run(job, work)).await
}
