//! Counts the work that is waiting, for metrics and findings.

use shop::Timestamp;
use shopnode_gateway::{App, Problem};
use shopnode_telemetry::metrics::Backlog;
use storage::{Fault, View};

/// Counts the backlogs in this node's state, with a function of [`shopnode_workers::backlog`].
pub async fn count_backlog(
    app: &App,
    count: fn(&View<'_>, Timestamp) -> Result<Backlog, Fault>,
) -> Result<Backlog, Problem> {
    let now = app.clock.now();
    Ok(app.read_local(move |view| Ok(count(view, now)?)).await?.value)
}
