//! Routes that check and rebuild the read model. Each node has its own.

use std::io::{self, Write};
use std::ops::ControlFlow;
use std::pin::pin;
use std::time::Duration;

use axum::response::Response;
use http::StatusCode;
use shop::user::Scope;
use shopnode_api_types::read_model::{ReadModelCheckStatus, ReadModelCheckView, ReadModelRebuildView};
use shopnode_gateway::{BodyWriter, Call, Policy, Problem, Routes, json, routes, streamed};
use shopnode_sql::check::{Check, Report};
use tokio::sync::watch;

/// The time between two lines. They also keep proxies from closing the connection.
const PROGRESS_EVERY: Duration = Duration::from_secs(1);
/// The wait for the read model ends this long before the request's deadline, so that the client gets the cause.
const MARGIN: Duration = Duration::from_millis(500);

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(check), Policy::only(Scope::ClusterRead).stateless())
        .add(routes!(rebuild), Policy::only(Scope::ClusterWrite).stateless())
}

/// Compares every row of this node's read model with the state.
///
/// A check of a large shop takes minutes. The response has one JSON object per line: the progress every second, and
/// then the result or the error. Closing the connection cancels the check. During a rebuild, the response is 503
/// `read_model_unavailable`.
#[utoipa::path(
    post, path = "/admin/v1/sql/check", tag = "cluster", operation_id = "check_read_model",
    responses((
        status = 200, description = "One object per line. The last has the status `completed` or `failed`",
        body = ReadModelCheckView, content_type = "application/x-ndjson"
    ))
)]
async fn check(call: Call) -> Result<Response, Problem> {
    let check = call.app.read_model.check(call.deadline - MARGIN).await?;
    Ok(streamed("application/x-ndjson", check.index(), move |body| run(call, check, body)))
}

async fn run(call: Call, check: Check, mut body: BodyWriter) -> io::Result<()> {
    let (progress, latest) = watch::channel(Report::default());
    // When the client has gone, this function returns and drops `latest`, which cancels the check.
    let mut running = pin!(check.run(move |report| match progress.send(report.clone()) {
        Ok(()) => ControlFlow::Continue(()),
        Err(_) => ControlFlow::Break(()),
    }));
    let line = |status, report: Report| {
        let Report { records, total, changed, differences, examples } = report;
        let node = call.app.node;
        ReadModelCheckView { node, status, records, total, changed, differences, examples, error: None }
    };
    let last = loop {
        let ended = tokio::time::timeout(PROGRESS_EVERY, &mut running).await;
        let so_far = latest.borrow().clone();
        match ended {
            Err(_) => body = send(body, line(ReadModelCheckStatus::Running, so_far)).await?,
            Ok(Ok(report)) => break line(ReadModelCheckStatus::Completed, report),
            Ok(Err(error)) => {
                let problem = Problem::from(error).body(&call.app.public_base, &call.request.to_string());
                break ReadModelCheckView {
                    error: Some(problem),
                    ..line(ReadModelCheckStatus::Failed, so_far)
                };
            }
        }
    };
    if last.differences > 0 {
        tracing::warn!(
            differences = last.differences,
            "the read model differs from the state: run `shopctl sql rebuild`"
        );
    }
    send(body, last).await.map(drop)
}

async fn send(mut body: BodyWriter, line: ReadModelCheckView) -> io::Result<BodyWriter> {
    let write = move || {
        serde_json::to_writer(&mut body, &line)?;
        body.write_all(b"\n")?;
        body.flush().map(|()| body)
    };
    tokio::task::spawn_blocking(write).await?
}

/// Discards this node's read model and builds it again from the state.
///
/// The node keeps selling meanwhile. `GET /admin/v1/cluster` shows the progress.
#[utoipa::path(
    post, path = "/admin/v1/sql/rebuild", tag = "cluster", operation_id = "rebuild_read_model",
    responses((status = 202, description = "The rebuild starts", body = ReadModelRebuildView))
)]
async fn rebuild(call: Call) -> Result<Response, Problem> {
    call.app.read_model.rebuild(&format!("{} requested it", call.principal.actor()));
    json(StatusCode::ACCEPTED, &ReadModelRebuildView { node: call.app.node }, None)
}
