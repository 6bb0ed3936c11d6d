//! Finds addresses whose requests are all rejected, such as scanners, and gives them a strict limit for some minutes. It never
//! shuts anybody out. One request that succeeds clears an address: people behind a shared address buy something.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use http::StatusCode;
use shopnode_base::config::RateLimitClass;

use crate::steps::rate_limit::{Caller, Keyed, LimitStatus};

/// The time in which refusals add up.
const WINDOW: Duration = Duration::from_secs(60);
/// More refusals than this in a row bring the strict limit.
const MAX_REFUSALS: u32 = 20;
const STRICT_FOR: Duration = Duration::from_secs(600);
const STRICT: RateLimitClass = RateLimitClass { per_minute: 30, burst: 10 };
/// The most addresses that are remembered. Others are not scored.
const MAX_CALLERS: usize = 16_384;
/// How often room is made for new addresses, at most.
const SWEEP_EVERY: Duration = Duration::from_secs(10);

pub struct Score {
    limit: Keyed,
    callers: Mutex<Callers>,
}

struct Callers {
    refused: HashMap<Caller, Refusals>,
    swept: Instant,
}

#[derive(Clone, Copy)]
struct Refusals {
    since: Instant,
    count: u32,
    strict_until: Option<Instant>,
}

impl Refusals {
    fn is_strict(&self, now: Instant) -> bool {
        self.strict_until.is_some_and(|until| now < until)
    }

    fn is_over(&self, now: Instant) -> bool {
        !self.is_strict(now) && now.saturating_duration_since(self.since) >= WINDOW
    }
}

impl Score {
    pub fn new() -> Option<Self> {
        let callers = Callers { refused: HashMap::new(), swept: Instant::now() };
        Some(Self { limit: Keyed::new("refusals", STRICT)?, callers: Mutex::new(callers) })
    }

    /// Counts a request against the strict limit, if its address has one.
    ///
    /// # Errors
    /// The status of the limit, when the request is over it.
    pub fn charge(&self, caller: Caller, now: Instant) -> Result<(), LimitStatus> {
        let is_strict = self.callers().refused.get(&caller).is_some_and(|refusals| refusals.is_strict(now));
        if is_strict { self.limit.charge(caller).map(drop) } else { Ok(()) }
    }

    /// Notes a response. Only answers that say something about the caller count.
    pub fn answered(&self, caller: Caller, status: StatusCode, now: Instant) {
        let mut callers = self.callers();
        match status.as_u16() {
            200..400 => {
                callers.refused.remove(&caller);
            }
            400 | 401 | 404 | 422 => callers.refuse(caller, now),
            _ => {}
        }
    }

    fn callers(&self) -> MutexGuard<'_, Callers> {
        self.callers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Callers {
    fn refuse(&mut self, caller: Caller, now: Instant) {
        if self.refused.len() >= MAX_CALLERS && !self.refused.contains_key(&caller) {
            if now.saturating_duration_since(self.swept) >= SWEEP_EVERY {
                self.swept = now;
                self.refused.retain(|_, refusals| !refusals.is_over(now));
            }
            if self.refused.len() >= MAX_CALLERS {
                return;
            }
        }
        let fresh = Refusals { since: now, count: 0, strict_until: None };
        let refusals = self.refused.entry(caller).or_insert(fresh);
        if refusals.is_over(now) {
            *refusals = fresh;
        }
        refusals.count = refusals.count.saturating_add(1);
        if refusals.count > MAX_REFUSALS {
            refusals.strict_until = Some(now + STRICT_FOR);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use http::StatusCode;

    use super::{Caller, MAX_CALLERS, STRICT, STRICT_FOR, Score, WINDOW};

    const SCANNER: Caller = Caller::Address(1, false);

    /// Returns how many of 100 requests pass.
    fn pass(score: &Score, now: Instant) -> usize {
        (0..100).filter(|_| score.charge(SCANNER, now).is_ok()).count()
    }

    fn refuse(score: &Score, times: u32, now: Instant) {
        (0..times).for_each(|_| score.answered(SCANNER, StatusCode::NOT_FOUND, now));
    }

    #[test]
    fn only_refusals_bring_a_strict_limit_for_minutes() {
        let score = Score::new().unwrap();
        let now = Instant::now();
        refuse(&score, 20, now);
        assert_eq!(pass(&score, now), 100);
        refuse(&score, 1, now);
        // The limit has the real clock, which may restore one request meanwhile.
        assert!((1..=STRICT.burst as usize + 1).contains(&pass(&score, now)));
        assert!(score.charge(Caller::Address(2, false), now).is_ok());
        assert_eq!(pass(&score, now + STRICT_FOR), 100);
    }

    #[test]
    fn a_success_or_a_pause_clears_an_address() {
        let score = Score::new().unwrap();
        let now = Instant::now();
        refuse(&score, 20, now);
        score.answered(SCANNER, StatusCode::OK, now);
        refuse(&score, 20, now);
        refuse(&score, 20, now + WINDOW);
        assert_eq!(pass(&score, now + WINDOW), 100);
    }

    #[test]
    fn memory_is_bounded() {
        let score = Score::new().unwrap();
        let now = Instant::now();
        for address in 0..MAX_CALLERS as u64 + 10 {
            score.answered(Caller::Address(address, true), StatusCode::NOT_FOUND, now);
        }
        assert_eq!(score.callers().refused.len(), MAX_CALLERS);
        let later = now + WINDOW + Duration::from_secs(1);
        score.answered(SCANNER, StatusCode::NOT_FOUND, later);
        assert_eq!(score.callers().refused.len(), 1);
    }
}
