//! The compaction lease: a lease in the state, so that one node of the cluster compacts at a time.
//!
//! It protects the disks of the cluster and keeps the other nodes fast. Two compactions at once do no harm; they can
//! happen when a holder was taken for dead and continues. So the lease fences nothing.

use shop::lease::TakeLease;
use shop::{Actor, Code, Outcome, broker};
use shopnode_base::terms::STORE;

use super::Resources;

pub(crate) const QUEUE: &str = "compaction";
/// The holder of a lease that was released.
const NOBODY: u64 = 0;

/// The lease, while this node holds it.
#[must_use]
pub struct CompactionLease {
    epoch: u64,
}

impl CompactionLease {
    /// Takes the lease if it is free or its holder does not answer. A lease from before a restart still belongs to
    /// this node.
    ///
    /// # Errors
    /// The reason why this node cannot take the lease, as text.
    pub async fn acquire(resources: &Resources) -> Result<CompactionLease, String> {
        let (holder, epoch) = holder_and_epoch(resources).await?;
        if holder != NOBODY
            && holder != resources.node
            && resources.replica.peers.status(holder).await.is_ok()
        {
            return Err(format!("node {holder} holds the compaction lease"));
        }
        Ok(CompactionLease { epoch: set_holder(resources, resources.node, epoch).await? })
    }

    /// Releases the lease for the other nodes. If that fails, [`CompactionLease::release_leftover`] does it later.
    pub async fn release(self, resources: &Resources) {
        if let Err(why) = set_holder(resources, NOBODY, self.epoch).await {
            tracing::warn!(why, "the compaction lease cannot be released yet");
        }
    }

    /// Releases a lease that this node holds from before a restart.
    pub async fn release_leftover(resources: &Resources) {
        if let Ok((holder, epoch)) = holder_and_epoch(resources).await
            && holder == resources.node
            && resources.replica.host.is_in_touch()
        {
            CompactionLease { epoch }.release(resources).await;
        }
    }
}

/// Returns the holder and the epoch, as far as this node has applied the log.
async fn holder_and_epoch(resources: &Resources) -> Result<(u64, u64), String> {
    let store = resources.replica.store.clone();
    let read = tokio::task::spawn_blocking(move || shop::lease::lease(&store.view().in_scope(STORE), QUEUE));
    let lease = read.await.map_err(|error| error.to_string())?.map_err(|fault| fault.to_string())?;
    Ok(lease.map_or((NOBODY, 0), |lease| (lease.holder, lease.epoch)))
}

/// Makes `holder` the holder, and returns the new epoch of the lease.
async fn set_holder(resources: &Resources, holder: u64, after_epoch: u64) -> Result<u64, String> {
    let take = TakeLease { queue: QUEUE.to_owned(), holder, after_epoch };
    let reply = resources.replica.proposer.run(Actor::Worker, take.into()).await;
    match reply.map_err(|error| error.to_string())?.result {
        Ok(Outcome::Broker(broker::Outcome::Lease(epoch))) => Ok(epoch),
        Ok(other) => Err(format!("unexpected outcome of a lease request: {other:?}")),
        Err(rejection) if rejection.code == Code::StaleEpoch => {
            Err("another node acquired the compaction lease first".to_owned())
        }
        Err(rejection) => Err(rejection.detail.into()),
    }
}
