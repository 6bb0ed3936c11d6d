//! Lets requests for pages wait for a place among the requests in flight. A sale begins with a burst that the node works off in
//! seconds, and a browser does not retry by itself.

use std::time::Duration;

use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore};

use super::load::Importance;

const MAX_WAITING: usize = 16_384;
const TRY_EVERY: Duration = Duration::from_millis(2);

pub struct Overflow {
    waiting: Semaphore,
    /// Of each importance, only the request that has waited longest tries to enter. In a single queue, a buyer would wait
    /// behind guests, for whom there is room much later.
    first: [Mutex<()>; 3],
}

impl Default for Overflow {
    fn default() -> Self {
        Self { waiting: Semaphore::new(MAX_WAITING), first: Default::default() }
    }
}

impl Overflow {
    /// Returns the place that `enter` finds, or `None` if too many wait or the time is over.
    pub async fn wait(
        &self,
        importance: Importance,
        at_most: Duration,
        enter: impl Fn() -> Option<OwnedSemaphorePermit>,
    ) -> Option<OwnedSemaphorePermit> {
        let _waiting = self.waiting.try_acquire().ok()?;
        let entered = async move {
            let _first = self.first[importance as usize].lock().await;
            loop {
                if let Some(slot) = enter() {
                    return slot;
                }
                tokio::time::sleep(TRY_EVERY).await;
            }
        };
        tokio::time::timeout(at_most, entered).await.ok()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use futures::FutureExt;

    use super::{Duration, Importance, Overflow, Semaphore};

    #[tokio::test]
    async fn a_buyer_does_not_wait_behind_a_guest() {
        let overflow = Overflow::default();
        let long = Duration::from_secs(600);
        let mut guest = Box::pin(overflow.wait(Importance::Browsing, long, || None));
        assert!(guest.as_mut().now_or_never().is_none());
        let enter = || Arc::new(Semaphore::new(1)).try_acquire_owned().ok();
        assert!(overflow.wait(Importance::Paying, long, enter).now_or_never().flatten().is_some());
    }
}
