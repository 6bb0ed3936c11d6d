//! Searches the logs, spans and samples that a node keeps.
//!
//! The request is a version byte and a [`Query`] as JSON. The response is a [`SearchResult`] as JSON.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use net::NodeId;
use shopnode_telemetry::store::{Found, Query, SEARCH_LIMIT, Store};
use tokio::time::{Instant, sleep};

use super::{Peers, Shared, kind};

const VERSION: u8 = 1;
/// After this time without a result, the node is asked whether it is there at all.
const PATIENCE: Duration = Duration::from_millis(750);

/// What a node has found, or why not. The reason continues "node 2 …".
pub type SearchResult = Result<Found, String>;

impl Peers {
    /// Lets all nodes search this node's store. Only the first call has an effect.
    pub fn set_telemetry(&self, store: Arc<Store>) {
        self.0.telemetry.get_or_init(|| store);
    }

    /// Searches at `node`, which may be this one.
    pub async fn search(&self, node: NodeId, query: &Query) -> SearchResult {
        if node == self.node() {
            return self.0.search(query.clone()).await;
        }
        let deadline = Instant::now() + SEARCH_LIMIT + PATIENCE;
        let is_gone = async {
            sleep(PATIENCE).await;
            self.statuses(vec![node]).await.values().all(Result::is_err)
        };
        tokio::select! {
            biased;
            answer = self.call(node, kind::SEARCH, encode(query), deadline) => {
                let answer = answer.map_err(|error| format!("does not respond: {error}"))?;
                serde_json::from_slice(&answer).map_err(|error| format!("responded in an unknown format: {error}"))?
            }
            true = is_gone => Err("does not respond".to_owned()),
        }
    }
}

impl Shared {
    async fn search(&self, query: Query) -> SearchResult {
        self.telemetry
            .get()
            .ok_or("stores no logs or traces: its telemetry.keep_mb is 0")?
            .search(query)
            .await
    }
}

fn encode(query: &Query) -> Bytes {
    [vec![VERSION], serde_json::to_vec(query).unwrap_or_default()].concat().into()
}

/// Returns the answer to the request `body`.
pub(super) async fn answer(shared: &Shared, body: &[u8]) -> Result<Bytes, String> {
    let query = body.strip_prefix(&[VERSION]).ok_or("unknown version of a search request")?;
    let query = serde_json::from_slice(query).map_err(|error| error.to_string())?;
    serde_json::to_vec(&shared.search(query).await).map(Bytes::from).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use shopnode_telemetry::store::{Condition, Count, Found, Kind, Query, Test, Wanted};

    use super::{SearchResult, encode};

    fn json(value: impl serde::Serialize) -> String {
        serde_json::to_string(&value).unwrap()
    }

    #[test]
    fn the_bytes_never_change() {
        let conditions = vec![Condition::equals("a", "b")];
        let golden = concat!(
            "\x01",
            r#"{"kind":"Logs","since_us":0,"until_us":9,"conditions":"#,
            r#"[{"field":"a","test":{"OneOf":["b"]},"is_negated":false}],"wanted":{"Newest":5}}"#
        );
        assert_eq!(encode(&Query { until_us: 9, conditions, ..Query::newest(Kind::Logs, 5) }), golden);
        assert_eq!(json([Kind::Spans, Kind::Samples, Kind::Rollups]), r#"["Spans","Samples","Rollups"]"#);
        let wanted = [Wanted::Oldest(1), Wanted::Counts { by: Vec::new(), step_us: 2 }];
        assert_eq!(json(wanted), r#"[{"Oldest":1},{"Counts":{"by":[],"step_us":2}}]"#);
        let tests = [Test::Contains, Test::ContainsAnyCase, Test::Matches].map(|test| test(String::new()));
        assert_eq!(json(tests), r#"[{"Contains":""},{"ContainsAnyCase":""},{"Matches":""}]"#);
        assert_eq!(json(Test::Between(1.0, 2.0)), r#"{"Between":[1.0,2.0]}"#);
        let counts = vec![Count { values: Vec::new(), step: 2, records: 3 }];
        let found: SearchResult = Ok(Found { records: vec![(1, "{}".into())], counts, is_cut: true });
        let golden =
            r#"{"Ok":{"records":[[1,"{}"]],"counts":[{"values":[],"step":2,"records":3}],"is_cut":true}}"#;
        assert_eq!(json(found), golden);
    }
}
