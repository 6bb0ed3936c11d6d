//! Asks another node to compact its state.

use bytes::Bytes;
use net::{NetError, NodeId};
use tokio::time::Instant;

use super::{Peers, kind};

const VERSION: u8 = 1;

impl Peers {
    /// Sets the function that handles such requests of other nodes. Only the first call has an effect.
    pub fn on_compact(&self, handle: impl Fn() + Send + Sync + 'static) {
        // An error means that the function is already set.
        let _ = self.0.on_compact.set(Box::new(handle));
    }

    /// Asks `node` to compact its state. The node answers at once, and compacts when it is its turn.
    ///
    /// # Errors
    /// When the node does not answer, or is of a version that does not know the request.
    pub async fn compact(&self, node: NodeId, deadline: Instant) -> Result<(), NetError> {
        self.call(node, kind::COMPACT, Bytes::from_static(&[VERSION]), deadline).await.map(drop)
    }
}

/// Returns the answer to the request `body`.
pub(super) fn answer(handle: Option<&super::OnCompact>, body: &[u8]) -> Result<Bytes, String> {
    if body.first() != Some(&VERSION) {
        return Err("unknown version of a compaction request".to_owned());
    }
    let handle = handle.ok_or_else(|| "this node is starting".to_owned())?;
    handle();
    Ok(Bytes::new())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::answer;
    use crate::peers::OnCompact;

    #[test]
    fn only_a_question_that_is_understood_is_heard() {
        let heard = Arc::new(AtomicU32::new(0));
        let handle: OnCompact = Box::new({
            let heard = heard.clone();
            move || {
                heard.fetch_add(1, Ordering::Relaxed);
            }
        });
        assert_eq!(answer(Some(&handle), &[1]), Ok(bytes::Bytes::new()));
        assert!(answer(Some(&handle), &[2]).is_err() && answer(Some(&handle), &[]).is_err());
        assert!(answer(None, &[1]).is_err());
        assert_eq!(heard.load(Ordering::Relaxed), 1);
    }
}
