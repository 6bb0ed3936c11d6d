//! Checks that everything on disk has golden bytes: every event and outcome, and every table's value. `golden_log`
//! checks the commands.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use serde::de::DeserializeOwned;
use shop::{inventory, tables};

use crate::variants::variants;

/// Returns every golden line: its name, and the bytes in hexadecimal.
fn lines() -> Vec<(String, String)> {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/golden");
    let files = fs::read_dir(folder).expect("the folder is there").map(|file| file.expect("a file").path());
    // The recorded logs have no names.
    let is_of_lines = |path: &PathBuf| {
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        name.ends_with(".txt") && !name.starts_with("log")
    };
    let texts = files.filter(is_of_lines).map(|path| fs::read_to_string(path).expect("a text"));
    let lines = texts.flat_map(|text| text.lines().map(str::to_owned).collect::<Vec<_>>());
    lines
        .filter_map(|line| line.rsplit_once(' ').map(|(name, hex)| (name.to_owned(), hex.to_owned())))
        .collect()
}

/// Checks that there is a line `word …` for every variant of every slice's enum in `T`. The first two bytes
/// of the line are the variant's positions.
fn check<T: DeserializeOwned>(word: &str) {
    let lines = lines();
    let slices = variants::<T>(None);
    assert!(slices.len() > 5, "{word}: the slices are not found");
    let mut found = 0;
    for (slice, slice_name) in (0..).zip(slices) {
        for (position, variant) in variants::<T>(Some(slice)).iter().enumerate() {
            let begins = format!("{slice:02x}{position:02x}");
            let is_it = |(name, hex): &(String, String)| {
                name.starts_with(&format!("{word} ")) && hex.starts_with(&begins)
            };
            assert!(lines.iter().any(is_it), "add golden bytes of the {word} {slice_name}::{variant}");
            found += 1;
        }
    }
    assert!(found > slices.len(), "{word}: the slices' variants are not found");
}

#[test]
fn every_event_has_golden_bytes() {
    check::<shop::Event>("event");
}

#[test]
fn every_outcome_has_golden_bytes() {
    check::<shop::Outcome>("outcome");
}

/// The reason of a stock movement decides the type of its event.
#[test]
fn every_reason_of_a_movement_has_golden_bytes() {
    let names: BTreeSet<String> = lines().into_iter().map(|(name, _)| name).collect();
    for reason in variants::<inventory::Reason>(None) {
        let wanted = format!("reason {reason}");
        assert!(names.contains(&wanted), "add golden bytes of `{wanted}`");
    }
}

#[test]
fn every_table_s_value_has_golden_bytes() {
    let lines = lines();
    let has_line = |value: &str| {
        let wanted = format!("value {value}");
        lines.iter().any(|(name, _)| *name == wanted || name.starts_with(&format!("{wanted} ")))
    };
    for table in tables::ALL {
        let value = (table.value_type)().rsplit("::").next().unwrap_or_default();
        assert!(has_line(value), "add golden bytes of `value {value}`, which {} has", table.name);
    }
}

#[test]
fn no_two_tables_share_their_keys() {
    let mut taken = BTreeSet::new();
    for tables::TableInfo { id, name, .. } in tables::ALL {
        assert!(taken.insert(id), "another table has the prefix or the number of {name}");
        assert_eq!(id.prefix == tables::NUMBERED, id.number.is_some(), "{name}");
    }
}
