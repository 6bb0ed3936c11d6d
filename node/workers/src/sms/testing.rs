//! Lets tests of other crates read the messages that the shop would send.

#![allow(clippy::unwrap_used, reason = "test support")]

use shop::sms::{Message, State};

/// Returns the text messages that follow from all events so far.
pub fn texts(view: &storage::View<'_>, now: shop::Timestamp) -> Vec<String> {
    let compose = |item: &shop::sms::Item| {
        let state = State::Pending { since: now, next_at: now };
        let due = Message { kind: item.kind, order: item.order, created_at: now, tries: 0, state };
        super::compose::text(view, &due).unwrap().unwrap().body
    };
    super::derive::after(view, 0, now, usize::MAX).unwrap().items.iter().map(compose).collect()
}
