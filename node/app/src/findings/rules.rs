//! The health rules. Each is a function of plain values, so tests can check both sides of its threshold.

pub mod backups;
mod clock;
mod floating;
mod payments;
mod replication;

use shop::cluster::{Room, Standing};
use shop::settings::Settings;
use shop::{Detail, Timestamp};
use shopnode_api_types::cluster::{
    ClocksView, ClusterView, FindingView, NodeRole, NodeState, NodeView, ReadModelCondition, ReadModelState,
};
use shopnode_cluster::clock_skew::MAX_OFFSET_MS;
use shopnode_telemetry::metrics::Backlog;

use self::backups::Backups;
use crate::upgrade::Plan;

const MINUTE_MS: u64 = 60_000;
const DAY_MS: u64 = 24 * 60 * MINUTE_MS;
/// A certificate that expires sooner than this is reported. Nodes renew theirs 15 days before expiry.
const CERTIFICATE_LEFT_MS: u64 = 7 * DAY_MS;
/// A short-lived certificate is reported only in the last of this many parts of its lifetime, as in the alert
/// `CertificateOld`. Renewal is due with a third left, or earlier.
const CERTIFICATE_PARTS: u64 = 4;
/// A message that is overdue by more than this counts as stuck.
const DUE_MS: u64 = 10 * MINUTE_MS;
/// More failures than this in a day suggest a problem other than a few invalid addresses.
pub const MAX_FAILED: usize = 10;
/// If this many of the newest messages have failed, that is a fault even below [`MAX_FAILED`] failures a day.
pub const NEWEST: usize = 3;
/// As in the alert `PaymentsWait`.
const MAX_PAYMENTS_DUE: u64 = 100;
const MAX_GROUP_LAG: u64 = 10_000;
/// As in the alert `ReadModelBehind`. A rush of orders keeps a read model up to a minute behind, and a rebuild longer.
const MAX_READ_MODEL_LAG_MS: u64 = 5 * MINUTE_MS;

/// Pending and failed work, read from the state.
#[derive(Debug, Default)]
pub struct Work {
    pub backlog: Backlog,
    pub mails: Messages,
    pub lacks_mail_server: bool,
    pub texts: Messages,
    pub backups: Backups,
    pub settings: Settings,
    /// The lifetime of this node's HTTPS certificate. Nodes serve the same site, so it stands for theirs.
    pub https_lifetime_ms: Option<u64>,
}

/// Messages of one kind.
#[derive(Debug, Default)]
pub struct Messages {
    /// When the first message in the queue was or is due.
    pub due: Option<Timestamp>,
    /// When the newest failed messages failed: at most one more than [`MAX_FAILED`].
    pub failed: Vec<Timestamp>,
    /// How many of the [`NEWEST`] messages have failed.
    pub newest_failed: usize,
    /// When the messages were created that wait for another try.
    pub retried: Vec<Timestamp>,
    /// When the newest of the sent messages was created.
    pub newest_sent: Option<Timestamp>,
}

/// Applies all rules.
pub fn apply(cluster: &ClusterView, clocks: &ClocksView, work: &Work, now: Timestamp) -> Vec<FindingView> {
    // A removed node may still be on its way out of the Raft group.
    let nodes = || cluster.nodes.iter().filter(|node| node.standing != Standing::Removed);
    let mut findings = Vec::new();
    findings.extend(replication::quorum_lost(cluster));
    findings.extend(nodes().filter_map(unreachable));
    findings.extend(nodes().filter_map(not_ready));
    findings.extend(voter_missing(cluster));
    findings.extend(replication::apply(cluster));
    findings.extend(floating::apply(&cluster.floating));
    findings.extend(nodes().filter_map(|node| digest_differs(node, cluster)));
    findings.extend(clocks_apart(clocks));
    findings.extend(clock::apply(clocks));
    findings.extend(nodes().filter_map(disk_low));
    findings.extend(nodes().flat_map(|node| certificates_end(node, work.https_lifetime_ms, now)));
    findings.extend(nodes().filter_map(|node| read_model(node, now)));
    findings.extend(nodes().filter_map(|node| mirror_failing(node, now)));
    findings.extend(backups::apply(cluster, &work.backups, now));
    findings.extend(work_waits(&work.backlog));
    findings.extend(
        work.backlog.payment_warnings.iter().map(|(number, warning)| payments::at_risk(*number, warning)),
    );
    findings.extend(payments::pay_later_open(&work.settings));
    findings.extend(mails(work, now));
    findings.extend(messages(&work.texts, ["sms_waits", "sms_failed"], "sms", now));
    findings.extend(upgrade(cluster));
    findings
}

pub fn finding(
    code: &str,
    node: Option<u64>,
    cause: impl Into<Detail>,
    command: impl Into<String>,
) -> FindingView {
    FindingView {
        code: code.to_owned(),
        node,
        subject: None,
        cause: cause.into(),
        since: None,
        command: command.into(),
    }
}

/// Returns the command that shows what a node's log has about `word`.
pub fn in_log(word: &str) -> String {
    format!("journalctl -u shopnode -n 20 -g {word}")
}

fn unreachable(node: &NodeView) -> Option<FindingView> {
    let is_silent = matches!(node.state, NodeState::Down | NodeState::Suspect);
    let kind = if node.role == NodeRole::Voter { "voter" } else { "node" };
    let cause = format!("{kind} {} is not responding", node.id);
    is_silent.then(|| finding("node_unreachable", Some(node.id), cause, "systemctl start shopnode"))
}

fn not_ready(node: &NodeView) -> Option<FindingView> {
    let command = match node.standing {
        Standing::Draining => format!("shopctl node undrain {}", node.id),
        _ => "journalctl -u shopnode -n 20".to_owned(),
    };
    let cause = node.unready.join("; ");
    (!node.unready.is_empty()).then(|| finding("node_not_ready", Some(node.id), cause, command))
}

/// Two voters need each other, so they are worse than one. Three tolerate the loss of one.
fn voter_missing(cluster: &ClusterView) -> Option<FindingView> {
    let voters = cluster.nodes.iter().filter(|node| node.role == NodeRole::Voter).count();
    let cause = "the cluster has only 2 voters: if either fails, the shop cannot accept orders".to_owned();
    (voters == 2).then(|| finding("voter_missing", None, cause, "shopctl token create"))
}

/// Finds a node that at least as many nodes contradict as agree with it.
fn digest_differs(node: &NodeView, cluster: &ClusterView) -> Option<FindingView> {
    let own = node.digest.as_ref()?;
    let digests = cluster.nodes.iter().filter_map(|node| node.digest.as_ref());
    let (same, other): (Vec<_>, Vec<_>) =
        digests.filter(|digest| digest.index == own.index).partition(|digest| digest.value == own.value);
    let cause = format!(
        "the data of node {} differs from that of {} nodes at index {}",
        node.id,
        other.len(),
        own.index
    );
    let command = "systemctl stop shopnode && runuser -u shopnode -- shopnode rejoin --data /var/lib/shopnode && \
                   systemctl start shopnode";
    (other.len() >= same.len()).then(|| finding("digests_differ", Some(node.id), cause, command))
}

/// Compares each clock with the median. With only two clocks, either may be wrong.
fn clocks_apart(clocks: &ClocksView) -> Vec<FindingView> {
    let mut ahead: Vec<i64> = clocks.clocks.iter().filter_map(|clock| clock.ahead_ms).collect();
    ahead.sort_unstable();
    let Some(middle) = ahead.get(ahead.len() / 2) else { return Vec::new() };
    let apart = clocks.clocks.iter().filter_map(|clock| {
        let apart_ms = clock.ahead_ms?.abs_diff(*middle);
        let cause =
            format!("the clock of node {} differs from the others by {} s", clock.node, apart_ms / 1_000);
        let command = "timedatectl set-ntp true && systemctl restart shopnode";
        (apart_ms > MAX_OFFSET_MS).then(|| finding("clocks_apart", Some(clock.node), cause, command))
    });
    apart.collect()
}

fn disk_low(node: &NodeView) -> Option<FindingView> {
    let disk = node.disk.filter(|disk| disk.room != Room::Enough)?;
    let refuses = if disk.refuses { ", and the shop is rejecting orders" } else { "" };
    let cause =
        format!("only {} MiB of disk space is free on node {}{refuses}", disk.free_bytes >> 20, node.id);
    // Compaction itself needs free space.
    let command = match disk.room {
        Room::Short => "du -xh / | sort -h | tail -n 20".to_owned(),
        _ => format!("shopctl node compact {}", node.id),
    };
    Some(finding("disk_low", Some(node.id), cause, command))
}

fn certificates_end(node: &NodeView, https_lifetime_ms: Option<u64>, now: Timestamp) -> Vec<FindingView> {
    let https_left_ms =
        https_lifetime_ms.map_or(CERTIFICATE_LEFT_MS, |ms| CERTIFICATE_LEFT_MS.min(ms / CERTIFICATE_PARTS));
    let certificates = [
        ("https", "clients", node.certificates.https, https_left_ms),
        ("cluster", "the other nodes", node.certificates.cluster, CERTIFICATE_LEFT_MS),
    ];
    let ending = certificates.into_iter().filter_map(|(subject, readers, expires, left_ms)| {
        let expires = expires.filter(|expires| expires.since(now) < left_ms)?;
        let cause = format!("the certificate of node {} for {readers} expires at {expires}", node.id);
        let found = finding("certificate_ends", Some(node.id), cause, in_log("certificate"));
        Some(FindingView { subject: Some(subject.to_owned()), ..found })
    });
    ending.collect()
}

/// A rebuild needs nobody's attention unless it takes long.
fn read_model(node: &NodeView, now: Timestamp) -> Option<FindingView> {
    let ReadModelCondition { state, lag_ms, percent_built } = node.read_model?;
    let id = node.id;
    let minutes = lag_ms / MINUTE_MS;
    let (code, cause) = match state {
        ReadModelState::Failed => ("read_model_failed", format!("node {id} cannot write its read model")),
        _ if lag_ms <= MAX_READ_MODEL_LAG_MS => return None,
        ReadModelState::Ready => {
            ("read_model_behind", format!("the read model of node {id} is {minutes} minutes behind"))
        }
        ReadModelState::Rebuilding => (
            "read_model_behind",
            format!(
                "node {id} has been rebuilding its read model for {minutes} minutes: {percent_built}% done"
            ),
        ),
    };
    let command =
        if state == ReadModelState::Failed { in_log("'read model'") } else { "shopctl top".to_owned() };
    Some(FindingView { since: Some(now.minus_millis(lag_ms)), ..finding(code, Some(id), cause, command) })
}

/// A shorter outage is usually a restart of the database.
fn mirror_failing(node: &NodeView, now: Timestamp) -> Option<FindingView> {
    let mirror = node.mirror.as_ref()?;
    let since = mirror.failing_since.filter(|since| now.since(*since) > MINUTE_MS)?;
    let cause = format!("the copy in PostgreSQL is not being updated: {}", mirror.error.as_ref()?);
    Some(FindingView {
        since: Some(since),
        ..finding("mirror_failing", Some(node.id), cause, in_log("PostgreSQL"))
    })
}

fn work_waits(backlog: &Backlog) -> Vec<FindingView> {
    let due = backlog.payments_due;
    let refunds = backlog.refunds_failed;
    let payments = (due > MAX_PAYMENTS_DUE).then(|| {
        finding(
            "payments_wait",
            None,
            format!("{due} orders are waiting for a payment provider"),
            in_log("payment"),
        )
    });
    let refunds = (refunds > 0).then(|| {
        let cause = format!("refunds have failed for {refunds} orders");
        finding("refund_failed", None, cause, "shopctl order list --refund-failed")
    });
    let to_send = (backlog.refunds_to_send > 0).then(|| {
        let cause =
            format!("orders with a refund that staff must send manually: {}", backlog.refunds_to_send);
        finding("refund_to_send", None, cause, "shopctl order list --refund-to-send")
    });
    let waiting = backlog.refunds_waiting.iter().map(|number| {
        let cause = format!("a refund of order {number} is waiting for its payment provider");
        let found = finding("refund_waits", None, cause, format!("shopctl logs --order {number}"));
        FindingView { subject: Some(number.to_string()), ..found }
    });
    let groups = backlog.group_lag.iter().filter(|(_, lag)| **lag > MAX_GROUP_LAG).map(|(group, lag)| {
        let cause = format!("the consumer group {group} is {lag} events behind");
        let found = finding("group_behind", None, cause, format!("shopctl group get {group}"));
        FindingView { subject: Some(group.to_string()), ..found }
    });
    payments.into_iter().chain(refunds).chain(to_send).chain(waiting).chain(groups).collect()
}

/// Without a mail server, the log has nothing about the emails that wait.
fn mails(work: &Work, now: Timestamp) -> Vec<FindingView> {
    let mut findings = messages(&work.mails, ["mail_waits", "mail_failed"], "notification", now);
    if work.lacks_mail_server
        && let Some(waiting) = findings.iter_mut().find(|found| found.code == "mail_waits")
    {
        let cause = "the shop has no mail server, so its emails wait, and fail after three days".to_owned();
        waiting.cause = cause.into();
        waiting.command = "shopctl email connect HOST".to_owned();
    }
    findings
}

/// Finds messages that are not sent, and many that have failed. `noun` is that of `shopctl`.
fn messages(messages: &Messages, [waits, failed]: [&str; 2], noun: &str, now: Timestamp) -> Vec<FindingView> {
    let overdue = messages.due.filter(|due| now.since(*due) > DUE_MS);
    let waiting = overdue.or_else(|| refused_since(messages, now)).map(|due| {
        let cause = "messages are overdue and have not been sent".to_owned();
        FindingView { since: Some(due), ..finding(waits, None, cause, in_log(noun)) }
    });
    let of_today = || messages.failed.iter().filter(|at| now.since(**at) < DAY_MS);
    let cause = if of_today().count() > MAX_FAILED {
        Some(format!("more than {MAX_FAILED} messages have failed in the last 24 hours"))
    } else {
        (messages.newest_failed == NEWEST).then(|| format!("the last {NEWEST} messages have all failed"))
    };
    let failing = cause.map(|cause| {
        let found = finding(failed, None, cause, format!("shopctl {noun} list --status failed"));
        FindingView { since: of_today().min().copied(), ..found }
    });
    waiting.into_iter().chain(failing).collect()
}

/// Returns since when the provider has refused many messages, or the newest ones. Each try makes a message due later, so
/// the queue does not show that.
fn refused_since(messages: &Messages, now: Timestamp) -> Option<Timestamp> {
    let stuck = || messages.retried.iter().copied().filter(|at| now.since(*at) > DUE_MS);
    let of_today = || stuck().filter(|at| now.since(*at) < DAY_MS);
    if of_today().count() > MAX_FAILED {
        return of_today().min();
    }
    stuck().filter(|at| messages.newest_sent.is_none_or(|sent| sent < *at)).min()
}

fn upgrade(cluster: &ClusterView) -> Vec<FindingView> {
    let plan = Plan::of(cluster);
    let old = plan.old.iter().map(|id| {
        let cause = format!("node {id} runs an older release than other nodes");
        finding("node_older", Some(*id), cause, format!("shopctl upgrade node {id}"))
    });
    old.collect()
}

#[cfg(test)]
mod tests;
