//! Polls a connection again at once if it has woken itself.
//!
//! hyper passes a request's body to the handler through a channel, although both run in one task. So the task wakes
//! itself. tokio takes that as a yield: it puts the task at the end of the queue, and wakes another thread to steal it.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};
use std::task::{Context, Poll, Wake, Waker};

use futures::task::AtomicWaker;

/// The most polls in a row. After that the task yields, so that other connections get their turn.
const MAX_POLLS: usize = 3;

/// The future waits, and a wake-up must reach its task.
const WAITING: u8 = 0;
const POLLING: u8 = 1;
/// The future is to be polled again, and that is already arranged.
const WOKEN: u8 = 2;

#[derive(Default)]
struct Signal {
    state: AtomicU8,
    task: AtomicWaker,
}

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if self.state.swap(WOKEN, Ordering::AcqRel) == WAITING {
            self.task.wake();
        }
    }
}

/// Awaits `future`. A wake-up during a poll leads to another poll, without the scheduler.
pub async fn repoll<F: Future>(mut future: Pin<&mut F>) -> F::Output {
    let signal = Arc::new(Signal::default());
    let waker = Waker::from(Arc::clone(&signal));
    poll_fn(|context| {
        signal.task.register(context.waker());
        for _ in 0..MAX_POLLS {
            // A swap, so that this poll sees what happened before the last wake-up.
            signal.state.swap(POLLING, Ordering::AcqRel);
            let polled = future.as_mut().poll(&mut Context::from_waker(&waker));
            let wait =
                || signal.state.compare_exchange(POLLING, WAITING, Ordering::AcqRel, Ordering::Acquire);
            if polled.is_ready() || wait().is_ok() {
                return polled;
            }
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await
}

#[cfg(test)]
mod tests {
    use std::cell::{Cell, RefCell};
    use std::pin::pin;

    use super::*;

    #[derive(Default)]
    struct Wakes(AtomicU8);

    impl Wake for Wakes {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    #[test]
    fn the_task_is_woken_only_from_outside_or_after_many_polls() {
        let own_wakes = Cell::new(1);
        let polls = Cell::new(0);
        let kept = RefCell::new(None);
        let inner = pin!(poll_fn(|context| {
            polls.set(polls.get() + 1);
            kept.replace(Some(context.waker().clone()));
            if own_wakes.get() > 0 {
                own_wakes.set(own_wakes.get() - 1);
                context.waker().wake_by_ref();
            }
            Poll::<()>::Pending
        }));
        let wakes = Arc::new(Wakes::default());
        let waker = Waker::from(Arc::clone(&wakes));
        let mut outer = pin!(repoll(inner));
        let mut poll = || assert!(outer.as_mut().poll(&mut Context::from_waker(&waker)).is_pending());
        let counts = || (polls.get(), wakes.0.load(Ordering::Relaxed));

        poll();
        assert_eq!(counts(), (2, 0));
        kept.take().unwrap().wake();
        assert_eq!(counts(), (2, 1));
        own_wakes.set(100);
        poll();
        assert_eq!(counts(), (2 + MAX_POLLS, 2));
    }
}
