//! Routes for background jobs and their progress.

use axum::response::Response;
use http::{HeaderValue, StatusCode, header};
use shop::Code;
use shopnode_api_types::Page;
use shopnode_api_types::job::{JobAccepted, JobView};
use shopnode_app::jobs::{StartedJob, may_see_job};
use shopnode_gateway::Problem;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListJobs, async |call, query| {
        let (after, limit) = query.read()?;
        let principal = call.principal;
        let seen = call.read(move |view| {
            let mut found = shop::job::jobs(view, after, limit)?;
            found.items.retain(|(_, job)| may_see_job(&principal, job));
            Ok(Page::of(found, |(id, job)| JobView::of(id, job)))
        });
        seen.await?.answer()
    });
    api.add(op::GetJob, async |call, id| {
        let principal = call.principal;
        let seen = call.read(move |view| {
            let missing = || Problem::new(Code::NotFound, "job not found");
            Ok(JobView::of(
                id,
                shop::job::job(view, id)?.filter(|job| may_see_job(&principal, job)).ok_or_else(missing)?,
            ))
        });
        seen.await?.answer()
    });
}

/// Responds with 202 and the location of a new job.
pub(crate) fn job_accepted(StartedJob { done, id }: StartedJob) -> Result<Response, Problem> {
    let mut response = done.answer(StatusCode::ACCEPTED, &JobAccepted { id })?;
    if let Ok(location) = HeaderValue::from_str(&format!("/admin/v1/jobs/{id}")) {
        response.headers_mut().insert(header::LOCATION, location);
    }
    Ok(response)
}
