//! Lets tests of other crates read the messages that the shop would send.

#![allow(clippy::unwrap_used, reason = "test support")]

use shop::email::Notification;
use shopnode_integrations::email::templates::Rendered;
use shopnode_theme::Themes;

use super::compose::{self, Site};
use super::derive;

/// Returns the emails that follow from all events so far, as they would be sent now.
pub fn emails(view: &storage::View<'_>, now: shop::Timestamp) -> Vec<Rendered> {
    linked_emails(view, now, None)
}

/// As [`emails`], with the links to files.
pub fn linked_emails(
    view: &storage::View<'_>,
    now: shop::Timestamp,
    downloads: Option<&shopnode_auth::GuestTokens>,
) -> Vec<Rendered> {
    let items = derive::after(view, 0, now, shop::VERSIONS.most, usize::MAX).unwrap().0.items;
    composed(view, now, downloads, &items)
}

/// Returns these emails, also of kinds that follow from no event.
pub fn composed(
    view: &storage::View<'_>,
    now: shop::Timestamp,
    downloads: Option<&shopnode_auth::GuestTokens>,
    items: &[shop::email::Item],
) -> Vec<Rendered> {
    let site = Site {
        themes: &Themes::default(),
        domain: "shop.example",
        base: downloads.map(|_| "https://shop.example"),
        console: None,
        token: None,
        downloads,
        lists_unsigned_files: false,
    };
    let compose = |item: &shop::email::Item| {
        let state = shop::email::State::Pending { next_at: now };
        let due = Notification { kind: item.kind, order: item.order, created_at: now, tries: 0, state };
        compose::mail(view, item.seq, &due, &site).unwrap().ok().map(|mail| mail.content)
    };
    items.iter().filter_map(compose).collect()
}

/// Returns the notices that are due at `now`, each with its email unless it no longer applies.
pub fn notices(
    view: &storage::View<'_>,
    now: shop::Timestamp,
    links: &shopnode_auth::SubscriptionLinks,
) -> Vec<(shop::ids::NoticeId, Option<shopnode_integrations::email::Mail>)> {
    let compose = |id| {
        let notice = storage::Read::get::<shop::subscriber::Notices>(view, &id).unwrap().unwrap();
        let draft =
            compose::notice::draft(view, id, &notice, &Themes::default(), "https://shop.example", links, now);
        (id, draft.unwrap().map(|draft| draft.render(id, "shop.example", 0).unwrap()))
    };
    shop::subscriber::queries::due(view, now, 100).unwrap().into_iter().map(compose).collect()
}
