//! Runs a worker's calls to one provider between its passes: a job starts as soon as [`Pace`] allows it.
//!
//! A pass adds jobs and collects results. Nothing here must survive a crash, because the state still has the work.

use std::collections::{BTreeSet, VecDeque};
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio_util::task::AbortOnDropHandle;
use tracing::{Instrument, warn};

use crate::context::WorkerContext;
use crate::pace::{Load, Pace};

/// The most jobs that wait. A later pass finds the work that did not fit.
const MAX_WAITING: usize = 20_000;
/// The most jobs that run at once, unless `workers.parallel` sets a limit.
const MAX_RUNNING: usize = 512;
/// Jobs start only this long after a pass, so that a node that has lost its lease soon stops calling.
const RENEWED_FOR: Duration = Duration::from_secs(1);
/// One in this many starts goes to the backlog, so that urgent jobs cannot starve it.
const BACKLOG_TURN: u32 = 4;

/// Decides which waiting job starts next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Urgency {
    /// Somebody is looking at a screen. The newest goes first, because that person is the most likely to be still there.
    Urgent,
    /// The oldest goes first.
    Backlog,
}

type Job<T> = Box<dyn FnOnce() -> BoxFuture<'static, (T, Load)> + Send>;

/// Jobs with results of type `T`. No key is in the pipeline twice. Dropping it aborts the running jobs.
pub struct Pipeline<K, T> {
    shared: Arc<Shared<K, T>>,
    _driver: AbortOnDropHandle<()>,
}

struct Shared<K, T> {
    state: Mutex<State<K, T>>,
    changed: Notify,
}

struct State<K, T> {
    urgent: VecDeque<(K, Job<T>)>,
    backlog: VecDeque<(K, Job<T>)>,
    waiting: BTreeSet<K>,
    /// The keys of jobs that run, or whose results were not collected.
    started: BTreeSet<K>,
    results: Vec<(K, Option<T>)>,
    pace: Pace,
    starts: u32,
    renewed_at: Instant,
}

impl<K: Ord + Copy + Send + 'static, T: Send + 'static> Pipeline<K, T> {
    /// `kind` names the provider in metrics, such as `mail`. Each result wakes the context's worker.
    pub fn new(context: &WorkerContext, kind: &str) -> Self {
        let limit = Some(context.settings.parallel as usize).filter(|limit| *limit > 0);
        let state = Mutex::new(State::new(limit.unwrap_or(MAX_RUNNING), Instant::now()));
        let shared = Arc::new(Shared { state, changed: Notify::new() });
        let driver = drive(shared.clone(), context.clone(), kind.to_owned(), limit);
        Self { shared, _driver: AbortOnDropHandle::new(tokio::spawn(driver.in_current_span())) }
    }

    /// Lets jobs start for another moment. Call it in each pass that has a fence.
    pub fn renew(&self) {
        let mut state = self.shared.lock();
        state.renewed_at = Instant::now();
        if !state.waiting.is_empty() {
            self.shared.changed.notify_one();
        }
    }

    /// As [`Pace::set_share`], for work that several nodes share.
    pub fn set_share(&self, own: usize, all: usize) {
        self.shared.lock().pace.set_share(own, all);
    }

    /// Adds a job, unless its key is in the pipeline or too many wait. An urgent job displaces one that has a long wait
    /// ahead.
    pub fn push<F>(&self, key: K, urgency: Urgency, job: impl FnOnce() -> F + Send + 'static)
    where
        F: Future<Output = (T, Load)> + Send + 'static,
    {
        self.shared.lock().push(key, urgency, Box::new(move || job().boxed()));
        self.shared.changed.notify_one();
    }

    /// Returns whether the key's job waits, runs, or has a result that was not collected.
    pub fn contains(&self, key: &K) -> bool {
        self.shared.lock().contains(key)
    }

    /// Returns the number of jobs that have not started.
    pub fn waiting(&self) -> usize {
        self.shared.lock().waiting.len()
    }

    /// Returns whether a matching job runs, or has a result that was not collected.
    pub fn has_started(&self, matches: impl Fn(&K) -> bool) -> bool {
        self.shared.lock().started.iter().any(matches)
    }

    /// Drops the jobs that have not started.
    pub fn drop_waiting(&self) {
        let mut state = self.shared.lock();
        state.urgent.clear();
        state.backlog.clear();
        state.waiting.clear();
    }

    /// Returns the results since the last call. `None` is the result of a job that panicked.
    pub fn collect(&self) -> Vec<(K, Option<T>)> {
        let mut state = self.shared.lock();
        let results = std::mem::take(&mut state.results);
        for (key, _) in &results {
            state.started.remove(key);
        }
        results
    }
}

impl<K, T> Shared<K, T> {
    fn lock(&self) -> MutexGuard<'_, State<K, T>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<K: Ord + Copy, T> State<K, T> {
    fn new(max_running: usize, now: Instant) -> Self {
        Self {
            urgent: VecDeque::new(),
            backlog: VecDeque::new(),
            waiting: BTreeSet::new(),
            started: BTreeSet::new(),
            results: Vec::new(),
            pace: Pace::new(max_running, now),
            starts: 0,
            renewed_at: now,
        }
    }

    fn contains(&self, key: &K) -> bool {
        self.waiting.contains(key) || self.started.contains(key)
    }

    fn push(&mut self, key: K, urgency: Urgency, job: Job<T>) {
        let is_full = self.waiting.len() >= MAX_WAITING;
        if self.contains(&key) || (is_full && urgency == Urgency::Backlog) {
            return;
        }
        if is_full
            && let Some((displaced, _)) =
                self.backlog.pop_back().or_else(|| self.urgent.remove(MAX_WAITING / 2))
        {
            self.waiting.remove(&displaced);
        }
        self.waiting.insert(key);
        match urgency {
            Urgency::Urgent => self.urgent.push_back((key, job)),
            Urgency::Backlog => self.backlog.push_back((key, job)),
        }
    }

    /// Returns when the next job may start; `None` until something changes.
    fn next_start(&self, now: Instant) -> Option<Instant> {
        let may_start = !self.waiting.is_empty() && now.duration_since(self.renewed_at) < RENEWED_FOR;
        self.pace.next_start(!self.urgent.is_empty()).filter(|_| may_start)
    }

    fn start(&mut self, now: Instant) -> Option<(K, Job<T>)> {
        self.next_start(now).filter(|at| *at <= now)?;
        // The place beyond the window is for urgent jobs alone.
        let is_in_window = self.pace.next_start(false).is_some();
        self.starts += u32::from(is_in_window);
        let (key, job) = if is_in_window && self.starts >= BACKLOG_TURN {
            self.starts = 0;
            self.backlog.pop_front().or_else(|| self.urgent.pop_front())?
        } else {
            self.urgent.pop_back().or_else(|| self.backlog.pop_front())?
        };
        self.waiting.remove(&key);
        self.started.insert(key);
        self.pace.start(now);
        Some((key, job))
    }
}

/// Starts jobs and records their results. `limit` is the configured maximum of running jobs.
async fn drive<K: Ord + Copy + Send + 'static, T: Send + 'static>(
    shared: Arc<Shared<K, T>>,
    context: WorkerContext,
    kind: String,
    mut limit: Option<usize>,
) {
    let mut tasks = JoinSet::new();
    loop {
        // A node that is cut off cannot know whether its lease still holds. Its next pass renews the pipeline.
        let is_in_touch = context.is_in_touch();
        let next_start = {
            let mut state = shared.lock();
            let now = Instant::now();
            while is_in_touch && let Some((key, job)) = state.start(now) {
                let job = AssertUnwindSafe(async move { job().await }).catch_unwind();
                tasks.spawn(job.map(move |result| (key, result.ok())).in_current_span());
            }
            context.metrics.shop.pipeline(&kind, tasks.len(), state.waiting.len());
            if let Some(parallel) = limit.take_if(|limit| state.waiting.len() > *limit * 50) {
                warn!(kind, parallel, "calls are queueing: set workers.parallel = 0 to remove its limit");
            }
            state.next_start(now).filter(|_| is_in_touch)
        };
        let timer = async { tokio::time::sleep_until(next_start.unwrap_or_else(Instant::now).into()).await };
        tokio::select! {
            Some(Ok((key, ended))) = tasks.join_next() => {
                let (result, load) = ended.unzip();
                let mut state = shared.lock();
                state.pace.finish(load.unwrap_or_default(), Instant::now());
                state.results.push((key, result));
                context.wake();
            }
            () = shared.changed.notified() => {}
            () = timer, if next_start.is_some() => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use futures::FutureExt;

    use super::{Job, Load, MAX_WAITING, RENEWED_FOR, State, Urgency};

    fn job() -> Job<()> {
        Box::new(|| async { ((), Load::Unknown) }.boxed())
    }

    fn start_all(state: &mut State<usize, ()>, now: Instant) -> Vec<usize> {
        std::iter::from_fn(|| state.start(now).map(|(key, _)| key)).collect()
    }

    #[test]
    fn the_newest_urgent_job_goes_first_and_the_backlog_still_moves() {
        let now = Instant::now();
        let mut state = State::new(512, now);
        (0..10).for_each(|key| state.push(key, Urgency::Backlog, job()));
        (10..15).for_each(|key| state.push(key, Urgency::Urgent, job()));
        assert_eq!(start_all(&mut state, now), [14, 13, 12, 0, 11, 10, 1, 2]);
        // The window is full, and one of these keys is running.
        [14, 20].into_iter().for_each(|key| state.push(key, Urgency::Urgent, job()));
        assert_eq!(start_all(&mut state, now), [20]);
        assert_eq!(state.waiting.len(), 7);
    }

    #[test]
    fn a_full_pipeline_takes_only_urgent_jobs() {
        let now = Instant::now();
        let mut state = State::new(1, now);
        (0..=MAX_WAITING).for_each(|key| state.push(key, Urgency::Backlog, job()));
        assert!(!state.contains(&MAX_WAITING));
        state.push(MAX_WAITING, Urgency::Urgent, job());
        assert_eq!((state.waiting.len(), state.contains(&(MAX_WAITING - 1))), (MAX_WAITING, false));
        assert_eq!(start_all(&mut state, now), [MAX_WAITING]);
    }

    #[test]
    fn nothing_starts_long_after_the_last_pass() {
        let now = Instant::now();
        let mut state = State::new(512, now);
        state.push(1, Urgency::Urgent, job());
        assert!(state.start(now + RENEWED_FOR).is_none());
        assert!(state.start(now + RENEWED_FOR / 2).is_some());
    }
}
