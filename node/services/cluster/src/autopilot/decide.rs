//! Decides the next changes of the membership. A pure function: the same snapshot gives the same actions.
//!
//! A pass changes the voters at most once, because each such change needs a new decision.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use raft::NodeId;
use shop::cluster::Standing;

use super::snapshot::{Action, ClusterSnapshot};

/// Returns the actions to take now, in this order.
pub fn decide(snapshot: &ClusterSnapshot) -> Vec<Action> {
    if snapshot.joint {
        // Raft accepts no other change before this one is complete.
        return vec![Action::FinishChange];
    }
    // These follow operators' commands and plain facts, so they also happen while the autopilot is disabled.
    let mut actions = departures(snapshot);
    actions.extend(arrivals(snapshot));
    actions.extend(moves(snapshot));
    let leaves =
        actions.iter().any(|action| matches!(action, Action::Remove(id) if snapshot.voters().contains(id)));
    if let Some(to) = successor_of_a_draining_leader(snapshot) {
        actions.push(Action::HandOverTo(to));
    } else if snapshot.settings.enabled && !leaves {
        actions.extend(next_voters(snapshot).map(Action::SetVoters));
    }
    actions
}

/// Returns the removed nodes that leave the Raft group now: all learners, and at most one voter, if the remaining
/// voters have a majority.
fn departures(snapshot: &ClusterSnapshot) -> Vec<Action> {
    let removed = |id: &NodeId| snapshot.standing(*id) == Some(Standing::Removed);
    let leaving = snapshot.members.iter().filter(|(id, _)| removed(id));
    let (voters, learners): (Vec<_>, Vec<_>) = leaving.partition(|(_, member)| member.voter);
    let voter = voters.into_iter().map(|(id, _)| *id).find(|id| {
        let rest: BTreeSet<NodeId> = snapshot.voters().into_iter().filter(|voter| voter != id).collect();
        !rest.is_empty() && snapshot.is_safe(&rest)
    });
    learners.into_iter().map(|(id, _)| *id).chain(voter).map(Action::Remove).collect()
}

/// Returns the nodes that belong to the cluster and are not in the Raft group yet. They join as learners.
fn arrivals(snapshot: &ClusterSnapshot) -> Vec<Action> {
    let missing = snapshot
        .nodes
        .iter()
        .filter(|(id, node)| node.standing != Standing::Removed && !snapshot.members.contains_key(id));
    missing.map(|(id, node)| Action::AddLearner(*id, node.info.clone())).collect()
}

/// Returns the members whose address or name has changed.
fn moves(snapshot: &ClusterSnapshot) -> Vec<Action> {
    let moved = snapshot.nodes.iter().filter(|(id, node)| {
        node.standing != Standing::Removed
            && snapshot.members.get(id).is_some_and(|member| member.info != node.info)
    });
    moved.map(|(id, node)| Action::UpdateMember(*id, node.info.clone())).collect()
}

/// Returns the node to which a draining leader transfers leadership.
fn successor_of_a_draining_leader(snapshot: &ClusterSnapshot) -> Option<NodeId> {
    if snapshot.standing(snapshot.leader) != Some(Standing::Draining) {
        return None;
    }
    let able = snapshot.members.iter().filter(|(id, member)| {
        member.voter
            && member.answers
            && **id != snapshot.leader
            && matches!(snapshot.standing(**id), Some(Standing::Active) | None)
    });
    able.min_by_key(|(id, member)| (member.lag, **id)).map(|(id, _)| *id)
}

/// Returns the new set of voters, if it has to change.
fn next_voters(snapshot: &ClusterSnapshot) -> Option<BTreeSet<NodeId>> {
    let voters = snapshot.voters();
    let wanted = wanted_voters(snapshot);
    let proposal = if voters.len() < wanted {
        grow(snapshot, &voters, wanted)
    } else if voters.len() > cap(snapshot) || (voters.len() > wanted && voters.len() >= 4) {
        // Two voters stay two, so that each acknowledged command is on two disks.
        shrink(snapshot, &voters)
    } else {
        None
    };
    let proposal =
        proposal.or_else(|| replace_the_dead(snapshot, &voters)).or_else(|| spread(snapshot, &voters))?;
    // While the voters change, commits need a majority of both the old and the new voters.
    (snapshot.is_safe(&voters) && snapshot.is_safe(&proposal)).then_some(proposal)
}

/// Returns the largest allowed number of voters. It is odd, because one voter more would need a larger majority and
/// survive no more failures.
fn cap(snapshot: &ClusterSnapshot) -> usize {
    odd(snapshot.settings.max_voters as usize)
}

/// Returns how many voters the cluster should have, for its number of nodes.
fn wanted_voters(snapshot: &ClusterSnapshot) -> usize {
    let belong = |id: &NodeId| snapshot.standing(*id) != Some(Standing::Removed);
    odd(snapshot.members.keys().filter(|id| belong(id)).count()).min(cap(snapshot))
}

/// Returns the largest odd number up to `count`, at least 1.
fn odd(count: usize) -> usize {
    count.saturating_sub(1) / 2 * 2 + 1
}

/// Returns the learners that may become voters, the best first: by the number of voters in their zone, then by id.
fn candidates(snapshot: &ClusterSnapshot, voters: &BTreeSet<NodeId>) -> Vec<NodeId> {
    let settings = &snapshot.settings;
    let mut ready: BTreeSet<NodeId> = snapshot
        .members
        .iter()
        .filter(|(id, member)| {
            !member.voter
                && member.answers
                && member.lag <= settings.max_lag
                && member.stable_ms >= settings.stable_ms
                && snapshot.standing(**id) == Some(Standing::Active)
        })
        .map(|(id, _)| *id)
        .collect();
    let mut zones = count_zones(snapshot, voters);
    let mut ordered = Vec::new();
    while let Some(best) =
        ready.iter().min_by_key(|id| (zones.get(snapshot.zone(**id)).copied().unwrap_or(0), **id)).copied()
    {
        ready.remove(&best);
        *zones.entry(snapshot.zone(best)).or_default() += 1;
        ordered.push(best);
    }
    ordered
}

fn count_zones<'a>(snapshot: &'a ClusterSnapshot, voters: &BTreeSet<NodeId>) -> BTreeMap<&'a str, usize> {
    let mut zones = BTreeMap::new();
    for id in voters {
        *zones.entry(snapshot.zone(*id)).or_default() += 1;
    }
    zones
}

/// Adds voters, always up to an odd number: two voters are weaker than one, and four survive no more failures than
/// three.
fn grow(snapshot: &ClusterSnapshot, voters: &BTreeSet<NodeId>, wanted: usize) -> Option<BTreeSet<NodeId>> {
    let ready = candidates(snapshot, voters);
    let reachable = (voters.len() + ready.len()).min(wanted);
    let next = if reachable % 2 == 1 { reachable } else { reachable.checked_sub(1)? };
    let more = next.checked_sub(voters.len()).filter(|more| *more > 0)?;
    Some(voters.iter().copied().chain(ready.into_iter().take(more)).collect())
}

/// Removes one voter. A silent voter goes first, then a draining one, then one in a crowded zone. The leader stays.
fn shrink(snapshot: &ClusterSnapshot, voters: &BTreeSet<NodeId>) -> Option<BTreeSet<NodeId>> {
    let zones = count_zones(snapshot, voters);
    let leaving = voters.iter().copied().filter(|id| *id != snapshot.leader).max_by_key(|id| {
        let draining = snapshot.standing(*id) == Some(Standing::Draining);
        (!snapshot.answers(*id), draining, zones.get(snapshot.zone(*id)).copied(), *id)
    })?;
    Some(voters.iter().copied().filter(|id| *id != leaving).collect())
}

/// Replaces a voter that has been silent for longer than the operator's limit by a ready learner.
fn replace_the_dead(snapshot: &ClusterSnapshot, voters: &BTreeSet<NodeId>) -> Option<BTreeSet<NodeId>> {
    let limit = snapshot.settings.replace_dead_after_ms;
    if limit == 0 {
        return None;
    }
    let silent = |id: &NodeId| snapshot.members.get(id).map_or(0, |member| member.silent_ms);
    let dead = voters
        .iter()
        .copied()
        .filter(|id| silent(id) >= limit)
        .max_by_key(|id| (silent(id), Reverse(*id)))?;
    let rest: BTreeSet<NodeId> = voters.iter().copied().filter(|id| *id != dead).collect();
    let heir = candidates(snapshot, &rest).into_iter().next()?;
    Some(rest.into_iter().chain([heir]).collect())
}

/// Moves a vote from a crowded zone to a learner in a zone with at least two voters fewer, if all voters answer. The
/// difference of two keeps the vote from moving back.
fn spread(snapshot: &ClusterSnapshot, voters: &BTreeSet<NodeId>) -> Option<BTreeSet<NodeId>> {
    if !voters.iter().all(|id| snapshot.answers(*id)) {
        return None;
    }
    let zones = count_zones(snapshot, voters);
    let count = |id: NodeId| zones.get(snapshot.zone(id)).copied().unwrap_or(0);
    let heir = candidates(snapshot, voters).into_iter().next()?;
    let giver =
        voters.iter().copied().filter(|id| *id != snapshot.leader).max_by_key(|id| (count(*id), *id))?;
    if count(giver) < count(heir) + 2 {
        return None;
    }
    Some(voters.iter().copied().filter(|id| *id != giver).chain([heir]).collect())
}
