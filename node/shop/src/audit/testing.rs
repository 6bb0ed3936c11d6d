//! Fills an audit trail with every command that the golden logs have.

#![allow(clippy::unwrap_used, reason = "test support")]

use std::fs;
use std::path::PathBuf;

use crate::cluster::RaiseActiveVersion;
use crate::command::Dedupe;
use crate::ids::StaffId;
use crate::testing::Harness;
use crate::{Actor, Command, EntryInfo, Envelope, Shop};

/// Applies each golden log as if a staff member had sent it, and calls `check` with the resulting shop and the commands.
pub fn replay_golden_logs(mut check: impl FnMut(&Harness, &[Command])) {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/golden");
    for file in fs::read_dir(folder).unwrap() {
        let log = recorded(&fs::read_to_string(file.unwrap().path()).unwrap());
        let Some((now_ms, seed, last)) = log.last().cloned() else { continue };
        // A log that raises the active version has commands before it that are refused there. Other commands are in no log behind
        // a raise. So each log is played with its own first version, and with each later one from its beginning.
        let raised_at = log.iter().position(|(_, _, envelope)| raises(&envelope.command)).unwrap_or(0) as u64;
        for (last_at_7, later) in
            (8..=crate::VERSIONS.most).flat_map(|later| [(0, later), (raised_at, later)])
        {
            let harness = Harness::new();
            let mut shop = Shop::default();
            let mut sent = Vec::new();
            let raise = RaiseActiveVersion { to: later + 1, program: "next".into() }.into();
            let raise =
                (now_ms, seed, Envelope { command: raise, dedupe: Dedupe::Idempotent, ..last.clone() });
            // The test sets the version, so a raise of the log's own could be stored twice.
            let steps =
                (1..).zip(log.clone()).filter(|(_, step)| step.2.command.name() != raise.2.command.name());
            for (index, (now_ms, seed, envelope)) in steps.chain([(log.len() as u64 + 1, raise.clone())]) {
                let envelope = Envelope { actor: Actor::Staff(StaffId(seed)), ..envelope };
                let active_version = if index <= last_at_7 { 7 } else { later };
                let entry = EntryInfo { index, now_ms, seed, active_version };
                let mut tx = harness.store.begin();
                shop.apply_envelope(&mut tx, &entry, &envelope).unwrap();
                harness.store.commit(tx).unwrap();
                sent.push(envelope.command);
            }
            check(&harness, &sent);
        }
    }
}

/// Reads the entries of a recorded log: stamp, seed and envelope.
fn recorded(text: &str) -> Vec<(u64, [u8; 16], Envelope)> {
    let unhex = |text: &str| -> Vec<u8> {
        let digits = text.as_bytes().chunks(2).map(|pair| std::str::from_utf8(pair).unwrap());
        digits.map(|pair| u8::from_str_radix(pair, 16).unwrap()).collect()
    };
    let entries = text.lines().filter_map(|line| line.strip_prefix("entry "));
    let parts = entries.map(|line| line.split(' ').collect::<Vec<_>>());
    let read = |parts: Vec<&str>| -> (u64, [u8; 16], Envelope) {
        let envelope = Envelope::decode(&unhex(parts[2])).unwrap();
        (parts[0].parse().unwrap(), unhex(parts[1]).try_into().unwrap(), envelope)
    };
    parts.map(read).collect()
}

/// Returns whether a command raises the active version to 8.
fn raises(command: &Command) -> bool {
    let Command::Cluster(crate::cluster::Command::RaiseActiveVersion(raise)) = command else { return false };
    raise.to == 8
}
