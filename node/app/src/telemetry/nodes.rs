//! Queries all nodes concurrently, and merges the results.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::FutureExt;
use futures::future::join_all;
use serde_json::{Map, Value};
use shop::Code;
use shop::cluster::{self, NodeRecord};
use shopnode_api_types::Reference;
use shopnode_api_types::cluster::NodeId;
use shopnode_api_types::telemetry::MissingNode;
use shopnode_cluster::peers::SearchResult;
use shopnode_gateway::{App, Problem};
use shopnode_telemetry::store::{Count, Query, SEARCH_LIMIT, Wanted, text_of};
use tokio::time::{Instant, timeout_at};

use crate::names::{Place, resolve_locally};

/// The time for all queries of one response. It also ends the wait for this node's own disk, and before `shopctl` gives up.
const ALL_QUERIES: Duration = SEARCH_LIMIT.saturating_add(Duration::from_secs(1));
/// The time that a query still gets when one node has used up all the rest.
const LAST_QUERY: Duration = Duration::from_millis(500);

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Record {
    pub time_us: u64,
    pub node: u64,
    pub json: String,
}

/// The fields of a record that nobody has taken yet.
pub struct Fields(pub Map<String, Value>);

impl Record {
    pub fn fields(&self) -> Fields {
        let mut fields = Fields(serde_json::from_str(&self.json).unwrap_or_default());
        fields.0.remove("time_us");
        fields
    }
}

impl Fields {
    pub fn take(&mut self, name: &str) -> Option<String> {
        self.0.remove(name).map(|value| text_of(&value).into_owned())
    }
}

/// What several nodes have found.
#[derive(Debug, Default)]
pub struct Merged {
    pub records: Vec<Record>,
    /// Each with its node.
    pub counts: Vec<(u64, Count)>,
    pub missing: BTreeSet<MissingNode>,
    failed: BTreeSet<u64>,
    /// When the first query began.
    began: Option<Instant>,
}

impl Merged {
    pub async fn of(app: &App, nodes: &[u64], query: &Query) -> Merged {
        let mut merged = Merged::default();
        merged.add(app, nodes, query).await;
        merged
    }

    /// Adds the results of another query. A node that failed before is not waited for again.
    pub async fn add(&mut self, app: &App, nodes: &[u64], query: &Query) {
        self.gather(nodes, |node| app.cluster.search(node, query)).await;
    }

    async fn gather<F: Future<Output = SearchResult>>(&mut self, nodes: &[u64], search: impl Fn(u64) -> F) {
        let now = Instant::now();
        let deadline = (*self.began.get_or_insert(now) + ALL_QUERIES).max(now + LAST_QUERY);
        let nodes = nodes.iter().copied().filter(|node| !self.failed.contains(node));
        let searches = nodes.map(|node| timeout_at(deadline, search(node)).map(move |ended| (node, ended)));
        for (node, ended) in join_all(searches).await {
            let searched = ended
                .unwrap_or_else(|_| Err("did not finish the search: use a shorter time range".to_owned()));
            match searched {
                Ok(found) => {
                    let cut = "returned incomplete results: use a shorter time range";
                    self.missing.extend(found.is_cut.then(|| MissingNode::new(node, cut)));
                    self.records.extend(found.records.into_iter().map(|(time_us, json)| Record {
                        time_us,
                        node,
                        json,
                    }));
                    self.counts.extend(found.counts.into_iter().map(|count| (node, count)));
                }
                Err(why) => {
                    self.missing.insert(MissingNode::new(node, &why));
                    self.failed.insert(node);
                }
            }
        }
    }

    /// Leaves the wanted records in their order. Returns the time of the last one if more may follow.
    pub fn page(&mut self, wanted: &Wanted) -> Option<u64> {
        let (Wanted::Newest(limit) | Wanted::Oldest(limit)) = *wanted else { return None };
        self.records.sort_unstable();
        self.records.dedup();
        if matches!(wanted, Wanted::Newest(_)) {
            self.records.reverse();
        }
        // The next page begins behind this time, so other records of the same microsecond stay.
        let last_us = self.records.get(limit.checked_sub(1)?)?.time_us;
        let same = self.records[limit..].iter().take_while(|record| record.time_us == last_us).count();
        self.records.truncate(limit + same);
        Some(last_us)
    }
}

/// Returns all nodes that the cluster has or had.
pub(crate) fn enrolled(app: &App) -> Result<Vec<(u64, NodeRecord)>, Problem> {
    Ok(app.read_now(|view| Ok(cluster::nodes(view)?))?.value)
}

/// Returns the nodes to ask: all members, or only one.
pub fn members(app: &App, only: Option<&Reference<NodeId>>) -> Result<Vec<u64>, Problem> {
    let members = enrolled(app)?.into_iter().filter(|(_, node)| node.is_member()).map(|(id, _)| id);
    let members: BTreeSet<u64> = members.chain([app.node]).collect();
    match only.map(|node| resolve_locally(app, node, Place::Query("node"))).transpose()? {
        None => Ok(members.into_iter().collect()),
        Some(node) if members.contains(&node) => Ok(vec![node]),
        Some(node) => {
            Err(Problem::new(Code::InvalidParameter, format!("node: {node} is not one of {members:?}")))
        }
    }
}

#[cfg(test)]
mod tests {
    use shopnode_telemetry::store::Found;

    use super::Merged;

    #[tokio::test(start_paused = true)]
    async fn a_node_whose_disk_hangs_is_named_and_the_others_are_shown() {
        let search = |node| async move {
            if node == 1 {
                std::future::pending::<()>().await;
            }
            tokio::time::sleep(std::time::Duration::from_millis(100)).await;
            Ok(Found { records: vec![(1, "{}".to_owned())], ..Found::default() })
        };
        let mut merged = Merged::default();
        for _ in 0..2 {
            merged.gather(&[1, 2], search).await;
        }
        assert_eq!(Vec::from_iter(merged.records.iter().map(|record| record.node)), [2, 2]);
        assert_eq!(Vec::from_iter(merged.missing.iter().map(|missing| missing.node)), [1]);
    }
}
