//! Finds API keys that expire soon.

use shop::Timestamp;
use shop::user::{ApiKey, ApiKeys};
use shopnode_api_types::cluster::FindingView;
use storage::{Fault, Read, Span, View};

use super::rules::finding;

const DAY_MS: u64 = 86_400_000;
/// The warning comes this long before a key expires, or after half of a shorter life.
const WARNING_MS: u64 = 14 * DAY_MS;
const MAX_FINDINGS: usize = 50;

pub fn find(view: &View<'_>, now: Timestamp) -> Result<Vec<FindingView>, Fault> {
    let mut expiring = Vec::new();
    for record in view.scan::<ApiKeys>(Span::all()) {
        let (id, key) = record?;
        if let Some(end) = near_end(&key, now) {
            expiring.push((end, id.to_string(), key.name));
        }
    }
    expiring.sort();
    let findings = expiring.into_iter().take(MAX_FINDINGS).map(|(end, id, name)| {
        let cause = format!("the API key {name:?} expires at {end}");
        FindingView { subject: Some(id), ..finding("api_key_expiring", None, cause, "shopctl client list") }
    });
    Ok(findings.collect())
}

/// Returns when a key expires, if that is soon. A key for a day or less is meant to expire.
fn near_end(key: &ApiKey, now: Timestamp) -> Option<Timestamp> {
    let end = key.expires_at.filter(|_| key.is_valid_at(now))?;
    let life_ms = end.since(key.created_at);
    (life_ms > DAY_MS && end.since(now) <= WARNING_MS.min(life_ms / 2)).then_some(end)
}

#[cfg(test)]
mod tests {
    use shop::testing::Harness;
    use shop::user::{CreateApiKey, Scope, Scopes};

    use super::{DAY_MS, find};

    #[test]
    fn a_key_is_reported_before_it_expires() {
        let mut shop = Harness::new();
        let start = shop.now();
        for (name, days) in [("year", Some(365)), ("week", Some(7)), ("day", Some(1)), ("lasting", None)] {
            shop.ok(CreateApiKey {
                name: name.into(),
                client: None,
                secret_sha256: [7; 32],
                scopes: Scopes::of(&[Scope::OrdersPlace]),
                expires_at: days.map(|days: u64| start.plus_millis(days * DAY_MS)),
            });
        }
        let count = |millis| find(&shop.view(), start.plus_millis(millis)).unwrap().len();
        assert_eq!(count(DAY_MS - 1), 0);
        for (day, expected) in [(3, 0), (4, 1), (7, 0), (350, 0), (351, 1), (365, 0)] {
            assert_eq!(count(day * DAY_MS), expected, "day {day}");
        }
    }
}
