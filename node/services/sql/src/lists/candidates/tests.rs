use rusqlite::Connection;
use serde_json::json;
use shop::catalog::Slug;
use shop::ids::SubscriberId;
use shop::order::testing::lines;
use shop::pricing::promotion::{Promotion, Promotions};
use shop::storefront::{SetRedirects, Target};
use shop::subscriber::{Consent, EmailKey, EraseSubscriber, ImportSubscriber, Source, Status, Unsubscribe};
use shop::{Private, Timestamp, VERSIONS};
use shopnode_api_types::pricing::PromotionState;
use shopnode_api_types::storefront::redirect_text;
use storage::{Direction, Key};

use super::{Criteria, candidates};
use crate::testing::Bench;

fn all<K: Key + Clone>(db: &Connection, criteria: &Criteria, direction: Direction) -> Vec<K> {
    let mut keys = Vec::new();
    let mut after = None;
    loop {
        let found = candidates::<K>(db, criteria, after.as_ref(), direction).unwrap();
        keys.extend(found.items);
        after = found.next;
        if after.is_none() {
            return keys;
        }
    }
}

fn subscribe(bench: &mut Bench, email: &str) {
    bench.desk.harness.active_version = VERSIONS.most;
    let now = bench.desk.harness.now();
    let consent = Consent {
        requested_at: now,
        source: Source::Api,
        language: "en".into(),
        wording: "News".into(),
        allows_reminders: false,
    };
    bench.desk.harness.ok(ImportSubscriber { email: Private(email.into()), consent, confirmed_at: now });
}

#[tokio::test]
async fn only_the_texts_with_a_part_are_candidates_in_the_order_of_the_state() {
    let mut bench = Bench::new();
    bench.desk.harness.active_version = VERSIONS.most;
    let long = format!("/{}", "long-".repeat(40));
    let mut paths = Vec::from_iter((0..40).map(|number| format!("/old/{number}")));
    paths
        .extend(["/a\"b\"c", "/grüße", "/山田太郎", "/abc-bcd", "/50%_off", long.as_str()].map(String::from));
    let target = Target { url: "/New".into() };
    // The rows are written in another order than that of their keys.
    for some in paths.rchunks(20) {
        let redirects = some.iter().map(|path| (path.clone(), Some(target.clone()))).collect();
        bench.desk.harness.ok(SetRedirects { redirects });
        bench.catch_up().await;
    }
    paths.sort();
    let checked = bench.read(move |db| {
        let usual = ["old", "old/1", "/old/7", "new", "7", "山田", "山田太", "üße", "nothing", long.as_str()];
        let odd = ["abcd", "a\"b\"", "%_o", "_", "old\0", "\0\0\0", "old OR new", "old*"];
        for part in usual.into_iter().chain(odd) {
            let criteria = Criteria::Redirects { part: part.into(), path: "/old/7".into() };
            let mut expected = paths.clone();
            expected.retain(|path| path == "/old/7" || redirect_text(path, &target).contains(part));
            assert_eq!(all::<String>(db, &criteria, Direction::Forward), expected, "{part}");
            expected.reverse();
            assert_eq!(all::<String>(db, &criteria, Direction::Reverse), expected, "{part}");
        }
        Ok(())
    });
    checked.await.unwrap();
}

#[tokio::test]
async fn subscribers_are_narrowed_by_status_and_address() {
    let mut bench = Bench::new();
    for number in 0..12 {
        subscribe(&mut bench, &format!("reader-{number}@example.com"));
    }
    bench.catch_up().await;
    bench.desk.harness.ok(Unsubscribe { email: Private("reader-10@example.com".into()) });
    let checked = bench.read(|db| {
        for (part, status, count) in [
            ("", Some(Status::Pending), 0),
            ("", Some(Status::Subscribed), 11),
            ("", Some(Status::Unsubscribed), 1),
            ("der-1", None, 3),
            ("der-1", Some(Status::Subscribed), 2),
            ("example", Some(Status::Unsubscribed), 1),
            ("2@", Some(Status::Subscribed), 1),
        ] {
            let criteria = Criteria::Subscribers { part: part.into(), status };
            assert_eq!(
                all::<SubscriberId>(db, &criteria, Direction::Reverse).len(),
                count,
                "{part} {status:?}"
            );
        }
        Ok(())
    });
    checked.await.unwrap();
}

#[tokio::test]
async fn an_erased_subscriber_is_in_no_byte_of_any_file() {
    let mut bench = Bench::new();
    bench.catch_up().await;
    // The mailbox is one trigram, and the first of its script, so the index stores it whole too.
    let email = "жук@example.com";
    for address in ["ada@example.com", email, "bob@example.com"] {
        subscribe(&mut bench, address);
    }
    let directory = bench.directory.path().join("sql");
    let is_stored = || {
        let mut files = std::fs::read_dir(&directory).unwrap();
        files.any(|file| {
            String::from_utf8_lossy(&std::fs::read(file.unwrap().path()).unwrap()).contains("жук")
        })
    };
    bench.catch_up().await;
    assert!(is_stored());
    bench.desk.harness.ok(EraseSubscriber { email: EmailKey::of(email) });
    bench.catch_up().await;
    assert!(!is_stored());
}

#[tokio::test]
async fn promotions_are_narrowed_by_all_but_their_uses() {
    let mut bench = Bench::new();
    let now = Timestamp::from_millis(1_000_000);
    let later = now.plus_millis(1);
    let plain = json!({"name": "plain", "kind": "order_percentage", "percent": "10"});
    let plain: Promotion = serde_json::from_value(plain).unwrap();
    for (name, promotion) in [
        ("active", Promotion { from: Some(now), until: Some(later), ..plain.clone() }),
        ("ended", Promotion { until: Some(now), paused: true, ..plain.clone() }),
        ("limited", Promotion { max_uses: Some(1), ..plain.clone() }),
        ("paused", Promotion { from: Some(later), paused: true, ..plain.clone() }),
        ("scheduled", Promotion { from: Some(later), ..plain }),
    ] {
        let name: Slug = name.parse().unwrap();
        bench.desk.write::<Promotions>(&name, &Promotion { name: name.clone(), ..promotion });
    }
    // The read model follows commands.
    bench.desk.place(lines(&[("TEA-1", 1)]));
    let checked = bench.read(move |db| {
        for (part, state, expected) in [
            ("", PromotionState::Active, "active limited"),
            ("", PromotionState::Scheduled, "scheduled"),
            ("", PromotionState::Paused, "paused"),
            ("", PromotionState::Ended, "ended limited"),
            ("MIT", PromotionState::Active, "limited"),
            ("MIT", PromotionState::Paused, ""),
        ] {
            let criteria = Criteria::Promotions { part: part.into(), owner: None, state: Some(state), now };
            let names = all::<Slug>(db, &criteria, Direction::Forward);
            assert_eq!(
                Vec::from_iter(names.iter().map(Slug::as_str)).join(" "),
                expected,
                "{part} {state:?}"
            );
        }
        Ok(())
    });
    checked.await.unwrap();
}
