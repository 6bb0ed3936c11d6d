//! Finds pricing rules that need a decision from the merchant.

use shop::Timestamp;
use shop::cluster::raise;
use shop::pricing::promotion::Promotions;
use shop::pricing::tax::Tax;
use shop::version::GUEST_LIMITS_SINCE;
use shopnode_api_types::cluster::FindingView;
use storage::{Fault, Read, Span, View};

/// A new shop passes through all versions within this time.
const FOUNDING_MS: u64 = 60_000;
/// How long after the finalization the owners are still asked about guests.
const ASKING_MS: u64 = 30 * 24 * 60 * 60_000;

pub fn find(view: &View<'_>, now: Timestamp) -> Result<Vec<FindingView>, Fault> {
    let mut findings = Vec::from_iter(tax_rates_outdated(view)?);
    findings.extend(super::references::find(view, now)?);
    Ok(findings)
}

pub(super) fn finding(code: &str, cause: String, command: &str) -> FindingView {
    FindingView {
        code: code.to_owned(),
        node: None,
        subject: None,
        cause: cause.into(),
        since: None,
        command: command.to_owned(),
    }
}

fn tax_rates_outdated(view: &View<'_>) -> Result<Option<FindingView>, Fault> {
    let corrections = view.get::<Tax>(&())?.map(|table| table.urgent_corrections()).unwrap_or_default();
    Ok(corrections.first().map(|first| {
        let cause =
            format!("outdated tax rates: {}, for example in {}", corrections.len(), first.rate().area);
        finding("tax_rates_outdated", cause, "shopctl tax correct")
    }))
}

/// Asks the owners about a promotion for which an upgrade makes guests sign in.
pub fn promotion_open_to_guests(
    view: &View<'_>,
    now: Timestamp,
    active_version: u32,
) -> Result<Option<FindingView>, Fault> {
    let mut when = "once the upgrade is finalized";
    if active_version >= GUEST_LIMITS_SINCE {
        let raised_at = |version: u32| raise(view, version).map(|found| found.map(|raise| raise.at));
        let raises = raised_at(GUEST_LIMITS_SINCE - 1)?.zip(raised_at(GUEST_LIMITS_SINCE)?);
        if !raises.is_some_and(|(earlier, finalized)| is_recent_upgrade(earlier, finalized, now)) {
            return Ok(None);
        }
        when = "since the upgrade";
    }
    for entry in view.scan::<Promotions>(Span::all()) {
        let (name, promotion) = entry?;
        if promotion.is_unlimited_for_guests(now) {
            let cause = format!(
                "{when}, guests must sign in to get promotion {name}, so that its limit per customer holds: set `guests` to `refused` or `allowed`"
            );
            let found =
                finding("promotion_open_to_guests", cause, "shopctl explain promotion_open_to_guests");
            return Ok(Some(FindingView { subject: Some(name.to_string()), ..found }));
        }
    }
    Ok(None)
}

fn is_recent_upgrade(earlier_raise: Timestamp, finalized: Timestamp, now: Timestamp) -> bool {
    finalized.since(earlier_raise) > FOUNDING_MS && now.since(finalized) < ASKING_MS
}

#[cfg(test)]
mod tests {
    use shop::Timestamp;

    use super::is_recent_upgrade;

    #[test]
    fn only_an_upgraded_shop_is_asked_after_the_finalization() {
        let day = |number: u64| Timestamp::from_millis(number * 24 * 60 * 60_000);
        assert!(is_recent_upgrade(day(1), day(100), day(129)));
        assert!(!is_recent_upgrade(day(1), day(100), day(130)));
        assert!(!is_recent_upgrade(day(100), day(100), day(100)));
    }
}
