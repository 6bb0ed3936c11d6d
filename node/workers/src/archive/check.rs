//! Watches the destination and the passphrase. When either has changed, it stops the other threads, so that the holder finds
//! its place anew.

use std::time::{Duration, Instant};

use shop::Timestamp;
use shop::job::{self, JobKind, JobStatus};
use shopnode_backup::archive::{Checker, FailedTest};
use shopnode_backup::{BackupError, RetryPolicy};
use tracing::warn;

use super::status::Part;
use super::{EVERY, Holder};
use crate::payments::restored::cluster_created_at;

/// The finding about a failed check should end soon after a brief outage. In a long one, the delay doubles up to the
/// usual interval, because a bucket bills each request.
const RETRY_AFTER: Duration = Duration::from_secs(5);
/// Another cluster of this shop counts as running for this long after its last change.
const RUNNING_MILLIS: u64 = 60 * 60 * 1_000;
/// The newest jobs, among which a test restore is looked for.
const MAX_JOBS: usize = 10;

/// `passphrase` is the fingerprint of the one with which the newest backup was tried.
pub(super) fn run(holder: &Holder, timeline: &str, passphrase: Option<&str>) {
    let service = &holder.node.service;
    let mut writer = None;
    let mut checker = Checker::default();
    let mut due = Instant::now();
    let mut adopted_until = Timestamp::from_millis(holder.position().map_or(0, |position| position.now_ms));
    let mut retry_after = RETRY_AFTER;
    let cause = loop {
        adopted_until = adopt_tests(holder, adopted_until);
        if service.passphrase_fingerprint().as_deref() != passphrase {
            break "the passphrase has changed".to_owned();
        }
        if Instant::now() >= due && !storage::planted!("archive-not-checked") {
            due = Instant::now() + holder.check_interval();
            match holder.step(&mut writer, timeline, RetryPolicy::Request, |writer| {
                checker.check(writer, &|| holder.goes_on())
            }) {
                Err(error @ BackupError::Piece(_)) => break error.to_string(),
                checked => match holder.note(Part::Check, checked) {
                    Some(()) => {
                        retry_after = RETRY_AFTER;
                        report(holder, &checker);
                    }
                    None => {
                        due = Instant::now() + retry_after;
                        retry_after = (retry_after * 2).min(holder.check_interval());
                    }
                },
            }
        }
        if holder.progress.clear_repaired_loss(service.settings.continuous) {
            tracing::info!("the archive is repaired");
        }
        if !holder.pause(EVERY) {
            return;
        }
    };
    warn!(cause, "repairing the archive");
    holder.progress.lose(cause);
    holder.stop.cancel();
}

fn report(holder: &Holder, checker: &Checker) {
    let now = holder.context.now();
    let created_at = holder.context.read_blocking(|view| cluster_created_at(view));
    let since = created_at.ok().flatten().max(Some(now.minus_millis(RUNNING_MILLIS)));
    let shop = checker.others.iter().find(|(_, other)| !other.is_same_shop);
    let cluster = checker.others.iter().find(|(_, other)| other.is_same_shop && other.changed_at() > since);
    let [shop, cluster] = [shop, cluster].map(|other| other.map(|(name, _)| name.clone()));
    holder.progress.checked(now, shop, cluster, checker.abandoned.clone());
}

/// Takes the results of the test restores that an admin has started on any node. Those that ended after `since`, in the
/// log's time, are new. Returns the next `since`.
fn adopt_tests(holder: &Holder, since: Timestamp) -> Timestamp {
    let Ok(jobs) = holder.context.read_blocking(|view| job::jobs(view, None, MAX_JOBS)) else { return since };
    let mut newest = since;
    for (_, job) in jobs.items.into_iter().filter(|(_, job)| job.kind == JobKind::TestRestore) {
        let Some(at) = job.finished_at else { continue };
        newest = newest.max(at);
        if job.status != JobStatus::Completed {
            let ended_at = if at > since { holder.progress.after_known_tests(at) } else { at };
            holder.progress.fail_test(FailedTest { ended_at, cause: job.detail.unwrap_or_default().into() });
        } else if at > since {
            // An earlier success counts only if the survey found its proof: the destination may be another by now.
            holder.progress.proven(job.created_at);
        }
    }
    newest
}
