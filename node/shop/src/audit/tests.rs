use std::collections::BTreeSet;
use std::net::IpAddr;

use storage::{Read, Span, Value};

use super::record::told_as;
use super::testing::replay_golden_logs;
use super::{
    ADDRESS_MILLIS, Change, Changes, DEFAULT_DAYS, Entry, FurtherChanges, Kept, MAX_CHANGES, Operation,
    Retention, RetentionTable, SetRetention, TellOperation, Trail, TrailBySubject, TrimTrail, queries,
};
use crate::actor::Actor;
use crate::catalog::commands::fixtures::{create, tea};
use crate::catalog::{CreateCategory, DeleteCategory, UpdateCategory, UpsertProducts};
use crate::cluster::SetAutopilot;
use crate::ids::{ApiKeyId, ClientId, CustomerId, RequestId, StaffId};
use crate::lease::Fence;
use crate::order::testing::{Desk, lines};
use crate::storefront::{SetRedirects, Target};
use crate::tables;
use crate::testing::Harness;
use crate::user::UpdateCustomer;
use crate::user::commands::fixtures::{create_customer, personal};

const KEY: Actor = Actor::ApiKey(ApiKeyId([1; 16]));
const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

fn harness() -> Harness {
    let mut harness = Harness::new();
    harness.active_version = 8;
    harness.actor = KEY;
    harness.address = Some(IpAddr::from([192, 0, 2, 7]));
    harness
}

fn entries(harness: &Harness) -> Vec<(u64, Entry)> {
    harness.view().scan::<Trail>(Span::all()).map(|row| row.unwrap()).collect()
}

fn changes(harness: &Harness) -> Vec<Change> {
    harness.view().scan::<Changes>(Span::all()).map(|row| row.unwrap().1).collect()
}

fn category(title: &str) -> CreateCategory {
    CreateCategory { slug: "tea".parse().unwrap(), title: title.into(), details: Box::default() }
}

#[test]
fn an_entry_says_who_changed_what() {
    let mut harness = harness();
    harness.ok(category("Tea"));
    let update = UpdateCategory {
        slug: "tea".parse().unwrap(),
        if_revision: None,
        title: "Green tea".into(),
        details: None,
    };
    harness.ok(update);
    let entries = entries(&harness);
    let (index, entry) = &entries[1];
    assert_eq!((entries.len(), *index, entry.actor, entry.commands, entry.records), (2, 2, KEY, 1, 1));
    assert_eq!(entry.command, "catalog.update_category");
    assert_eq!(entry.objects, ["categories/tea"]);
    assert_eq!(entry.address, harness.address);
    let changes = changes(&harness);
    assert_eq!(changes.len(), 2);
    assert_eq!(changes[0].before, Kept::Absent);
    assert_eq!(changes[0].after, changes[1].before);
    assert_ne!(changes[1].before, changes[1].after);
}

#[test]
fn only_changes_by_staff_and_clients_are_told() {
    let check = |actor, active_version, expect| {
        let mut harness = harness();
        harness.actor = actor;
        harness.active_version = active_version;
        harness.ok(category("Tea"));
        assert_eq!(entries(&harness).len(), expect, "{actor:?} at {active_version}");
    };
    check(KEY, 8, 1);
    check(Actor::Client(ClientId([2; 16])), 8, 1);
    check(Actor::Staff(StaffId([3; 16])), 8, 1);
    check(KEY, 7, 0);
    for actor in
        [Actor::System, Actor::Guest, Actor::Worker, Actor::Provider, Actor::Customer(CustomerId([4; 16]))]
    {
        check(actor, 8, 0);
    }
}

#[test]
fn what_changes_nothing_leaves_no_entry() {
    let mut harness = harness();
    harness.ok(category("Tea"));
    harness.refused(category("Tea"));
    harness.ok(SetRetention { days: DEFAULT_DAYS });
    assert_eq!(entries(&harness).len(), 1);
}

#[test]
fn an_operation_is_told_although_it_changes_no_record() {
    let mut harness = harness();
    let tell = |node| TellOperation { operation: Operation::Promote, node };
    harness.ok(tell(Some(3)));
    harness.ok(tell(None));
    let found = entries(&harness);
    assert_eq!(found.len(), 2);
    let (index, entry) = &found[0];
    assert_eq!(
        (entry.command.as_str(), entry.actor, entry.address),
        ("cluster.promote_node", KEY, harness.address)
    );
    assert_eq!((entry.objects.as_slice(), entry.records), (["cluster/nodes/3".to_owned()].as_slice(), 0));
    let filter = queries::Filter { object: Some("cluster/nodes/3".into()), ..Default::default() };
    let listed = queries::list(&harness.view(), filter, None, 9).unwrap();
    assert_eq!(listed.items.iter().map(|(index, _)| *index).collect::<Vec<_>>(), [*index]);
}

#[test]
fn orders_are_told_of_once_staff_change_them() {
    let mut desk = Desk::new();
    desk.harness.active_version = 8;
    desk.harness.actor = KEY;
    let order = desk.place(lines(&[("TEA-1", 1)]));
    assert_eq!(entries(&desk.harness).len(), 0);
    desk.harness.ok(crate::order::CancelOrder { order, caller: crate::actor::Caller::Staff });
    let entries = entries(&desk.harness);
    assert_eq!(entries.len(), 1);
    // The order comes first, although its stock was released before it was stored.
    assert_eq!(entries[0].1.objects, [order.to_string(), "stock/TEA-1".to_owned()]);
}

#[test]
fn an_import_is_one_entry_with_a_count_and_the_first_records() {
    let mut harness = harness();
    harness.request = Some(RequestId([9; 16]));
    for part in 0..3 {
        let product = |number| tea(&format!("tea-{part}-{number}"), &format!("TEA-{part}-{number}"));
        harness.ok(UpsertProducts { products: (0..7).map(product).collect() });
    }
    let found = entries(&harness);
    let (index, entry) = &found[0];
    // 21 products, and their category.
    assert_eq!((found.len(), *index, entry.commands, entry.records), (1, 1, 3, 22));
    assert_eq!(changes(&harness).len(), usize::from(MAX_CHANGES));
    assert_eq!(entry.objects.len(), usize::from(MAX_CHANGES));
    harness.request = None;
    create(&mut harness, tea("another", "ANOTHER"));
    assert_eq!(entries(&harness).len(), 2);
}

#[test]
fn from_version_12_an_entry_keeps_every_deletion() {
    for (active_version, deletions) in [(11, 10), (12, 14)] {
        let mut harness = harness();
        harness.active_version = active_version;
        harness.request = Some(RequestId([9; 16]));
        for number in 0..14 {
            let slug = || format!("tea-{number}").parse().unwrap();
            harness.ok(CreateCategory { slug: slug(), ..category("Tea") });
            harness.ok(DeleteCategory { slug: slug(), if_revision: None });
        }
        let view = harness.view();
        let indexes = Vec::from_iter(entries(&harness).into_iter().map(|(index, _)| index));
        let kept = indexes.iter().map(|index| queries::kept_changes(&view, *index).count());
        assert_eq!(Vec::from_iter(kept), [10, deletions]);
        assert_eq!(queries::entry(&view, indexes[1]).unwrap().unwrap().1.len(), 10);
    }
}

#[test]
fn from_version_12_a_members_bulk_edit_is_found_by_each_product_until_it_is_trimmed() {
    let member = Actor::Staff(StaffId([3; 16]));
    for (actor, active_version, products) in [(member, 11, 10), (KEY, 12, 10), (member, 12, 12)] {
        let mut harness = harness();
        harness.actor = actor;
        harness.active_version = active_version;
        harness.lease("retention");
        let product = |number| tea(&format!("tea-{number}"), &format!("TEA-{number}"));
        harness.ok(UpsertProducts { products: (0..12).map(product).collect() });
        // One row is the actor's.
        let subjects = |harness: &Harness| harness.view().scan::<TrailBySubject>(Span::all()).count();
        assert_eq!(subjects(&harness), products + 1, "{actor:?} at {active_version}");
        harness.pass_millis(u64::from(DEFAULT_DAYS + 1) * DAY_MILLIS);
        harness.ok(TrimTrail { fence: Fence { queue: "retention".into(), epoch: 1 } });
        assert_eq!(subjects(&harness), 0);
    }
}

#[test]
fn a_large_entry_is_deleted_in_parts() {
    let mut harness = harness();
    harness.active_version = 12;
    harness.lease("retention");
    harness.request = Some(RequestId([9; 16]));
    for part in 0..21 {
        let redirect = |number| (format!("/{part}/{number}"), Some(Target { url: "/new".into() }));
        harness.ok(SetRedirects { redirects: (0..100).map(redirect).collect() });
    }
    let until = entries(&harness)[0].1.until;
    harness.pass_millis(u64::from(DEFAULT_DAYS) * DAY_MILLIS);
    for left in [(1, 90), (0, 0)] {
        harness.ok(TrimTrail { fence: Fence { queue: "retention".into(), epoch: 1 } });
        let further = harness.view().scan::<FurtherChanges>(Span::all()).count();
        assert_eq!((entries(&harness).len(), further), left);
    }
    assert_eq!(queries::retention(&harness.view()).unwrap().trimmed_until, Some(until));
}

#[test]
fn of_a_large_record_only_the_change_is_told() {
    let mut harness = harness();
    let mut content = tea("tea", "TEA-1");
    content.images =
        (0..200).map(|number| format!("https://example.com/{number}/{}", "x".repeat(300))).collect();
    create(&mut harness, content);
    let product = changes(&harness).into_iter().find(|change| change.table == tables::PRODUCTS).unwrap();
    assert_eq!((product.before, product.after), (Kept::Absent, Kept::Omitted));
}

#[test]
fn of_personal_data_only_the_names_of_members_are_told() {
    let mut harness = harness();
    let id = create_customer(&mut harness, None, "ada@example.com");
    let personal = personal("ada@new.example");
    harness.ok(UpdateCustomer { id, client: None, if_revision: 1, personal });
    let changes = changes(&harness);
    assert_eq!(changes.len(), 2);
    assert_eq!(changes[0].private, ["email", "name"]);
    assert_eq!(changes[1].private, ["email"]);
}

#[test]
fn old_addresses_are_cut_and_old_entries_deleted() {
    let mut harness = harness();
    harness.lease("retention");
    harness.ok(category("Tea"));
    let trim = || TrimTrail { fence: Fence { queue: "retention".into(), epoch: 1 } };
    let is_due = |harness: &Harness| queries::is_due(&harness.view(), harness.now()).unwrap();
    harness.ok(trim());
    assert!(!is_due(&harness) && entries(&harness)[0].1.address.is_some());

    harness.pass_millis(ADDRESS_MILLIS);
    harness.ok(SetRetention { days: 100 });
    assert!(is_due(&harness));
    harness.ok(trim());
    assert!(!is_due(&harness));
    let addresses: Vec<bool> = entries(&harness).iter().map(|(_, entry)| entry.address.is_some()).collect();
    assert_eq!(addresses, [false, true]);

    harness.pass_millis(11 * DAY_MILLIS);
    assert!(is_due(&harness));
    harness.ok(trim());
    let left = entries(&harness);
    assert_eq!((left.len(), left[0].1.command.as_str()), (1, "audit.set_retention"));
    assert_eq!((changes(&harness).len(), harness.view().scan::<TrailBySubject>(Span::all()).count()), (1, 2));
    let kept: Retention = harness.view().get::<RetentionTable>(&()).unwrap().unwrap();
    assert_eq!(kept.days, 100);
}

#[test]
fn entries_are_found_by_time() {
    let mut harness = harness();
    for number in 0..20 {
        let slug = format!("tea-{number}").parse().unwrap();
        harness.ok(CreateCategory { slug, title: "Tea".into(), details: Box::default() });
        harness.pass_millis(999);
        // Other commands lie between the entries.
        harness.actor = Actor::System;
        harness.ok(SetAutopilot { autopilot: crate::cluster::Autopilot::default() });
        harness.actor = KEY;
        harness.pass_millis(999);
    }
    let times: Vec<_> = entries(&harness).into_iter().map(|(_, entry)| entry.at).collect();
    for (place, time) in times.iter().enumerate() {
        let count = |filter| queries::list(&harness.view(), filter, None, 100).unwrap().items.len();
        assert_eq!(count(queries::Filter { until: Some(*time), ..Default::default() }), place);
        assert_eq!(count(queries::Filter { since: Some(*time), ..Default::default() }), times.len() - place);
    }
}

#[test]
fn the_released_tables_keep_their_order_in_an_entry() {
    let released = [
        0x60, 0x32, 0x40, 0x44, 0xc1, 0xc3, 0x30, 0x31, 0x34, 0x50, 0x51, 0x71, 0x25, 0x22, 0x24, 0x27, 0x78,
        0x88, 0x80, 0x81, 0x82, 0x83, 0x84, 0xa3, 0x39, 0x90, 0x93, 0x96, 0x94, 0x98, 0x9e, 0xa8, 0x29, 0xe4,
        0xe5, 0xdf, 0x2f, 0xe6, 0x6b, 0xb9, 0xe1, 0xbd, 0xbe, 0xc8, 0xe2, 0x48, 0x49, 0xa4, 0x4a, 0xc6, 0x4d,
        0x8c, 0x4b, 0x55, 0xd0, 0xec, 0xd2, 0xd1, 0xea, 0x2a,
    ];
    let audited = tables::ALL.iter().filter(|table| table.audit.is_some() && table.id.number.is_none());
    assert_eq!(Vec::from_iter(audited.map(|table| table.id.prefix)), released);
}

/// Returns what should not be in the bytes of an entry. In the recorded logs, each hash and each sealed value is a run of
/// equal bytes.
fn found_in(bytes: &[u8]) -> Option<String> {
    let texts = ["ada@", "\u{3}Ada", "Main St", "10115", "$argon2", "Browser", "https://bank"];
    let text = texts.into_iter().find(|text| bytes.windows(text.len()).any(|part| part == text.as_bytes()));
    let is_run = |part: &[u8]| part[0] != 0 && part.iter().all(|byte| *byte == part[0]);
    let run = bytes.windows(12).find(|part| is_run(part)).map(|part| format!("{part:?}"));
    text.map(str::to_owned).or(run)
}

/// The recorded logs contain every command. A staff member sends them all.
#[test]
fn no_entry_has_personal_data_secrets_or_hashes() {
    let mut sent = BTreeSet::new();
    let mut told = BTreeSet::new();
    replay_golden_logs(|harness, commands| {
        let audited = commands.iter().filter(|command| command.properties().audited);
        sent.extend(audited.map(|command| told_as(command).to_owned()));
        for (index, entry) in entries(harness) {
            assert_eq!(found_in(&entry.encode().unwrap()), None, "entry {index}, {}", entry.command);
            told.insert(entry.command);
        }
        for change in changes(harness) {
            // The fingerprint of its public key is the name of an authority.
            let key = if change.table == tables::AUTHORITIES { Vec::new() } else { change.key.clone() };
            let found = found_in(&Change { key, ..change.clone() }.encode().unwrap());
            assert_eq!(found, None, "{}", tables::called(change.table));
        }
    });
    assert!(sent.len() > 40, "{sent:?}");
    assert_eq!(
        sent.difference(&told).collect::<Vec<_>>(),
        Vec::<&String>::new(),
        "the trail tells nothing of these"
    );
}
