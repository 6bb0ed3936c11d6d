//! One limit for many callers in bounded memory: the generic cell rate algorithm (ITU-T I.371, annex A). It keeps one
//! number for each caller, the theoretical arrival time: when the caller has its full burst again.
//!
//! Requests at other nodes move that time too. It may move beyond what this node would have admitted; the caller then
//! has a debt and has to wait. So a caller that uses all nodes gets the same rate as a caller that uses one.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};

use shopnode_base::config::RateLimitClass;

use super::Caller;

/// The most callers with an entry of their own. The rest share one limit.
const MAX_CALLERS: usize = 65_536;
/// The most callers whose next request is known to be rejected.
const MAX_REFUSED: usize = 4_096;
/// The most callers whose usage waits to be published to the other nodes.
const MAX_UNPUBLISHED: usize = 16_384;
/// After this many requests, the entries of callers with a full burst are removed.
const SWEEP_EVERY: u32 = 4_096;
/// The greatest debt, in bursts. It allows for one burst on each of this many other nodes.
const MAX_DEBT_BURSTS: u64 = 8;

pub struct Keyed {
    name: &'static str,
    burst: u32,
    per_minute: u32,
    started: Instant,
    callers: Mutex<Callers>,
    /// Until when a caller is rejected, for [`Keyed::check`].
    refused_until: Mutex<HashMap<Caller, Instant>>,
}

#[derive(Default)]
struct Callers {
    /// The theoretical arrival time, in nanoseconds after the start.
    arrivals: HashMap<Caller, u64>,
    /// Requests that this node admitted and has not published yet.
    unpublished: HashMap<Caller, u32>,
    since_sweep: u32,
}

/// The status of a caller's limit.
#[derive(Debug, Clone)]
pub struct LimitStatus {
    pub name: &'static str,
    pub burst: u32,
    per_minute: u32,
    remaining: u32,
    /// Seconds until the next request is admitted.
    pub wait_s: u64,
}

impl Keyed {
    /// Returns `None` when the class has no limit.
    pub fn new(name: &'static str, class: RateLimitClass) -> Option<Self> {
        if class.per_minute == 0 || class.burst == 0 {
            return None;
        }
        Some(Self {
            name,
            burst: class.burst,
            per_minute: class.per_minute,
            started: Instant::now(),
            callers: Mutex::default(),
            refused_until: Mutex::new(HashMap::new()),
        })
    }

    /// Counts one request.
    ///
    /// # Errors
    /// The status of the limit, when the request is over it.
    pub fn charge(&self, caller: Caller) -> Result<LimitStatus, LimitStatus> {
        self.charge_at(caller, self.now_ns())
    }

    fn charge_at(&self, caller: Caller, now_ns: u64) -> Result<LimitStatus, LimitStatus> {
        let cost_ns = self.cost_ns();
        let room_ns = self.room_ns();
        let mut callers = self.callers();
        let caller = callers.bounded(caller, now_ns);
        let arrival_ns = callers.arrivals.get(&caller).copied().unwrap_or(0).max(now_ns) + cost_ns;
        let used_ns = arrival_ns - now_ns;
        if used_ns > room_ns {
            drop(callers);
            let wait = Duration::from_nanos(used_ns - room_ns);
            self.remember_refusal(caller, wait);
            return Err(self.status(0, wait));
        }
        callers.arrivals.insert(caller, arrival_ns);
        callers.note_unpublished(caller);
        Ok(self.status(((room_ns - used_ns) / cost_ns) as u32, Duration::ZERO))
    }

    /// Counts requests that another node admitted. The caller may get a debt.
    pub fn charge_elsewhere(&self, caller: Caller, requests: u32) {
        self.charge_elsewhere_at(caller, requests, self.now_ns());
    }

    fn charge_elsewhere_at(&self, caller: Caller, requests: u32, now_ns: u64) {
        let mut callers = self.callers();
        let caller = callers.bounded(caller, now_ns);
        let arrival_ns = callers.arrivals.get(&caller).copied().unwrap_or(0).max(now_ns);
        let spent_ns = self.cost_ns().saturating_mul(u64::from(requests));
        let deepest_ns = now_ns.saturating_add(self.room_ns().saturating_mul(MAX_DEBT_BURSTS));
        let owed_ns = arrival_ns.saturating_add(spent_ns).min(deepest_ns.max(arrival_ns));
        callers.arrivals.insert(caller, owed_ns);
    }

    /// Takes the usage that was not yet published to the other nodes, of at most `limit` callers.
    pub fn take_unpublished(&self, limit: usize) -> Vec<(Caller, u32)> {
        let mut callers = self.callers();
        let taken: Vec<_> =
            callers.unpublished.iter().take(limit).map(|(caller, spent)| (*caller, *spent)).collect();
        for (caller, _) in &taken {
            callers.unpublished.remove(caller);
        }
        taken
    }

    /// Checks whether the next request would be rejected. It counts nothing.
    ///
    /// # Errors
    /// The status of the limit, when a request was rejected a moment ago and the next one would be too.
    pub fn check(&self, caller: Caller) -> Result<(), LimitStatus> {
        let Ok(mut refused) = self.refused_until.lock() else { return Ok(()) };
        let Some(until) = refused.get(&caller) else { return Ok(()) };
        let wait = until.saturating_duration_since(Instant::now());
        if wait.is_zero() {
            refused.remove(&caller);
            return Ok(());
        }
        Err(self.status(0, wait))
    }

    #[cfg(test)]
    pub fn knows(&self, caller: Caller) -> bool {
        self.callers().arrivals.contains_key(&caller)
    }

    fn remember_refusal(&self, caller: Caller, wait: Duration) {
        let Ok(mut refused) = self.refused_until.lock() else { return };
        let now = Instant::now();
        if refused.len() >= MAX_REFUSED {
            refused.retain(|_, until| *until > now);
        }
        if refused.len() < MAX_REFUSED {
            refused.insert(caller, now + wait);
        }
    }

    fn callers(&self) -> MutexGuard<'_, Callers> {
        // The maps hold only numbers, so a panic cannot leave them inconsistent.
        self.callers.lock().unwrap_or_else(|poisoned| poisoned.into_inner())
    }

    fn now_ns(&self) -> u64 {
        self.started.elapsed().as_nanos() as u64
    }

    /// Returns the time that restores the allowance for one request.
    fn cost_ns(&self) -> u64 {
        60_000_000_000 / u64::from(self.per_minute)
    }

    /// Returns the time that restores the allowance for the whole burst.
    fn room_ns(&self) -> u64 {
        self.cost_ns() * u64::from(self.burst)
    }

    fn status(&self, remaining: u32, wait: Duration) -> LimitStatus {
        let wait_s = wait.as_millis().div_ceil(1_000) as u64;
        LimitStatus { name: self.name, burst: self.burst, per_minute: self.per_minute, remaining, wait_s }
    }
}

impl Callers {
    /// Returns the caller itself, or [`Caller::Everybody`] when there are too many callers.
    fn bounded(&mut self, caller: Caller, now_ns: u64) -> Caller {
        self.since_sweep += 1;
        if self.since_sweep >= SWEEP_EVERY {
            self.since_sweep = 0;
            self.arrivals.retain(|_, arrival_ns| *arrival_ns > now_ns);
        }
        let is_known = self.arrivals.contains_key(&caller);
        if !is_known && self.arrivals.len() >= MAX_CALLERS { Caller::Everybody } else { caller }
    }

    fn note_unpublished(&mut self, caller: Caller) {
        let is_full = self.unpublished.len() >= MAX_UNPUBLISHED;
        match self.unpublished.entry(caller) {
            Entry::Occupied(mut spent) => *spent.get_mut() = spent.get().saturating_add(1),
            Entry::Vacant(_) if is_full => {}
            Entry::Vacant(first) => {
                first.insert(1);
            }
        }
    }
}

impl LimitStatus {
    /// Returns the value of `RateLimit-Policy`: the burst and its time window.
    pub fn policy(&self) -> String {
        format!("\"{}\";q={};w={}", self.name, self.burst, self.window_s())
    }

    /// Returns the value of `RateLimit`: the remaining requests, and the seconds that restore the whole burst.
    pub fn limit(&self) -> String {
        let back_s = self.seconds_for(self.burst - self.remaining.min(self.burst));
        format!("\"{}\";r={};t={back_s}", self.name, self.remaining)
    }

    /// Returns the time that restores the allowance for the whole burst.
    pub fn window_s(&self) -> u64 {
        self.seconds_for(self.burst).max(1)
    }

    fn seconds_for(&self, requests: u32) -> u64 {
        (u64::from(requests) * 60).div_ceil(u64::from(self.per_minute))
    }
}

#[cfg(test)]
mod tests {
    use shopnode_base::config::RateLimitClass;

    use super::{Caller, Keyed, MAX_CALLERS};

    const MS: u64 = 1_000_000;

    fn keyed(per_minute: u32, burst: u32) -> Keyed {
        Keyed::new("test", RateLimitClass { per_minute, burst }).unwrap()
    }

    #[test]
    fn a_burst_passes_and_then_one_waits() {
        let keyed = keyed(1, 3);
        let caller = Caller::Address(1, false);
        for left in [2, 1, 0] {
            assert_eq!(
                keyed.charge(caller).unwrap().limit().split(';').nth(1),
                Some(format!("r={left}").as_str())
            );
        }
        assert!(keyed.check(caller).is_ok());
        let refused = keyed.charge(caller).unwrap_err();
        assert!(refused.wait_s > 0 && refused.wait_s <= 60);
        assert_eq!(refused.policy(), "\"test\";q=3;w=180");
        assert!(keyed.check(caller).is_err());
        assert!(keyed.charge(Caller::Address(2, false)).is_ok(), "another caller has a limit of its own");
    }

    #[test]
    fn what_was_spent_comes_back_with_time() {
        let keyed = keyed(600, 2);
        let caller = Caller::Address(1, false);
        let mut admitted_at = Vec::new();
        for now_ms in 0..1_000 {
            if keyed.charge_at(caller, now_ms * MS).is_ok() {
                admitted_at.push(now_ms);
            }
        }
        assert_eq!(admitted_at, [0, 1, 100, 200, 300, 400, 500, 600, 700, 800, 900]);
    }

    /// The documented overshoot: `n` nodes admit at most `n` bursts at once, and after that the rate of one node.
    #[test]
    fn a_caller_who_uses_all_nodes_gets_the_rate_of_one() {
        const NODES: usize = 3;
        let per_minute = 600;
        let burst = 20;
        let seconds = 60;
        let nodes: Vec<Keyed> = (0..NODES).map(|_| keyed(per_minute, burst)).collect();
        let caller = Caller::Address(1, false);
        let mut admitted = 0;
        for now_ms in 0..seconds * 1_000 {
            for node in &nodes {
                admitted += u64::from(node.charge_at(caller, now_ms * MS).is_ok());
            }
            if now_ms % 500 == 499 {
                exchange(&nodes, now_ms * MS);
            }
        }
        let rate = u64::from(per_minute) * seconds / 60;
        // Each node may admit what one round restores, before it learns of the other nodes. This is a debt later.
        let within_a_round = NODES as u64 * u64::from(per_minute) / 120;
        let most = rate + NODES as u64 * u64::from(burst) + within_a_round;
        assert!(admitted <= most, "{admitted} of at most {most}");
        assert!(admitted >= rate, "{admitted} of at least {rate}: a debt is owed once");
    }

    fn exchange(nodes: &[Keyed], now_ns: u64) {
        let published: Vec<_> = nodes.iter().map(|node| node.take_unpublished(100)).collect();
        for (to, node) in nodes.iter().enumerate() {
            for (from, spent) in published.iter().enumerate() {
                for (caller, requests) in spent.iter().filter(|_| from != to) {
                    node.charge_elsewhere_at(*caller, *requests, now_ns);
                }
            }
        }
    }

    #[test]
    fn a_debt_is_bounded() {
        let keyed = keyed(60, 1);
        let caller = Caller::Address(1, false);
        keyed.charge_elsewhere_at(caller, u32::MAX, 0);
        let refused = keyed.charge_at(caller, 0).unwrap_err();
        assert_eq!(refused.wait_s, 8);
        assert!(keyed.charge_at(caller, 8_000 * MS).is_ok());
    }

    #[test]
    fn memory_is_bounded_whoever_comes() {
        let keyed = keyed(1, 1);
        for address in 0..MAX_CALLERS as u64 + 5_000 {
            let _ = keyed.charge(Caller::Address(address, true));
        }
        assert!(keyed.callers().arrivals.len() <= MAX_CALLERS + 1);
        assert!(keyed.callers().unpublished.len() <= super::MAX_UNPUBLISHED);
        assert!(keyed.charge(Caller::Address(u64::MAX, true)).is_err(), "late comers share one limit");
    }

    #[test]
    fn no_limit_is_no_limiter() {
        assert!(Keyed::new("test", RateLimitClass { per_minute: 0, burst: 1 }).is_none());
    }
}
