//! Applies recorded logs and compares the state and the responses with the recorded results. What apply
//! computes is a format, like the log itself. A change of it has to be gated on `active_version`, and fails
//! here if it is not.
//!
//! Each log is in a file of `golden/`, with its results. `SHOP_GOLDEN=append cargo test -p shop --test
//! golden_log` records the scripts below that have no file; it never changes one. Run the tests again
//! afterwards, because some may have run before the file was there.

#![allow(clippy::expect_used, clippy::panic, reason = "all of this is a test: that is how it fails")]

mod advice;
mod answers;
mod api_versions;
mod applications;
mod apps;
mod articles;
mod audit;
mod balance;
mod bought_cards;
mod cancel_units;
mod certificate;
mod connected_payments;
mod connections;
mod copied_keys;
mod corrections;
mod customers;
mod design;
mod discounts;
mod downloads;
mod drafts;
mod failed_refunds;
mod fields;
mod findings;
mod fonts;
mod gift_cards;
mod guard;
mod guests;
mod hidden;
mod histories;
mod hosted;
mod images;
mod imports;
mod indexes;
mod invoices;
mod kept_carts;
mod kept_errors;
mod keys;
mod labels;
mod languages;
mod ledger;
mod line_fields;
mod manual_refunds;
mod mentions;
mod meta;
mod money;
mod outside_accounts;
mod passkeys;
mod past_orders;
mod payment_corrections;
mod payments;
mod people_imports;
mod phone_customers;
mod pickup_points;
mod places;
mod preferred_zones;
mod pricing;
mod private_files;
mod providers;
mod quantities;
mod receivables;
mod releases;
mod restore;
mod retention;
mod retry;
mod returns;
mod rewind;
mod script;
mod services;
mod shared_config;
mod sku_changes;
mod sms;
mod staff;
mod staff_ways;
mod stock_forms;
mod storefront;
mod stripe;
mod subscriber_imports;
mod subscribers;
mod tax_points;
mod tax_transactions;
mod token_salt;
mod traffic;
mod upgrade;
mod void;
mod waiting_invoices;
mod webhooks;
mod withdrawals;

use std::collections::BTreeSet;
use std::fmt::Write;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use sha2::{Digest, Sha256};
use shop::command::Envelope;
use shop::version::FIRST_VERSION;
use shop::{EntryInfo, Reply, Shop};
use storage::{MemoryEngine, Store};

/// One entry of the log.
struct Entry {
    info: EntryInfo,
    payload: Vec<u8>,
}

/// A script that plays the commands of a log.
type Script = fn() -> Vec<Entry>;

/// The logs: their files, and the scripts that recorded them.
const LOGS: &[(&str, Script)] = &[
    ("from7_day", script::play),
    ("from7_upgrade", upgrade::play),
    ("from7_retry", retry::play),
    ("from7_restore", restore::play),
    ("from7_sms", sms::play),
    ("from7_stripe", stripe::play),
    ("from7_connections", connections::play),
    ("from7_indexes", indexes::play),
    ("from7_void", void::play),
    ("from7_answers", answers::play),
    ("from7_kept_carts", kept_carts::play),
    ("from7_quantities", quantities::play),
    ("from7_kept_errors", kept_errors::play),
    ("from7_failed_refunds", failed_refunds::play),
    ("from7_late_payments", failed_refunds::play_late_payments),
    ("from7_cancel_units", cancel_units::play),
    ("log8_keys", keys::play),
    ("from7_customers", customers::play),
    ("from7_mentions", mentions::play),
    ("from7_line_fields", line_fields::play),
    ("from7_design", design::play),
    ("from7_drafts", drafts::play),
    ("from7_invoices", invoices::play),
    ("from7_corrections", corrections::play),
    ("from7_staff", staff::play),
    ("from7_apps", apps::play),
    ("from7_audit", audit::play),
    ("from7_certificate", certificate::play),
    ("from7_passkeys", passkeys::play),
    ("from7_outside_accounts", outside_accounts::play),
    ("from7_staff_ways", staff_ways::play),
    ("from7_stock_forms", stock_forms::play),
    ("from7_sku_changes", sku_changes::play),
    ("from7_guard", guard::play),
    ("from7_releases", releases::play),
    ("from7_pre_orders", releases::play_with_emails),
    ("from7_requotes", line_fields::play_with_requotes),
    ("from7_guests", guests::play),
    ("from7_advice", advice::play),
    ("from7_hidden", hidden::play),
    ("from7_providers", providers::play),
    ("from7_meta", meta::play),
    ("from7_storefront", storefront::play),
    ("from7_returns", returns::play),
    ("from7_withdrawals", withdrawals::play),
    ("from7_subscribers", subscribers::play),
    ("from7_imports", imports::play),
    ("from7_fields", fields::play),
    ("from7_private_files", private_files::play),
    ("from7_fonts", fonts::play),
    ("from7_images", images::play),
    ("from7_waiting_invoices", waiting_invoices::play),
    ("from7_findings", findings::play),
    ("from7_preferred_zones", preferred_zones::play),
    ("from7_rewind", rewind::play),
    ("from7_shared_config", shared_config::play),
    ("from7_api_versions", api_versions::play),
    ("from7_pricing", pricing::play),
    ("from7_tax_transactions", tax_transactions::play),
    ("from7_pickup_points", pickup_points::play),
    ("from7_places", places::play),
    ("from7_discounts", discounts::play),
    ("from7_copied_keys", copied_keys::play),
    ("from7_gift_cards", gift_cards::play),
    ("from7_bought_cards", bought_cards::play),
    ("from7_downloads", downloads::play),
    ("from7_connected_payments", connected_payments::play),
    ("from7_hosted", hosted::play),
    ("from7_failed_debit", hosted::play_failed_debit),
    ("from7_articles", articles::play),
    ("from7_manual_refunds", manual_refunds::play),
    ("from7_services", services::play),
    ("from7_receivables", receivables::play),
    ("from7_subscriber_imports", subscriber_imports::play),
    ("from7_people_imports", people_imports::play),
    ("from7_payment_corrections", payment_corrections::play),
    ("from7_languages", languages::play),
    ("from7_labels", labels::play),
    ("from7_label_problems", labels::play_problems),
    ("from7_transactions", connected_payments::play_transactions),
    ("from7_ledger", ledger::play),
    ("from7_payments", payments::play),
    ("from7_applications", applications::play),
    ("from7_phone_customers", phone_customers::play),
    ("from7_past_orders", past_orders::play),
    ("from7_webhooks", webhooks::play),
    ("from7_webhook_headers", webhooks::play_headers),
    ("from7_token_salt", token_salt::play),
    ("from7_traffic", traffic::play),
    ("from7_tax_points", tax_points::play),
    ("from7_balance", balance::play),
    ("from7_histories", histories::play),
    ("from7_retention", retention::play),
];

/// Logs whose first orders are at versions below 7, at which no release sells. Only their entries are pinned.
const ENTRIES_ALONE: [&str; 4] = ["log7", "log8", "log8_cancel_units", "log8_failed_refunds"];

/// A shop in memory that applies entries in runs of a given length, as a restarted node does.
struct Replay {
    store: Store,
    shop: Shop,
    answers: Sha256,
    /// The active version for the next entry. A log begins at the first version, and contains the raises.
    active_version: u32,
}

impl Replay {
    fn new() -> Self {
        let store = Store::open(Arc::new(MemoryEngine::new())).expect("an empty store");
        Self { store, shop: Shop::collecting_events(), answers: Sha256::new(), active_version: FIRST_VERSION }
    }

    fn run(&mut self, entries: &[Entry]) -> Vec<Reply> {
        let mut tx = self.store.begin();
        let mut replies = Vec::new();
        for entry in entries {
            let info = EntryInfo { active_version: self.active_version, ..entry.info };
            let mut reply = self.shop.apply(&mut tx, &info, &entry.payload).expect("no fault");
            // Arguments only choose a translation, so a later release may add them to any rejection.
            if let Err(rejection) = &mut reply.result
                && info.active_version >= shop::version::ERROR_ARGUMENTS_SINCE
            {
                rejection.drop_arguments();
            }
            let encoded = reply.encode(self.shop.take_emitted().first()).expect("a reply");
            assert_eq!(encoded, storage::encode(&reply).expect("a reply"));
            self.active_version = self.shop.take_raised().unwrap_or(self.active_version);
            self.answers.update(encoded);
            replies.push(reply);
        }
        self.store.commit(tx).expect("a commit");
        replies
    }

    /// Returns the results as text.
    fn results(self) -> String {
        let mut text = String::new();
        for (prefix, table) in self.store.digest().tables() {
            let _ = writeln!(text, "table {prefix:#04x} {} {:032x}", table.count, table.sum);
        }
        let _ = writeln!(text, "answers {}", hex(&self.answers.finalize()));
        text
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        let _ = write!(text, "{byte:02x}");
        text
    })
}

fn unhex(text: &str) -> Vec<u8> {
    let digit = |place: usize| u8::from_str_radix(&text[place..place + 2], 16).expect("hexadecimal");
    (0..text.len()).step_by(2).map(digit).collect()
}

fn path(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join(format!("tests/golden/{name}.txt"))
}

fn read(text: &str) -> (Vec<Entry>, String) {
    let mut entries = Vec::new();
    let mut results = String::new();
    for line in text.lines() {
        let fields: Vec<&str> = line.split(' ').collect();
        match fields.as_slice() {
            ["entry", now_ms, seed, payload] => {
                let seed = unhex(seed).try_into().expect("16 bytes");
                let now_ms = now_ms.parse().expect("milliseconds");
                let index = entries.len() as u64 + 1;
                let info = EntryInfo { index, now_ms, seed, active_version: FIRST_VERSION };
                entries.push(Entry { info, payload: unhex(payload) });
            }
            _ => {
                results.push_str(line);
                results.push('\n');
            }
        }
    }
    (entries, results)
}

fn record(name: &str, entries: &[Entry]) {
    let mut text = String::new();
    for entry in entries {
        let EntryInfo { now_ms, seed, .. } = entry.info;
        let _ = writeln!(text, "entry {now_ms} {} {}", hex(&seed), hex(&entry.payload));
    }
    let mut replay = Replay::new();
    replay.run(entries);
    fs::write(path(name), text + &replay.results()).expect("the file can be written");
}

#[test]
fn a_recorded_log_gives_the_recorded_state() {
    for &(name, play) in LOGS {
        if !path(name).exists() && std::env::var("SHOP_GOLDEN").is_ok_and(|mode| mode == "append") {
            record(name, &play());
        }
        let text = fs::read_to_string(path(name)).expect("the log is there");
        let (entries, expected) = read(&text);
        for length in [1, 7, 64, usize::MAX] {
            let mut replay = Replay::new();
            for run in entries.chunks(length) {
                replay.run(run);
                // As in a restarted node, nothing is cached.
                replay.shop.forget();
            }
            assert_eq!(
                replay.results(),
                expected,
                "{name} in runs of {length}: apply computes something else than it did: gate the change on \
                 active_version, and record another log for the new version"
            );
        }
    }
}

#[test]
fn every_recorded_entry_is_read_and_written_alike() {
    for name in ENTRIES_ALONE.into_iter().chain(LOGS.iter().map(|(name, _)| *name)) {
        let text = fs::read_to_string(path(name)).expect("the log is there");
        for (number, entry) in read(&text).0.into_iter().enumerate() {
            let envelope = Envelope::decode(&entry.payload).expect("an envelope");
            assert_eq!(envelope.encode().expect("its bytes"), entry.payload, "{name}, entry {}", number + 1);
        }
    }
}

/// Each script plays a whole shop, and checks that each step succeeds or is rejected as expected.
#[test]
fn the_scripts_still_play() {
    for &(name, play) in LOGS {
        assert!(play().len() >= 40, "{name}");
    }
}

/// Every kind of command that a log can have must be in one of these.
#[test]
fn every_command_is_in_a_log() {
    let mut played = BTreeSet::new();
    for &(name, _) in LOGS {
        let text = fs::read_to_string(path(name)).expect("the log is there");
        let envelopes = read(&text).0.into_iter().map(|entry| Envelope::decode(&entry.payload));
        played.extend(envelopes.map(|envelope| envelope.expect("an envelope").command.name()));
    }
    let known = shop::Command::NAMES;
    let missing: Vec<&str> = known.concat().into_iter().filter(|name| !played.contains(name)).collect();
    assert!(missing.is_empty(), "in no log: {missing:?}: record another one with them");
}

/// Each command must be built from named fields and compared with stored bytes: by an example in `golden/`, or by a script
/// that still plays the recorded entry.
#[test]
fn every_command_has_golden_bytes() {
    let mut pinned = BTreeSet::new();
    for &(name, play) in LOGS {
        let recorded = read(&fs::read_to_string(path(name)).expect("the log is there")).0;
        for (played, _) in
            play().iter().zip(&recorded).filter(|(played, recorded)| played.payload == recorded.payload)
        {
            pinned.insert(Envelope::decode(&played.payload).expect("an envelope").command.name());
        }
    }
    for name in shop::Command::NAMES.concat() {
        let (slice, _) = name.split_once('.').expect("a slice");
        let examples = fs::read_to_string(path(slice)).unwrap_or_default();
        assert!(
            pinned.contains(name) || examples.contains(&format!("command {name} ")),
            "{name}: add it to a script"
        );
    }
}
