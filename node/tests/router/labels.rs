//! Runs the calls of the worker for labels, which the harness does not start.

use futures::future::BoxFuture;
use shop::ids::LabelId;
use shop::label::{QUEUE, queries};
use shop::lease::{AcquireLease, Fence, lease};
use shop::{Command, Timestamp};
use shopnode_base::terms::STORE;
use shopnode_cluster::services::Core;
use shopnode_workers::labels::{Host, Job};

use crate::Harness;

/// The number says how many milliseconds its clock is ahead of the leader's.
struct Worker<'a>(&'a Harness, u64);

impl Host for Worker<'_> {
    fn time(&self) -> Timestamp {
        self.0.app.clock.now().plus_millis(self.1)
    }

    fn job(&self, label: LabelId) -> anyhow::Result<Job> {
        Ok(Job::read(&self.0.core.store().view().in_scope(STORE), label)?)
    }

    fn commit(&self, command: Command) -> BoxFuture<'_, anyhow::Result<()>> {
        self.0.run(command);
        Box::pin(async { Ok(()) })
    }
}

/// Makes the next call for each label that has one, whether or not it is due.
pub async fn work(harness: &Harness) {
    work_ahead(harness, 0).await;
}

pub async fn work_ahead(harness: &Harness, ahead_ms: u64) {
    harness.run(AcquireLease { queue: QUEUE.into(), holder: 1 });
    let view = || harness.core.store().view().in_scope(STORE);
    let fence = Fence { queue: QUEUE.into(), epoch: lease(&view(), QUEUE).unwrap().unwrap().epoch };
    let lanes = queries::lanes(&view()).unwrap();
    let labels = Vec::from_iter(lanes.iter().flat_map(|lane| queries::queued(&view(), lane, 250).unwrap()));
    let worker = Worker(harness, ahead_ms);
    for (_, label) in labels {
        let _ = worker
            .job(label)
            .unwrap()
            .advance(&worker, &harness.app.connections, fence.clone())
            .await
            .unwrap();
    }
}
