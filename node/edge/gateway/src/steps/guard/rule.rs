//! One rule as a node evaluates it, and its counters.

use std::borrow::Cow;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};

use http::header::HOST;
use http::{HeaderMap, HeaderName, Method};
use percent_encoding::percent_decode_str;
use shop::guard::{GuardRule, is_reserved};
use shopnode_base::config::{Cidr, RateLimitClass};

use crate::steps::rate_limit::{Caller, Keyed, LimitStatus, RouteClass, is_asset, multiplied};

/// How many assets an address may load for each request that a rule allows.
const ASSETS_PER_PAGE: u32 = 50;
/// This many requests may always arrive at once, if the rule allows them in a minute. A click can cause a form, a
/// redirect and a page.
const MIN_BURST: u32 = 20;

/// The parts of a request that rules judge.
pub struct Asked<'a> {
    pub method: &'a Method,
    pub path: &'a str,
    /// The path without its language, and [`decoded`].
    pub page: Cow<'a, str>,
    /// HTTP/2 has this in place of `Host`.
    pub authority: Option<&'a str>,
    pub headers: &'a HeaderMap,
    pub address: IpAddr,
    pub country: Option<&'a str>,
}

/// Routes decode their parameters, so `/products/%74ea` is the page `/products/tea`.
pub fn decoded(path: &str) -> Cow<'_, str> {
    percent_decode_str(path).decode_utf8_lossy()
}

pub struct Rule {
    pub rule: GuardRule,
    /// The rule's path, [`decoded`].
    prefix: String,
    network: Option<Cidr>,
    header: Option<(HeaderName, String)>,
    seen: Arc<Seen>,
}

/// What stays when only the action of a rule changes.
struct Seen {
    limit: Option<Keyed>,
    /// `None` if the rule names assets. They then count towards `limit`.
    asset_limit: Option<Keyed>,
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
        let seen = known.map_or_else(|| Arc::new(Seen::new(rule)), |known| known.seen.clone());
        let prefix = decoded(rule.path.as_deref().unwrap_or("/")).into_owned();
        Some(Self { rule: rule.clone(), prefix, network, header, seen })
    }

    /// Returns whether a request meets all conditions.
    pub fn is_for(&self, asked: &Asked<'_>) -> bool {
        // HEAD runs the handler of GET.
        let is_method = |method: &str| {
            method == asked.method.as_str() || (method == "GET" && asked.method == Method::HEAD)
        };
        self.is_for_path(asked)
            && self.rule.method.as_deref().is_none_or(is_method)
            && self.network.is_none_or(|network| network.contains(asked.address))
            && self.rule.country.as_deref().is_none_or(|country| asked.country == Some(country))
            && self.header.as_ref().is_none_or(|(name, value)| {
                asked.headers.get_all(name).iter().any(|found| found.as_bytes() == value.as_bytes())
                    || (name == HOST && asked.authority == Some(value))
            })
    }

    fn is_for_path(&self, asked: &Asked<'_>) -> bool {
        // The error page and the staff's sign-in need these styles and scripts.
        let is_shared = asked.method.is_safe()
            && asked.path.strip_prefix("/assets/").is_some_and(|name| !name.contains('/'));
        let may_apply = match is_shared {
            true => self.prefix.starts_with("/assets"),
            false => !is_reserved(asked.path) || self.rule.path.as_deref().is_some_and(is_reserved),
        };
        may_apply && (asked.page.starts_with(&self.prefix) || decoded(asked.path).starts_with(&self.prefix))
    }

    /// Counts a request of the rule against the limit of its caller.
    ///
    /// # Errors
    /// The status of the limit if the request is over it, or nothing if the rule has no limit.
    pub fn charge(&self, caller: Caller, asked: &Asked<'_>) -> Result<(), Option<LimitStatus>> {
        let is_asset = RouteClass::of(asked.method, asked.path) == RouteClass::Asset;
        match self.seen.asset_limit.as_ref().filter(|_| is_asset).or(self.seen.limit.as_ref()) {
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
    fn new(rule: &GuardRule) -> Self {
        let class = rule.per_minute.map(|per_minute| {
            let in_ten_seconds = per_minute.div_ceil(6);
            RateLimitClass { per_minute, burst: in_ten_seconds.max(MIN_BURST).min(per_minute) }
        });
        let limit = class.and_then(|class| Keyed::new("guard", class));
        let asset_limit = class
            .filter(|_| !rule.path.as_deref().is_some_and(is_asset))
            .and_then(|class| Keyed::new("guard", multiplied(class, ASSETS_PER_PAGE)));
        Self { limit, asset_limit, refused: Mutex::new(LastHour { minutes: [0; 60], newest: 0 }) }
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
