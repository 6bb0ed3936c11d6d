//! One rule as a node evaluates it, and its counters.

use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};

use http::{HeaderMap, HeaderName, Method};
use shop::guard::GuardRule;
use shopnode_base::config::{Cidr, RateLimitClass};

use crate::steps::rate_limit::{Caller, Keyed, LimitStatus};

/// The parts of a request that rules judge.
pub struct Asked<'a> {
    pub method: &'a Method,
    pub path: &'a str,
    pub headers: &'a HeaderMap,
    pub address: IpAddr,
    pub country: Option<&'a str>,
}

pub struct Rule {
    pub rule: GuardRule,
    network: Option<Cidr>,
    header: Option<(HeaderName, String)>,
    seen: Arc<Seen>,
}

/// What stays when only the action of a rule changes.
struct Seen {
    limit: Option<Keyed>,
    refused: Mutex<LastHour>,
}

impl Rule {
    /// Returns `None`, and logs it, if the node cannot read the rule. `known` is the same rule with another action.
    pub fn new(rule: &GuardRule, known: Option<&Rule>) -> Option<Self> {
        let network = rule.network.as_deref().map(str::parse::<Cidr>).transpose();
        let header = rule.header.as_ref().map(|header| {
            HeaderName::try_from(header.name.as_str()).map(|name| (name, header.value.clone()))
        });
        let (Ok(network), Ok(header)) = (network, header.transpose()) else {
            tracing::warn!(rule = rule.name, "a guard rule cannot be parsed and is skipped");
            return None;
        };
        let seen = known.map_or_else(|| Arc::new(Seen::new(rule.per_minute)), |known| known.seen.clone());
        Some(Self { rule: rule.clone(), network, header, seen })
    }

    /// Returns whether a request meets all conditions.
    pub fn is_for(&self, asked: &Asked<'_>) -> bool {
        self.rule.reaches(asked.path)
            && self.rule.method.as_deref().is_none_or(|method| method == asked.method.as_str())
            && self.network.is_none_or(|network| network.contains(asked.address))
            && self.rule.country.as_deref().is_none_or(|country| asked.country == Some(country))
            && self.header.as_ref().is_none_or(|(name, value)| {
                asked.headers.get_all(name).iter().any(|found| found.as_bytes() == value.as_bytes())
            })
    }

    /// Counts a request of the rule against the limit of its caller.
    ///
    /// # Errors
    /// The status of the limit if the request is over it, or nothing if the rule has no limit.
    pub fn charge(&self, caller: Caller) -> Result<(), Option<LimitStatus>> {
        match &self.seen.limit {
            Some(limit) => limit.charge(caller).map(drop).map_err(Some),
            None => Err(None),
        }
    }

    /// Counts a refusal.
    pub fn count(&self, minute: u64) {
        self.seen.refused.lock().unwrap_or_else(PoisonError::into_inner).add(minute);
    }

    pub fn refused_last_hour(&self, minute: u64) -> u64 {
        self.seen.refused.lock().unwrap_or_else(PoisonError::into_inner).sum(minute)
    }
}

impl Seen {
    fn new(per_minute: Option<u32>) -> Self {
        // A page sends several requests at once, so ten seconds' worth may come together.
        let limit = per_minute.and_then(|per_minute| {
            Keyed::new("guard", RateLimitClass { per_minute, burst: per_minute.div_ceil(6) })
        });
        Self { limit, refused: Mutex::new(LastHour { minutes: [0; 60], newest: 0 }) }
    }
}

/// A number for each of the last 60 minutes.
struct LastHour {
    minutes: [u32; 60],
    newest: u64,
}

impl LastHour {
    fn add(&mut self, minute: u64) {
        self.pass_to(minute);
        let count = &mut self.minutes[(minute % 60) as usize];
        *count = count.saturating_add(1);
    }

    fn sum(&mut self, minute: u64) -> u64 {
        self.pass_to(minute);
        self.minutes.iter().copied().map(u64::from).sum()
    }

    fn pass_to(&mut self, minute: u64) {
        for passed in 1..=minute.saturating_sub(self.newest).min(60) {
            self.minutes[((self.newest + passed) % 60) as usize] = 0;
        }
        self.newest = self.newest.max(minute);
    }
}

#[cfg(test)]
mod tests {
    use super::LastHour;

    #[test]
    fn an_hour_later_nothing_is_left() {
        let mut hour = LastHour { minutes: [0; 60], newest: 0 };
        for minute in [0, 0, 1, 59] {
            hour.add(minute);
        }
        assert_eq!(hour.sum(59), 4);
        assert_eq!(hour.sum(60), 2);
        assert_eq!(hour.sum(61), 1);
        assert_eq!(hour.sum(1_000), 0);
    }
}
