//! Sends commands to the consensus core in batches. Commands that arrive while a batch is on its way to a
//! majority wait for the next batch. They share a message to the core, an append, its fsyncs, a message to
//! each peer and a batch of apply.
//!
//! Neither a single command nor a full batch waits. This is Nagle's algorithm (RFC 896) for a log.

use std::time::Duration;

use openraft::{impls::ProgressResponder, raft::ClientWriteResult};
use tokio::{
    sync::mpsc,
    time::{Instant, timeout_at},
};

use crate::{
    gathering::{FULL_BATCH, Gathering},
    types::{Command, Raft, TypeConfig},
};

/// The longest time that a command waits for the batch before it. If a round trip takes longer, the batches
/// overlap.
const MAX_WAIT: Duration = Duration::from_millis(5);

/// The longest time that a command waits for others to join its batch.
const MAX_GATHER: Duration = Duration::from_millis(2);

/// The most commands in one batch.
const MAX_BATCH: usize = 1024;

/// The core's answer to a command.
pub(crate) type ProposalResult = ClientWriteResult<TypeConfig>;

/// A command on its way to the core, and the channel for its outcome.
struct Proposal {
    command: Command,
    reply: ProgressResponder<TypeConfig, ProposalResult>,
}

/// Submits commands to the batcher.
#[derive(Clone)]
pub(crate) struct ProposalSender {
    proposals: mpsc::UnboundedSender<Proposal>,
    gathering: Gathering,
}

/// Collects commands, and sends them to the core batch by batch.
pub(crate) struct ProposalBatcher {
    queue: mpsc::UnboundedReceiver<Proposal>,
    gathering: Gathering,
}

/// Creates a batcher and its sender. The permits in [`crate::launch::Inner::pending`] limit the queue between
/// them.
pub(crate) fn proposal_batcher() -> (ProposalSender, ProposalBatcher) {
    let (proposals, queue) = mpsc::unbounded_channel();
    let gathering = Gathering::new();
    (ProposalSender { proposals, gathering: gathering.clone() }, ProposalBatcher { queue, gathering })
}

/// The batcher has ended and accepts no more commands.
pub(crate) struct Stopped;

impl ProposalSender {
    /// Adds a command to the next batch and waits until it is applied. After this call the command may take
    /// effect, even if the caller stops waiting.
    pub(crate) async fn write(&self, command: Command) -> Result<ProposalResult, Stopped> {
        let (reply, outcome) = ProgressResponder::complete_only();
        self.proposals.send(Proposal { command, reply }).map_err(|_| Stopped)?;
        self.gathering.add().await;
        outcome.await.map_err(|_| Stopped)
    }
}

impl ProposalBatcher {
    /// Sends batch after batch to the core, until the core ends or the last sender is dropped.
    pub(crate) async fn run(self, raft: Raft) {
        let ProposalBatcher { mut queue, gathering } = self;
        let mut committed = raft.watch_commit_progress();
        let mut batch = Vec::new();
        let mut previous = None;
        while queue.recv_many(&mut batch, MAX_BATCH).await > 0 {
            // The wait begins only when there is a next batch, so that a single command sets no timer.
            if let Some((last, deadline)) = previous.take()
                && batch.len() < FULL_BATCH
            {
                let gathered_by = Instant::now() + MAX_GATHER;
                let due = async {
                    // After the deadline this batch no longer waits. The previous one is slow, or it never commits
                    // because this node does not lead.
                    let _ = timeout_at(deadline, committed.wait_until_ge(&last)).await;
                    let _ = timeout_at(gathered_by, gathering.complete()).await;
                };
                tokio::select! {
                    biased;
                    () = due => {}
                    () = gathering.full() => {}
                }
            }
            // This comes first, so that a command that misses this batch counts for the next one.
            gathering.begin_after(batch.len() + queue.len());
            while batch.len() < MAX_BATCH
                && let Ok(proposal) = queue.try_recv()
            {
                batch.push(proposal);
            }
            for Proposal { command, reply } in batch.drain(..) {
                // The core runs on this thread, so the whole batch is in its queue before it continues.
                if raft.client_write_ff(command, Some(reply)).await.is_err() {
                    return;
                }
            }
            // The core answers this after the commands in its queue.
            let Ok(last) = raft.with_raft_state(|state| state.log_ids.last().cloned()).await else { return };
            previous = Some((last, Instant::now() + MAX_WAIT));
        }
    }
}
