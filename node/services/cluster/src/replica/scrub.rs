//! Scrub: reads the whole state of this node slowly in the background, and compares it with the node's own digests.
//!
//! Nodes compare their digests all the time (`quarantine`), but a digest covers what was written. Data that the disk
//! has lost or changed since shows only when it is read, and some records are not read for months. This module
//! decides when to scrub; storage does the work.
//!
//! A node with damaged records fetches a copy, like a node that was outvoted, if a majority of the voters responds
//! without it. A node without other voters stops.

use std::path::PathBuf;
use std::time::Duration;

use shopnode_base::clock::SystemClock;
use shopnode_base::config::Storage as Settings;
use shopnode_base::quarantine::{Reason, named};
use shopnode_telemetry::Metrics;
use storage::{Fault, ScrubReport};
use tokio_util::sync::CancellationToken;

use crate::replica::Replica;
use crate::replica::compaction::{blocking, is_harmless, rest};

/// The pause after a start that followed a crash. The node catches up and serves first.
const AFTER_CRASH: Duration = Duration::from_secs(60);
/// The pause after a scrub that could not read the state to its end.
const AGAIN: Duration = Duration::from_secs(600);
/// How often a damaged node checks whether the others can do without it.
const CHECK_EVERY: Duration = Duration::from_secs(10);

/// What a scrub needs from its node.
#[derive(Debug, Clone)]
pub struct Resources {
    pub replica: Replica,
    pub clock: SystemClock,
    pub settings: Settings,
    pub metrics: Metrics,
    /// The data directory of the node.
    pub root: PathBuf,
}

/// Scrubs at intervals until `stop`. Returns earlier if this node was taken out of service.
///
/// # Errors
/// A fault of this node's state, which must end the node.
pub async fn run(resources: &Resources, stop: &CancellationToken) -> Result<Option<Reason>, Fault> {
    let mut pause = first_pause(&resources.settings, resources.replica.store.was_closed());
    while let Some(due) = pause {
        tokio::select! {
            () = stop.cancelled() => return Ok(None),
            () = tokio::time::sleep(due) => {}
        }
        pause = match scrub(resources, stop).await? {
            None => Some(AGAIN),
            Some(report) if report.is_clean() => every(&resources.settings),
            Some(report) => return damaged(resources, &report, stop).await,
        };
    }
    stop.cancelled().await;
    Ok(None)
}

/// Returns the pause before the first scrub. It is short after a crash, because crashes damage files.
fn first_pause(settings: &Settings, was_closed: bool) -> Option<Duration> {
    every(settings).map(|every| if was_closed { every } else { every.min(AFTER_CRASH) })
}

fn every(settings: &Settings) -> Option<Duration> {
    (settings.scrub_every_hours > 0).then(|| Duration::from_secs(settings.scrub_every_hours * 3_600))
}

/// Reads the whole state once. Returns `None` if the scrub did not finish.
async fn scrub(resources: &Resources, stop: &CancellationToken) -> Result<Option<ScrubReport>, Fault> {
    let store = resources.replica.store.clone();
    let stop = stop.clone();
    let began = std::time::Instant::now();
    let report = match blocking(move || store.scrub_throttled(|took| rest(took, &stop))).await {
        Err(fault) if is_harmless(&fault) => {
            tracing::info!(%fault, code = fault.code(), "the scrub did not finish");
            return Ok(None);
        }
        report => report?,
    };
    let tables = report.damaged_tables();
    resources.metrics.storage.scrubbed(resources.clock.now_ms(), tables.len());
    let records = report.records;
    let bytes = report.bytes;
    let took_ms = began.elapsed().as_millis() as u64;
    if report.is_clean() {
        tracing::info!(records, bytes, took_ms, "the state matches its digests");
    } else {
        let tables = named(&tables);
        tracing::error!(records, bytes, took_ms, tables, "records of this node are damaged");
    }
    Ok(Some(report))
}

/// Waits until the others can do without this node. If there are no other voters, the fault ends the node.
async fn damaged(
    resources: &Resources,
    report: &ScrubReport,
    stop: &CancellationToken,
) -> Result<Option<Reason>, Fault> {
    let Resources { replica, metrics, root, .. } = resources;
    let tables = report.damaged_tables();
    let mut is_told = false;
    loop {
        let status = replica.host.status();
        if !status.members.iter().any(|member| member.voter && member.id != status.node) {
            return Err(Fault::DigestMismatch {
                what: "a scrub",
                found: report.found.to_string(),
                expected: report.kept.to_string(),
            });
        }
        if let Some(reason) = crate::replica::quarantine::close_damaged(&tables, replica, root, metrics).await
        {
            return Ok(Some(reason));
        }
        if !std::mem::replace(&mut is_told, true) {
            tracing::error!(
                "a majority of the other nodes is unreachable: this node keeps serving until it can fetch \
                 a copy"
            );
        }
        tokio::select! {
            () = stop.cancelled() => return Ok(None),
            () = tokio::time::sleep(CHECK_EVERY) => {}
        }
    }
}

#[cfg(test)]
mod tests;
