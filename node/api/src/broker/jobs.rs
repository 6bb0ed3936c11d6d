//! Routes for background jobs and their progress.

use axum::response::Response;
use http::{HeaderValue, StatusCode, header};
use shop::Code;
use shop::ids::JobId;
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::job::{JobAccepted, JobView, JobsQuery};
use shopnode_app::jobs::{StartedJob, may_see_job};
use shopnode_gateway::{Call, PathId, Policy, Problem, Query, Routes, routes};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::only(Scope::CatalogRead))
        .add(routes!(get), Policy::only(Scope::CatalogRead))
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

/// Responds with 202 and the location of a new job.
pub(crate) fn job_accepted(StartedJob { done, id }: StartedJob) -> Result<Response, Problem> {
    let mut response = done.answer(StatusCode::ACCEPTED, &JobAccepted { id })?;
    if let Ok(location) = HeaderValue::from_str(&format!("/admin/v1/jobs/{id}")) {
        response.headers_mut().insert(header::LOCATION, location);
    }
    Ok(response)
}
