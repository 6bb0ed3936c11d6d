use std::collections::BTreeSet;
use std::fs;

use serde::{Deserialize, Serialize};
use storage::{BlobHash, Read, Scope, Span, TableId, Txn, Value};

use super::rules::{Files, Personal, Rules, Secrets};
use super::{ALL, NUMBERED};
use crate::audit::{self, Kept, SetRetention};
use crate::testing::{Harness, STORE};
use crate::{Envelope, Private, catalog, restore, table};

table!(
    Samples: u8 => Sample,
    audit: Redacted(|key| format!("samples/{key}"), |sample| *sample = Sample::default()),
    secrets: Change(|sample, _| sample.sealed.clear()),
    files: Private(|sample| sample.pieces), personal: Exempt("only tests have it");

    /// Has the same prefix and the same keys, and wrongly no rules.
    Neighbours: u8 => Sample,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Sample {
    name: Private<String>,
    sealed: Vec<u8>,
    pieces: Vec<[u8; 32]>,
}

storage::versioned!(Sample, 1);

fn sample(byte: u8) -> Sample {
    Sample { name: Private("Ada".into()), sealed: vec![byte], pieces: vec![[byte; 32]] }
}

fn change(harness: &Harness, change: impl FnOnce(&mut Txn<'_>)) {
    let mut tx = harness.store.begin();
    tx.set_scope(Scope(STORE));
    tx.set_savepoint();
    change(&mut tx);
    harness.store.commit(tx).unwrap();
}

fn fill(tx: &mut Txn<'_>) {
    for key in [0, 255] {
        tx.insert::<Samples>(&key, &sample(1)).unwrap();
        tx.insert::<Neighbours>(&key, &sample(2)).unwrap();
    }
}

fn keys<T: Rules<Key = u8>>(harness: &Harness, span: Span<T>) -> Vec<u8> {
    harness.view().scan(span).map(|record| record.unwrap().0).collect()
}

#[test]
fn scans_and_watches_tell_numbered_tables_apart() {
    let harness = Harness::new();
    let (_, watch) = harness.store.watch(&[TableId::of::<Samples>()], 1024);
    change(&harness, fill);
    let watched = Vec::from_iter(std::iter::from_fn(|| watch.take()));
    assert_eq!(watched, [[0xaf, 0, 0, 0, 1, 0xff, 0xfe, 0], [0xaf, 0, 0, 0, 1, 0xff, 0xfe, 255]]);
    assert_eq!(keys::<Samples>(&harness, Span::all()), [0, 255]);
    assert_eq!(keys::<Samples>(&harness, Span::prefix(&255_u8)), [255]);
    assert_eq!(keys::<Samples>(&harness, Span::after(&0)), [255]);
    assert_eq!(keys::<Neighbours>(&harness, Span::all().reversed()), [255, 0]);
    let with_files = super::digests(&harness.store.digest(), |table| table.has_private_files);
    assert_eq!(with_files.table(NUMBERED).count, 4);
}

#[test]
fn a_numbered_table_is_audited_by_its_rule() {
    let mut harness = Harness::new();
    harness.active_version = 8;
    harness.ok(SetRetention { days: 100 });
    let envelope = Envelope::decode(&harness.log[0].1).unwrap();
    change(&harness, |tx| {
        fill(tx);
        audit::record(tx, 2, harness.now(), harness.active_version, &envelope).unwrap();
    });
    let (entry, changes) = audit::queries::entry(&harness.view(), 2).unwrap().unwrap();
    assert_eq!(entry.objects, ["samples/0", "samples/255"]);
    assert_eq!(changes[0].after, Kept::Record(Sample::default().encode().unwrap()));
}

/// Snapshots and backups are both exports of the store.
#[test]
fn a_numbered_table_is_restored_with_its_files_and_rehearsed_without_its_secrets() {
    let harness = Harness::new();
    let copy = Harness::new();
    change(&harness, fill);
    let mut incoming = copy.store.receive_only(restore::is_kept).unwrap();
    let mut reader = harness.store.export().unwrap().reader(&[]).unwrap();
    while let Some(frame) = reader.next_frame().unwrap() {
        incoming.push(&frame).unwrap();
    }
    copy.store.install(incoming.finish().unwrap(), |_| Ok(())).unwrap();
    assert_eq!(copy.store.digest(), harness.store.digest());
    assert_eq!(catalog::file_pieces(&copy.view()).unwrap(), BTreeSet::from([BlobHash([1; 32])]));

    change(&copy, |tx| restore::forget_secrets(tx, copy.now()).unwrap());
    assert!(copy.view().get::<Samples>(&0).unwrap().unwrap().sealed.is_empty());
    assert_eq!(copy.view().get::<Neighbours>(&0).unwrap(), Some(sample(2)));
}

/// Returns the rule that a record contradicts, judging by the types and the names of its fields.
pub(super) fn missing_rule<T: Rules>(bytes: &[u8]) -> Option<&'static str> {
    // Several types have the same name, so an example may be another table's.
    let record = format!("{:?}", T::Value::decode(bytes).ok()?);
    let rules = [
        ("personal", matches!(T::PERSONAL, [Personal::None | Personal::Index]), ["(private)", "email: \""]),
        ("secrets", matches!(T::SECRETS, Secrets::None), ["sealed", "secret_"]),
        ("files", matches!(T::FILES, Files::None), ["pieces: ", "/images/"]),
    ];
    let mut denied = rules.into_iter().filter(|(_, is_denied, _)| *is_denied);
    denied.find(|(.., signs)| signs.iter().any(|sign| record.contains(sign))).map(|(rule, ..)| rule)
}

#[test]
fn no_table_denies_what_its_golden_examples_have() {
    assert_eq!(missing_rule::<Neighbours>(&sample(1).encode().unwrap()), Some("personal"));
    let mut checked = 0;
    for file in fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden")).unwrap() {
        let text = fs::read_to_string(file.unwrap().path()).unwrap();
        for line in text.lines().filter_map(|line| line.strip_prefix("value ")) {
            let name = line.split(' ').next();
            let hex = line.rsplit(' ').next().unwrap();
            let bytes = (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap());
            let bytes = Vec::from_iter(bytes);
            for table in ALL.iter().filter(|table| (table.value_type)().rsplit("::").next() == name) {
                assert_eq!((table.missing_rule)(&bytes), None, "correct this rule of {}", table.name);
                checked += 1;
            }
        }
    }
    assert!(checked >= 200, "{checked}");
}
