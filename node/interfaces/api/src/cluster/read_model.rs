//! Routes that check and rebuild the read model. Each node has its own.

use std::io::{self, Write};
use std::ops::ControlFlow;
use std::pin::pin;
use std::time::Duration;

use http::StatusCode;
use shopnode_api_types::read_model::{ReadModelCheckStatus, ReadModelCheckView, ReadModelRebuildView};
use shopnode_gateway::{BodyWriter, Call, Problem, json, streamed};
use shopnode_operations as op;
use shopnode_sql::check::{Check, Report};
use tokio::sync::watch;

use crate::adapter::Api;

/// The time between two lines. They also keep proxies from closing the connection.
const PROGRESS_EVERY: Duration = Duration::from_secs(1);
/// The wait for the read model ends this long before the request's deadline, so that the client gets the cause.
const MARGIN: Duration = Duration::from_millis(500);

pub fn routes(api: &mut Api) {
    api.add(op::CheckReadModel, async |call, ()| {
        let check = call.app.read_model.check(call.deadline - MARGIN).await?;
        Ok(streamed("application/x-ndjson", check.index(), move |body| run(call, check, body)))
    });
    api.add(op::RebuildReadModel, async |call, ()| {
        call.app.read_model.rebuild(&format!("{} requested it", call.principal.actor()));
        json(StatusCode::ACCEPTED, &ReadModelRebuildView { node: call.app.node }, None)
    });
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
