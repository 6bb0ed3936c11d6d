//! Finds the nodes whose state digest differs from the majority's.

use std::collections::{BTreeMap, BTreeSet};

use raft::NodeId;

use crate::peers::DigestAt;

/// The result of comparing this node's digests with those of the others.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DigestComparison {
    /// No other node has reported a digest for an index that this node has too.
    Unknown,
    /// At the newest common index all digests are equal.
    Same { index: u64 },
    /// A majority of the voters has the same digest, and this node has another one.
    Outvoted { index: u64, tables: Vec<u8>, majority: BTreeSet<NodeId> },
    /// Some digests differ, and no majority has the same one.
    Split { index: u64, tables: Vec<u8>, with: BTreeSet<NodeId> },
}

/// Compares `mine` with the digests of the `others`. `voters` has all voters, with this node if it is one. A majority
/// is more than half of them, and this node is never part of a majority against itself.
pub fn compare_digests(
    mine: &[DigestAt],
    voters: &BTreeSet<NodeId>,
    others: &BTreeMap<NodeId, Vec<DigestAt>>,
) -> DigestComparison {
    let mut newest = DigestComparison::Unknown;
    for own in mine.iter().rev() {
        let at = |reported: &Vec<DigestAt>| reported.iter().find(|digest| digest.index == own.index).cloned();
        let reported: BTreeMap<NodeId, DigestAt> =
            others.iter().filter_map(|(id, reported)| Some((*id, at(reported)?))).collect();
        let against: BTreeMap<NodeId, DigestAt> = reported
            .iter()
            .filter(|(_, digest)| digest.overall != own.overall)
            .map(|(id, d)| (*id, d.clone()))
            .collect();
        let mut parties: BTreeMap<u128, BTreeSet<NodeId>> = BTreeMap::new();
        for (id, digest) in against.iter().filter(|(id, _)| voters.contains(id)) {
            parties.entry(digest.overall).or_default().insert(*id);
        }
        if let Some((_, majority)) = parties.into_iter().find(|(_, party)| party.len() > voters.len() / 2) {
            let right = majority.first().and_then(|id| against.get(id));
            let tables = right.map(|right| differing(own, right)).unwrap_or_default();
            return DigestComparison::Outvoted { index: own.index, tables, majority };
        }
        if newest == DigestComparison::Unknown && !reported.is_empty() {
            newest = match against.first_key_value() {
                None => DigestComparison::Same { index: own.index },
                Some((_, other)) => DigestComparison::Split {
                    index: own.index,
                    tables: differing(own, other),
                    with: against.keys().copied().collect(),
                },
            };
        }
    }
    newest
}

/// Returns the prefixes of the tables that differ; none if the other node's digest is too old to come with its tables.
fn differing(one: &DigestAt, other: &DigestAt) -> Vec<u8> {
    if other.tables.is_empty() {
        return Vec::new();
    }
    let one: BTreeSet<_> = one.tables.iter().copied().collect();
    let other: BTreeSet<_> = other.tables.iter().copied().collect();
    let prefixes: BTreeSet<u8> = one.symmetric_difference(&other).map(|(prefix, _)| *prefix).collect();
    prefixes.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::{BTreeMap, BTreeSet, DigestAt, DigestComparison, NodeId, compare_digests};

    /// Parses digests by index. The letters stand for the tables 0x20 and 0x30.
    fn digests(text: &str) -> Vec<DigestAt> {
        let digest = |part: &str| {
            let (index, value) = part.split_once('=').unwrap();
            let sums: Vec<u128> = value.bytes().map(u128::from).collect();
            DigestAt {
                index: index.parse().unwrap(),
                overall: sums[0] << 64 | sums[1],
                tables: vec![(0x20, sums[0]), (0x30, sums[1])],
            }
        };
        text.split_whitespace().map(digest).collect()
    }

    fn check(mine: &str, voters: &[NodeId], others: &[(NodeId, &str)], expect: &str) {
        let voters: BTreeSet<NodeId> = voters.iter().copied().collect();
        let others: BTreeMap<NodeId, _> = others.iter().map(|(id, text)| (*id, digests(text))).collect();
        let found = match compare_digests(&digests(mine), &voters, &others) {
            DigestComparison::Unknown => "unknown".to_owned(),
            DigestComparison::Same { index } => format!("same at {index}"),
            DigestComparison::Outvoted { index, tables, majority } => {
                format!("out at {index} {tables:x?} by {majority:?}")
            }
            DigestComparison::Split { index, tables, with } => {
                format!("split at {index} {tables:x?} with {with:?}")
            }
        };
        assert_eq!(found, expect);
    }

    #[test]
    fn a_majority_decides() {
        let three = [1, 2, 3];
        check("1024=aa", &three, &[(2, "1024=ab"), (3, "1024=ab")], "out at 1024 [30] by {2, 3}");
        check(
            "1024=aa 2048=ba",
            &three,
            &[(2, "2048=aa"), (3, "1024=aa 2048=aa")],
            "out at 2048 [20] by {2, 3}",
        );
        check("1024=aa", &three, &[(2, "1024=aa"), (3, "1024=ab")], "split at 1024 [30] with {3}");
        check("1024=aa", &three, &[(2, "1024=aa"), (3, "1024=aa")], "same at 1024");
        check("1024=aa", &[1], &[], "unknown");
        check("1024=aa", &three, &[(2, "2048=aa")], "unknown");
    }

    #[test]
    fn without_a_majority_nobody_is_right() {
        check("7=aa", &[1, 2, 3], &[(2, "7=ab")], "split at 7 [30] with {2}");
        check("7=aa", &[1, 2, 3], &[(2, "7=ab"), (3, "7=ac")], "split at 7 [30] with {2, 3}");
        check("7=aa", &[1, 2], &[(2, "7=ab")], "split at 7 [30] with {2}");
        let four = [1, 2, 3, 4];
        check("7=aa", &four, &[(2, "7=ab"), (3, "7=ab"), (4, "7=aa")], "split at 7 [30] with {2, 3}");
        check("7=aa", &four, &[(2, "7=ab"), (3, "7=ab"), (4, "7=ab")], "out at 7 [30] by {2, 3, 4}");
    }

    #[test]
    fn learners_are_judged_and_judge_nobody() {
        check("7=aa", &[1, 2, 3], &[(1, "7=ab"), (2, "7=ab"), (3, "")], "out at 7 [30] by {1, 2}");
        check("7=aa", &[1, 2, 3], &[(2, "7=aa"), (8, "7=ab"), (9, "7=ab")], "split at 7 [30] with {8, 9}");
    }

    #[test]
    fn an_older_index_counts_when_the_newest_is_not_known_to_enough() {
        let others = [(2, "1024=ab 2048=ab"), (3, "1024=ab")];
        check("1024=aa 2048=aa", &[1, 2, 3], &others, "out at 1024 [30] by {2, 3}");
    }
}
