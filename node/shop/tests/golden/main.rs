//! Pins the bytes of everything on disk: commands, events, outcomes, stored values. Each slice has a text
//! file beside this one. A line has a name and the bytes in hexadecimal. A command needs no line here if a script of
//! `golden_log` pins its bytes.
//!
//! `SHOP_GOLDEN=append cargo test -p shop --test golden` adds the lines of new names. It never changes a
//! line. Run the tests again afterwards, because tests that read all files may have run before the new lines
//! were there.

#![allow(clippy::expect_used, clippy::panic, reason = "all of this is a test: that is how it fails")]

mod application;
mod audit;
mod broker;
mod cart;
mod catalog;
mod certificate;
mod cluster;
mod coverage;
mod fields;
mod frame;
mod grant;
mod images;
mod import;
mod inventory;
mod invoice;
mod kafka;
mod ledger;
mod meta;
mod notification;
mod order;
mod passkey;
mod past_order;
mod payment;
mod pricing;
mod private_files;
mod providers;
mod returns;
mod sms;
mod staff;
mod storefront;
mod subscriber;
mod traffic;
mod user;
mod variants;
mod webhook;
mod withdrawal;

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use serde::Serialize;
use storage::Value;

/// A value that is stored on disk.
struct Golden {
    name: String,
    bytes: Vec<u8>,
    /// Whether the test decodes the bytes again and compares the result.
    is_read_back: bool,
}

/// Makes a line for a command, an event or an outcome, which is stored inside a versioned value.
fn part<T>(name: &str, value: &T) -> Golden
where
    T: Serialize + serde::de::DeserializeOwned + PartialEq,
{
    let bytes = storage::encode(value).expect("it can be encoded");
    let is_read_back = storage::decode::<T>(&bytes).expect("it can be decoded") == *value;
    Golden { name: name.to_owned(), bytes, is_read_back }
}

/// Makes the line of a command, under its own name.
fn command(command: impl Into<shop::Command>) -> Golden {
    let command = command.into();
    part(&format!("command {}", command.name()), &command)
}

/// Makes the line of an event, under its CloudEvents type.
fn event(event: shop::Event) -> Golden {
    part(&format!("event {}", event.describe().kind()), &event)
}

/// Makes the line of a stored value, with its version.
fn value<T: Value + PartialEq>(name: &str, value: &T) -> Golden {
    let bytes = value.encode().expect("it can be encoded");
    let is_read_back = T::decode(&bytes).expect("it can be decoded") == *value;
    Golden { name: format!("value {name}"), bytes, is_read_back }
}

/// Compares a slice's bytes with its file.
fn check(slice: &str, found: Vec<Golden>) {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join(format!("tests/golden/{slice}.txt"));
    let text = fs::read_to_string(&path).unwrap_or_default();
    let mut kept: BTreeMap<&str, &str> = text.lines().filter_map(|line| line.rsplit_once(' ')).collect();
    let append = std::env::var("SHOP_GOLDEN").is_ok_and(|mode| mode == "append");
    let mut added = String::new();
    for Golden { name, bytes, is_read_back } in found {
        assert!(is_read_back, "{slice}: `{name}` is not read back as what was written");
        let hex: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        match kept.remove(name.as_str()) {
            Some(expected) => assert_eq!(
                hex, expected,
                "{slice}: `{name}` has other bytes than on the disks of those who run it: this is a format on disk: \
                 append, never change"
            ),
            None if append => added.push_str(&format!("{name} {hex}\n")),
            None => {
                panic!("{slice}: `{name}` is new: run with SHOP_GOLDEN=append and commit {}", path.display())
            }
        }
    }
    let gone: Vec<&&str> = kept.keys().collect();
    assert!(
        gone.is_empty(),
        "{slice}: {gone:?} are on disks and no longer tested: a format is never removed"
    );
    if !added.is_empty() {
        fs::write(&path, text + &added).expect("the file can be written");
    }
}

/// Returns an id of sixteen equal bytes.
fn sixteen(byte: u8) -> [u8; 16] {
    [byte; 16]
}
