//! The lease on the floating address, without clocks or I/O.
//!
//! A node holds the address for [`HOLD`] from the moment at which it *sent* a claim that a majority of the voters granted.
//! A voter grants no other node's claim for [`PROMISE`] from the moment at which it *received* one. So delays only shorten
//! a lease, and clocks need only run at about the same rate. The lease needs neither the log nor the leader, so an
//! election does not move the address or delay a failover.
//!
//! Promises are not stored. After a restart or a change of members, a voter therefore grants only renewals until all
//! promises that it may not know have ended. A renewal is safe, because it counts only while its sender still holds the
//! lease.
//!
//! Nodes of different releases rely on these durations.

use std::collections::BTreeSet;
use std::time::Duration;

use net::NodeId;
use raft::Electorate;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

pub const HOLD: Duration = Duration::from_millis(2_500);
/// How late Linux may remove an expired address. It checks at most once a second (`ADDRCONF_TIMER_FUZZ_MAX` in
/// `check_lifetime` and `addrconf_verify_rtnl`), and its timers fire up to an eighth late.
const KERNEL_DELAY: Duration = Duration::from_millis(1_150);
/// Allows for clock rates and scheduling.
const MARGIN: Duration = Duration::from_millis(350);
const PROMISE: Duration = HOLD.saturating_add(KERNEL_DELAY).saturating_add(MARGIN);
/// Later grants do not count. It is below `PROMISE - HOLD`, so a claim that is sent while another node holds the lease
/// meets that node's promises.
pub const ROUND_LIMIT: Duration = Duration::from_secs(1);

/// Identifies one message of a claimant. Peers send it by position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ballot {
    pub node: NodeId,
    /// Tells the processes of a node apart.
    pub started_ms: u64,
    /// Orders the messages of a process.
    pub number: u64,
}

impl Ballot {
    fn is_of_same_process(self, other: Ballot) -> bool {
        self.node == other.node && self.started_ms == other.started_ms
    }
}

/// A request for the lease. Peers send it by position.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    pub ballot: Ballot,
    pub electorate: Electorate,
    pub is_renewal: bool,
}

#[derive(Debug, Clone, Copy)]
pub struct Promise {
    pub ballot: Ballot,
    pub until: Instant,
}

/// Grants claims. Learners do so too, and thereby know when the lease is free, but their grants do not count.
#[derive(Debug, Default)]
pub struct Voter {
    electorate: Option<Electorate>,
    only_renewals_until: Option<Instant>,
    promise: Option<Promise>,
}

impl Voter {
    /// Records the members that this node knows now.
    pub fn observe(&mut self, electorate: &Electorate, now: Instant) {
        if self.electorate.as_ref() != Some(electorate) {
            let starts_alone = self.electorate.is_none() && electorate.members.len() == 1;
            self.only_renewals_until = (!starts_alone).then(|| now + PROMISE);
            self.electorate = Some(electorate.clone());
        }
    }

    pub fn grant(&mut self, claim: &Claim, now: Instant) -> bool {
        let is_free = self.promise.is_none_or(|last| match last.ballot.is_of_same_process(claim.ballot) {
            true => last.ballot.number < claim.ballot.number,
            false => last.until <= now,
        });
        let is_granted = is_free
            && self.electorate.as_ref() == Some(&claim.electorate)
            && (claim.is_renewal || self.only_renewals_until.is_none_or(|until| until <= now));
        if is_granted {
            self.promise = Some(Promise { ballot: claim.ballot, until: now + PROMISE });
        }
        is_granted
    }

    /// Ends the promise for the sender's earlier claims.
    pub fn release(&mut self, ballot: Ballot, now: Instant) {
        if let Some(last) = &mut self.promise
            && last.ballot.is_of_same_process(ballot)
            && last.ballot.number < ballot.number
        {
            *last = Promise { ballot, until: now };
        }
    }

    /// Returns the last promise, even if it has ended.
    pub fn promise(&self) -> Option<Promise> {
        self.promise
    }
}

/// Claims, holds and releases the lease.
#[derive(Debug)]
pub struct Claimant {
    ballot: Ballot,
    until: Option<Instant>,
    /// The last claim, unless it was released.
    round: Option<Round>,
}

#[derive(Debug)]
struct Round {
    claim: Claim,
    sent: Instant,
    grants: BTreeSet<NodeId>,
}

impl Claimant {
    pub fn new(node: NodeId, started_ms: u64) -> Claimant {
        Claimant { ballot: Ballot { node, started_ms, number: 0 }, until: None, round: None }
    }

    /// Returns when the lease ends, if this node holds it.
    pub fn holds_until(&self, now: Instant) -> Option<Instant> {
        self.until.filter(|until| now < *until)
    }

    /// Returns a claim to send to all members.
    pub fn claim(&mut self, electorate: Electorate, now: Instant) -> Claim {
        self.ballot.number += 1;
        let claim = Claim { ballot: self.ballot, electorate, is_renewal: self.holds_until(now).is_some() };
        self.round = Some(Round { claim: claim.clone(), sent: now, grants: BTreeSet::new() });
        claim
    }

    /// Counts a grant. Returns whether the claim has succeeded.
    pub fn count(&mut self, ballot: Ballot, voter: NodeId, now: Instant) -> bool {
        let holds = self.holds_until(now).is_some();
        let Some(round) = self.round.as_mut().filter(|round| round.claim.ballot == ballot) else {
            return false;
        };
        round.grants.insert(voter);
        let has_succeeded = now < round.sent + ROUND_LIMIT
            && (holds || !round.claim.is_renewal)
            && round.claim.electorate.is_quorum(&round.grants);
        if has_succeeded {
            self.until = Some(round.sent + HOLD);
        }
        has_succeeded
    }

    /// Gives the lease up. The address must be off the interface already. Returns the ballot to send to all members, if
    /// any may have a promise.
    pub fn release(&mut self) -> Option<Ballot> {
        self.round.take()?;
        self.until = None;
        self.ballot.number += 1;
        Some(self.ballot)
    }
}

#[cfg(test)]
mod tests;
