//! Decides how the leader reacts to disks that are nearly full. A pure function.

use std::cmp::Reverse;

use net::NodeId;

/// Another voter, as the leader knows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Voter {
    pub id: NodeId,
    /// Whether the voter has reported its status recently.
    pub answers: bool,
    pub has_room: bool,
    /// The free bytes of its disk; 0 if the voter does not report them.
    pub free_bytes: u64,
    /// Whether the voter is ready to serve.
    pub serves: bool,
}

/// The leader's reaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reaction {
    Accept,
    /// Transfer leadership to the first of these nodes that can take it. All of them have room.
    HandOver(Vec<NodeId>),
    /// Reject all commands that add data.
    Refuse,
}

/// Decides by the disks of all voters, because a command must fit on the disks of a majority. A silent voter may have
/// stopped because its disk is full, so it counts as one without room. By itself it is no reason to reject commands.
pub fn decide(has_room: bool, others: &[Voter]) -> Reaction {
    let able = |voter: &&Voter| voter.answers && voter.has_room;
    let voters = others.len() + 1;
    let with_room = others.iter().filter(able).count() + usize::from(has_room);
    let is_any_short = !has_room || others.iter().any(|voter| voter.answers && !voter.has_room);
    if !is_any_short {
        return Reaction::Accept;
    }
    if with_room <= voters / 2 {
        return Reaction::Refuse;
    }
    if has_room {
        return Reaction::Accept;
    }
    let mut successors: Vec<&Voter> = others.iter().filter(able).filter(|voter| voter.serves).collect();
    successors.sort_by_key(|voter| Reverse(voter.free_bytes));
    match successors.is_empty() {
        true => Reaction::Refuse,
        false => Reaction::HandOver(successors.into_iter().map(|voter| voter.id).collect()),
    }
}

#[cfg(test)]
mod tests {
    use super::Reaction::{Accept, HandOver, Refuse};
    use super::{Reaction, Voter, decide};

    /// Each letter is another voter: `r` has room, `R` has more room, `s` is short of room, `-` is silent, `d` has room
    /// and drains.
    fn check(has_room: bool, others: &str, expect: Reaction) {
        let voters: Vec<Voter> = (2..)
            .zip(others.chars())
            .map(|(id, letter)| Voter {
                id,
                answers: letter != '-',
                has_room: letter != 's',
                free_bytes: if letter == 'R' { 2 } else { 1 },
                serves: letter != 'd',
            })
            .collect();
        assert_eq!(decide(has_room, &voters), expect, "{has_room} {others}");
    }

    #[test]
    fn a_majority_needs_room() {
        check(true, "", Accept);
        check(false, "", Refuse);
        check(true, "rr", Accept);
        check(true, "rs", Accept);
        check(true, "ss", Refuse);
        check(true, "s", Refuse);
        check(true, "rrss", Accept);
        check(true, "rsss", Refuse);
    }

    #[test]
    fn a_leader_without_room_hands_over() {
        check(false, "rR", HandOver(vec![3, 2]));
        check(false, "rs", Refuse);
        check(false, "rrrs", HandOver(vec![2, 3, 4]));
        check(false, "dr", HandOver(vec![3]));
        check(false, "dd", Refuse);
    }

    #[test]
    fn a_silent_voter_is_no_reason_by_itself() {
        check(true, "--", Accept);
        check(true, "-r", Accept);
        check(true, "-s", Refuse);
        check(false, "-r", Refuse);
    }
}
