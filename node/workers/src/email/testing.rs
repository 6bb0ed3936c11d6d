//! Lets tests of other crates read the messages that the shop would send.

#![allow(clippy::unwrap_used, reason = "test support")]

use shop::email::Notification;
use shopnode_integrations::email::templates::Rendered;

use super::derive;

/// Returns the emails that follow from all events so far, as they would be sent now.
pub fn emails(view: &storage::View<'_>, now: shop::Timestamp) -> Vec<Rendered> {
    let items = derive::after(view, 0, now, shop::VERSIONS.most, usize::MAX).unwrap().0.items;
    let compose = |item: &shop::email::Item| {
        let state = shop::email::State::Pending { next_at: now };
        let due = Notification { kind: item.kind, order: item.order, created_at: now, tries: 0, state };
        super::compose::mail(view, item.seq, &due, "shop.example").unwrap().unwrap().content
    };
    items.iter().map(compose).collect()
}
