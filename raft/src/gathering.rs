//! Tells the proposal batcher when a batch is worth sending.
//!
//! A quick disk commits a batch before a busy gateway has read the next few requests. Batches then stay small just
//! when CPU time is scarce. So a batch stays open while the thread of its first command has other tasks ready.

use tokio::sync::watch;

/// A batch of this size waits for nothing. With larger ones, the gateway, the log and apply would take turns instead
/// of working side by side.
pub(crate) const FULL_BATCH: usize = 24;

/// The state of the next batch. Clones share it.
#[derive(Clone)]
pub(crate) struct Gathering(watch::Sender<NextBatch>);

#[derive(Default)]
struct NextBatch {
    commands: usize,
    expects_more: bool,
}

impl Gathering {
    pub(crate) fn new() -> Gathering {
        Gathering(watch::Sender::new(NextBatch::default()))
    }

    /// Begins the next batch. After a single command, the next one is likely to be alone too, and does not wait.
    pub(crate) fn begin_after(&self, commands: usize) {
        self.0.send_replace(NextBatch { commands: 0, expects_more: commands > 1 });
    }

    /// Counts a command that is already in the queue.
    pub(crate) async fn add(&self) {
        let mut opens = false;
        self.0.send_if_modified(|next| {
            next.commands += 1;
            opens = next.commands == 1 && next.expects_more;
            next.commands == FULL_BATCH
        });
        if opens {
            // tokio continues here after the tasks that are ready.
            tokio::task::yield_now().await;
            self.0.send_if_modified(|next| next.commands > 0 && std::mem::take(&mut next.expects_more));
        }
    }

    pub(crate) async fn full(&self) {
        self.until(|next| next.commands >= FULL_BATCH).await;
    }

    /// Returns when no further command is expected. It needs a time limit: the first command's caller may have left.
    pub(crate) async fn complete(&self) {
        self.until(|next| !next.expects_more).await;
    }

    async fn until(&self, is_reached: fn(&NextBatch) -> bool) {
        let mut next = self.0.subscribe();
        // It cannot fail, because `self` has the sender.
        let _ = next.wait_for(is_reached).await;
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures::FutureExt;

    use super::{FULL_BATCH, Gathering};

    #[tokio::test]
    async fn single_commands_do_not_wait() {
        let gathering = Gathering::new();
        gathering.begin_after(1);
        assert!(gathering.add().now_or_never().is_some());
        assert!(gathering.complete().now_or_never().is_some());
    }

    #[tokio::test]
    async fn a_batch_is_open_until_its_first_caller_runs_again() {
        let gathering = Gathering::new();
        gathering.begin_after(2);
        let mut first = pin!(gathering.add());
        let mut complete = pin!(gathering.complete());
        assert!(first.as_mut().now_or_never().is_none());
        gathering.add().await;
        assert!(complete.as_mut().now_or_never().is_none());
        first.await;
        assert!(complete.now_or_never().is_some());
    }

    #[tokio::test]
    async fn the_command_that_fills_a_batch_ends_the_wait() {
        let gathering = Gathering::new();
        let mut full = pin!(gathering.full());
        for _ in 0..FULL_BATCH {
            assert!(full.as_mut().now_or_never().is_none());
            gathering.add().await;
        }
        assert!(full.now_or_never().is_some());
    }
}
