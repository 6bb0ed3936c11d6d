//! The patterns by which an endpoint chooses events.

use shop::input::refused;
use shop::webhook::short_type;

use crate::{Checks, item};

const MAX_PATTERNS: usize = 100;

/// The shop's events: each noun with its verbs.
pub const EVENT_TYPES: &[(&str, &str)] = &[
    (
        "order",
        "placed confirmed cancel_requested canceled cancel_options expired completed reopened corrected edited erased \
         adjusted units_canceled email_resent payment_requested prepayment_requested \
         gift_cards_issued gift_cards_revoked gift_card_resent",
    ),
    ("fulfilment", "shipped delivered tracking_changed canceled"),
    ("label", "requested bought failed cancel_requested cancel_queued cancel_refused canceled tracked"),
    (
        "payment",
        "sending checkout_requested action_required clearing authorized captured failed voided cancel_requested canceled \
         reversed unknown unmatched",
    ),
    ("refund", "created succeeded failed canceled withheld classified"),
    ("dispute", "opened updated closed"),
    ("return", "requested approved received closed rejected canceled"),
    ("withdrawal", "declared accepted resolved"),
    ("invoice", "issued"),
    ("credit_note", "issued"),
    ("customer", "created updated erased"),
    ("business_application", "submitted approved declined"),
    ("subscriber", "subscribed unsubscribed erased"),
    ("product", "created updated deleted"),
    ("price", "changed"),
    ("category", "created updated deleted"),
    ("product_field", "updated deleted"),
    ("stock", "adjusted fulfilled low out back"),
    ("hold", "created committed released expired"),
    ("location", "created updated"),
    ("article", "saved deleted"),
    ("page", "saved deleted"),
    ("storefront", "updated"),
    ("theme", "published"),
    ("language", "updated"),
    ("notification", "queued sent failed retried"),
    ("sms", "sent failed retried"),
    ("passkey", "added removed refused"),
    ("client", "created revoked"),
    ("api_key", "created revoked"),
    ("app", "changed"),
    ("grant", "misused"),
    ("staff", "invited joined role_assigned disabled enabled removed"),
    ("role", "updated deleted"),
    ("settings", "updated"),
    ("invoice_settings", "updated"),
    ("return_settings", "updated"),
    ("job", "completed"),
    ("topic", "created"),
    ("shop", "restored"),
    ("node", "joined updated draining undrained removed"),
    ("token", "created revoked"),
    ("authority", "added retired"),
    ("autopilot", "updated"),
    ("cluster", "upgraded time_rewound"),
];

/// Returns the patterns as they are stored. One that no event can match is an error, because nothing would arrive.
pub fn read_patterns(checks: &mut Checks, typed: &[String]) -> Vec<String> {
    checks.length("/events", typed.len(), 1..=MAX_PATTERNS, "events");
    let mut patterns = Vec::new();
    for (at, typed) in typed.iter().enumerate().take(MAX_PATTERNS) {
        let typed = typed.trim();
        let pattern = short_type(typed).or(typed.strip_prefix("shopnode.")).unwrap_or(typed).to_owned();
        if let Err(expected) = check(&pattern) {
            checks.fail(item("/events", at), refused(typed, expected));
        } else if !patterns.contains(&pattern) {
            patterns.push(pattern);
        }
    }
    patterns
}

fn check(pattern: &str) -> Result<(), String> {
    if pattern == "*" || pattern.starts_with("topic:") {
        return Ok(());
    }
    let (noun, verb) = pattern.split_once('.').unwrap_or((pattern, ""));
    match EVENT_TYPES.iter().find(|(known, _)| *known == noun) {
        Some((_, verbs)) if verb == "*" || verbs.split(' ').any(|known| known == verb) => Ok(()),
        Some((_, verbs)) => {
            Err(format!("expected {noun}.* or one of these after the dot: {}", verbs.replace(' ', ", ")))
        }
        None => {
            Err("expected an event such as order.placed, a group such as order.*, topic:NAME, or *"
                .to_owned())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Checks, read_patterns};

    fn read(typed: &str) -> Result<Vec<String>, String> {
        let mut checks = Checks::new();
        let patterns = read_patterns(&mut checks, &[typed.to_owned()]);
        checks.finish().map(|()| patterns).map_err(|rejection| rejection.detail.into())
    }

    #[test]
    fn a_pattern_that_matches_nothing_is_refused() {
        assert_eq!(read(" shopnode.order.placed.v1").unwrap(), ["order.placed"]);
        assert!(read("order.paid").unwrap_err().contains("placed, confirmed"));
        assert!(["orders.*", "orders/create", "order", "ord*", ""].iter().all(|typed| read(typed).is_err()));
    }

    /// Every event has golden bytes under its type.
    #[test]
    fn every_event_of_the_shop_can_be_chosen() {
        let files =
            std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../shop/tests/golden")).unwrap();
        let text: String = files.map(|file| std::fs::read_to_string(file.unwrap().path()).unwrap()).collect();
        let kinds = text.lines().filter_map(|line| line.strip_prefix("event ")?.split(' ').next());
        let kinds = Vec::from_iter(kinds.filter(|kind| kind.starts_with("shopnode.")));
        let missing = Vec::from_iter(kinds.iter().filter(|kind| read(kind).is_err()));
        assert!(missing.is_empty() && kinds.len() > 90, "{missing:?}");
    }
}
