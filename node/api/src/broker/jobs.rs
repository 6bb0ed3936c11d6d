//! Routes for background jobs and their progress.

use axum::response::Response;
use shop::Code;
use shop::ids::JobId;
use shop::job::{Job, JobKind};
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::job::{JobView, JobsQuery};
use shopnode_auth::Principal;
use shopnode_gateway::{Call, PathId, Policy, Problem, Query, Routes};
use utoipa_axum::routes;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::only(Scope::CatalogRead))
        .add(routes!(get), Policy::only(Scope::CatalogRead))
}

/// Returns whether the caller may see a job. Backup jobs reveal directories, buckets and their errors.
pub fn may_see_job(principal: &Principal, job: &Job) -> bool {
    !matches!(job.kind, JobKind::Backup | JobKind::BackupVerification)
        || principal.has(Scope::BackupsWrite)
        || principal.has(Scope::ClusterRead)
}

/// Lists jobs, newest first.
///
/// Backups are listed only with the scope `backups:write` or `cluster:read`, so a page may have fewer jobs than `limit`.
#[utoipa::path(
    get, path = "/admin/v1/jobs", tag = "jobs", operation_id = "list_jobs",
    params(JobsQuery),
    responses((status = 200, description = "Jobs", body = Page<JobView>))
)]
async fn list(call: Call, Query(query): Query<JobsQuery>) -> Result<Response, Problem> {
    let (after, limit) = query.read()?;
    let principal = call.principal;
    let seen = call.read(move |view| {
        let mut found = shop::job::jobs(view, after, limit)?;
        found.items.retain(|(_, job)| may_see_job(&principal, job));
        Ok(Page::of(found, |(id, job)| JobView::of(id, job)))
    });
    seen.await?.answer()
}

/// Returns a job with its progress.
#[utoipa::path(
    get, path = "/admin/v1/jobs/{id}", tag = "jobs", operation_id = "get_job",
    params(("id" = JobId, Path)),
    responses((status = 200, description = "The job", body = JobView))
)]
async fn get(call: Call, PathId(id): PathId<JobId>) -> Result<Response, Problem> {
    let principal = call.principal;
    let seen = call.read(move |view| {
        let missing = || Problem::new(Code::NotFound, "job not found");
        Ok(JobView::of(
            id,
            shop::job::job(view, id)?.filter(|job| may_see_job(&principal, job)).ok_or_else(missing)?,
        ))
    });
    seen.await?.answer()
}
