//! Counts the work that is waiting, for metrics and findings.

use shopnode_gateway::{App, Problem};
use shopnode_telemetry::metrics::Backlog;
use shopnode_workers::backlog::Part;

/// Counts the backlogs in this node's state, from `first` on.
pub async fn count_backlog(app: &App, first: Part) -> Result<Backlog, Problem> {
    let now = app.clock.now();
    let mut backlog = Backlog::default();
    let mut part = Some(first);
    while let Some(next) = part {
        let step = app.read_local(move |view| {
            let part = shopnode_workers::backlog::step(&mut backlog, view, now, next)?;
            Ok((part, backlog))
        });
        (part, backlog) = step.await?.value;
    }
    Ok(backlog)
}
