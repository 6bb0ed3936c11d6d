//! Chooses the node that looks for findings, and the one that sends to each destination.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use shop::Timestamp;

use super::Attempt;

/// The lowest rank observes. That is the node which has worked for longest, and so not one that keeps crashing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Rank {
    pub since: Timestamp,
    pub node: u64,
}

/// What a node says about itself.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Presence {
    /// `None` if it has no destination.
    pub rank: Option<Rank>,
    /// The lowest rank that it reaches. Two nodes that reach only a third would otherwise contradict each other.
    pub lowest_reached: Option<Rank>,
    pub destinations: BTreeSet<String>,
}

/// This node and those that respond to it: its side of a partition.
#[derive(Debug, Default)]
pub struct Side(pub BTreeMap<u64, Presence>);

impl Side {
    pub fn lowest_reached(&self) -> Option<Rank> {
        self.0.values().filter_map(|presence| presence.rank).min()
    }

    pub fn observer(&self) -> Option<u64> {
        let ranks = self.0.values().flat_map(|presence| [presence.rank, presence.lowest_reached]);
        ranks.flatten().min().map(|rank| rank.node)
    }

    pub fn destinations(&self) -> BTreeSet<String> {
        self.0.values().flat_map(|presence| presence.destinations.clone()).collect()
    }

    /// After a failure the nodes take turns, because the fault may be in one node's network.
    pub fn sender(&self, destination: &str, last: Option<&Attempt>) -> Option<u64> {
        let observer = self.observer().filter(|observer| self.0.contains_key(observer))?;
        let failed = last.filter(|last| last.error.is_some());
        let first = failed.map_or(observer, |failed| failed.node.saturating_add(1));
        let mut in_turn = self.0.range(first..).chain(&self.0);
        in_turn.find(|(_, presence)| presence.destinations.contains(destination)).map(|(node, _)| *node)
    }
}

#[cfg(test)]
mod tests {
    use super::{Attempt, Presence, Rank, Side, Timestamp};

    #[test]
    fn one_node_sends_and_the_next_after_a_failure() {
        let presence = |node, since, destination: &str| {
            let rank = Some(Rank { since: Timestamp::from_millis(since), node });
            (node, Presence { rank, lowest_reached: None, destinations: [destination.to_owned()].into() })
        };
        let mut side = Side([presence(1, 9, "chat"), presence(2, 5, "chat"), presence(3, 7, "pager")].into());
        assert_eq!(side.sender("chat", None), Some(2));
        assert_eq!(side.sender("pager", None), Some(3));
        for (node, next) in [(2, 1), (1, 2)] {
            let failed = Attempt { node, error: Some("refused".into()), ..Attempt::default() };
            assert_eq!(side.sender("chat", Some(&failed)), Some(next));
        }

        let lost = side.0.remove(&2).unwrap();
        assert_eq!((side.observer(), side.sender("chat", None)), (Some(3), Some(1)));
        side.0.get_mut(&3).unwrap().lowest_reached = lost.rank;
        assert_eq!((side.observer(), side.sender("chat", None)), (Some(2), None));
    }
}
