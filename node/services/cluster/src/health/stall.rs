//! Decides from a series of samples whether a node can sell. A pure function.
//!
//! A leader is judged only by lack of progress, never by its backlog. So load alone cannot make every node unready.

use net::NodeId;
use tokio::time::Instant;

/// A node at one moment.
#[derive(Debug, Clone, Copy, Default)]
pub struct Sample {
    pub leads: bool,
    /// The other node that leads, if this node hears it.
    pub follows: Option<NodeId>,
    pub last_log_index: u64,
    pub commit_index: u64,
    pub applied_index: u64,
    /// Grows with any progress, also within a batch or a snapshot.
    pub steps: u64,
    /// When the log began the write that is in progress.
    pub writing_since: Option<Instant>,
    pub probes: Probes,
}

/// The results of this node's requests to the leader, which may be the node itself.
#[derive(Debug, Clone, Copy, Default)]
pub struct Probes {
    pub answered: u64,
    /// The last index that another leader has reported as applied.
    pub applied_index: u64,
    /// The leader, if it has reported that it is stuck.
    pub stuck_leader: Option<NodeId>,
}

/// Why a node cannot sell.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Stall {
    #[error("a write to this node's log does not finish: check its disk")]
    Disk,
    #[error("this node has stopped applying committed log entries: check its disk and its connection")]
    Apply,
    #[error("this node leads, but cannot commit: check the voters' disks and the network between them")]
    Commit,
    #[error(
        "this node has heard from the leader, node {0}, but its own requests get no response: check that node's address and firewall"
    )]
    LeaderUnreachable(NodeId),
    #[error("the leader, node {0}, makes no progress")]
    Leader(NodeId),
    #[error("this node is several seconds behind the leader")]
    Behind,
}

impl Stall {
    /// Returns whether the node itself has stopped, and is not just slow or waiting for its leader.
    pub fn is_stuck(&self) -> bool {
        !matches!(self, Stall::Leader(_) | Stall::Behind)
    }
}

/// Returns what has been wrong from the first of these samples to the last. `before` is the previous result.
pub fn judge(samples: &[Sample], before: Option<Stall>) -> Option<Stall> {
    let [first, .., last] = samples else { return None };
    let has_progress = (first.steps, first.applied_index) != (last.steps, last.applied_index);
    let disk_hangs = first.writing_since.is_some() && first.writing_since == last.writing_since;
    // A leader can commit without its own disk.
    if disk_hangs && !(last.leads && has_progress) {
        return Some(Stall::Disk);
    }
    if !has_progress && first.commit_index.max(first.probes.applied_index) > last.applied_index {
        return Some(Stall::Apply);
    }
    let is_answered = first.probes.answered != last.probes.answered;
    let entries_wait = first.last_log_index.min(last.last_log_index) > last.applied_index;
    if last.leads {
        return (first.leads && !has_progress && (entries_wait || !is_answered)).then_some(Stall::Commit);
    }
    // A leader that gets no answers sends less and less. Only an answer shows that the way to it is open again.
    if !is_answered && matches!(before, Some(Stall::LeaderUnreachable(_))) {
        return before;
    }
    // Without a leader, `http.ready_max_silence_ms` decides.
    let leader = last.follows?;
    if !is_answered && samples.iter().all(|sample| sample.follows == last.follows) {
        return Some(Stall::LeaderUnreachable(leader));
    }
    if last.probes.stuck_leader == Some(leader) || entries_wait && !has_progress {
        return Some(Stall::Leader(leader));
    }
    (first.probes.applied_index > last.applied_index).then_some(Stall::Behind)
}

#[cfg(test)]
mod tests {
    use super::{Instant, Sample, Stall, judge};

    /// Judges a leader, and a follower of node 1. Both are idle, until `change` alters the sample at each tick.
    #[track_caller]
    fn check(change: impl Fn(&mut Sample, u64), expect: [Option<Stall>; 2]) {
        let judged = [true, false].map(|leads| {
            judge(
                &[0, 1, 2].map(|tick| {
                    let mut sample = Sample { leads, follows: (!leads).then_some(1), ..Sample::default() };
                    sample.probes.answered = tick;
                    change(&mut sample, tick);
                    sample
                }),
                None,
            )
        });
        assert_eq!(judged, expect);
    }

    #[test]
    fn only_work_that_waits_throughout_is_a_stall() {
        check(|_, _| {}, [None, None]);
        check(|sample, tick| sample.commit_index = tick, [None, None]);
        check(|sample, _| sample.commit_index = 1, [Some(Stall::Apply); 2]);
        check(|sample, _| sample.last_log_index = 1, [Some(Stall::Commit), Some(Stall::Leader(1))]);
    }

    #[test]
    fn a_backlog_never_makes_the_leader_unready() {
        let busy = |leader_applied| {
            move |sample: &mut Sample, tick| {
                sample.last_log_index = 9_000;
                sample.commit_index = 8_000;
                sample.steps = tick;
                sample.probes.applied_index = leader_applied;
            }
        };
        check(busy(0), [None, None]);
        check(busy(1), [None, Some(Stall::Behind)]);
    }

    #[test]
    fn a_hanging_disk_stops_all_but_a_leader_that_commits_without_it() {
        let since = Some(Instant::now());
        check(|sample, _| sample.writing_since = since, [Some(Stall::Disk); 2]);
        check(
            |sample, steps| *sample = Sample { writing_since: since, steps, ..*sample },
            [None, Some(Stall::Disk)],
        );
    }

    #[test]
    fn an_unreachable_leader_stays_so_until_it_answers() {
        let mut samples = [Sample::default(); 2];
        let before = Some(Stall::LeaderUnreachable(1));
        assert_eq!(judge(&samples, before), before);
        samples[1].probes.answered = 1;
        assert_eq!(judge(&samples, before), None);
    }

    #[test]
    fn a_follower_needs_a_leader_that_responds_and_works() {
        check(
            |sample, _| sample.probes.answered = 0,
            [Some(Stall::Commit), Some(Stall::LeaderUnreachable(1))],
        );
        check(|sample, _| sample.probes.stuck_leader = Some(1), [None, Some(Stall::Leader(1))]);
        check(|sample, _| sample.probes.stuck_leader = Some(2), [None, None]);
    }
}
