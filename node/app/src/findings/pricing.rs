//! Finds pricing rules that need a decision from the merchant.

use shop::Timestamp;
use shop::pricing::promotion::Promotions;
use shop::pricing::tax::Tax;
use shop::version::GUEST_LIMITS_SINCE;
use shopnode_api_types::cluster::FindingView;
use storage::{Fault, Read, Span, View};

/// The maximum number of promotions that are examined.
pub(super) const MAX_PROMOTIONS: usize = 5_000;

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

/// Asks the owners before an upgrade makes guests sign in for a promotion.
pub fn promotion_open_to_guests(
    view: &View<'_>,
    now: Timestamp,
    active_version: u32,
) -> Result<Option<FindingView>, Fault> {
    if active_version >= GUEST_LIMITS_SINCE {
        return Ok(None);
    }
    for entry in view.scan::<Promotions>(Span::all()).take(MAX_PROMOTIONS) {
        let (name, promotion) = entry?;
        if promotion.is_unlimited_for_guests(now) {
            let cause = format!(
                "once the upgrade is finalized, guests must sign in to get promotion {name}, so that its limit per customer holds: set `guests` to `refused` or `allowed`"
            );
            let found =
                finding("promotion_open_to_guests", cause, "shopctl explain promotion_open_to_guests");
            return Ok(Some(FindingView { subject: Some(name.to_string()), ..found }));
        }
    }
    Ok(None)
}
