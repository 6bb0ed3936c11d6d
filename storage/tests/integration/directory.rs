//! Tests of opening a store's directory with half-written, lost, foreign and locked files.

use std::fs;
use std::path::Path;

use storage::{Fault, Read, Store};

use crate::common::{Count, Counters, Marks, Open, open_in_blocks};

fn open(directory: &Path) -> Result<Store, Fault> {
    Store::open_dir(directory, 0)
}

/// Creates a directory with one flushed record.
fn made() -> tempfile::TempDir {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    let mut txn = store.begin();
    txn.put::<Counters>(&1, &Count(7)).unwrap();
    txn.put::<Marks>(&1, &Count(8)).unwrap();
    store.commit(txn).unwrap();
    store.flush().unwrap();
    directory
}

fn check_record(directory: &Path) {
    let store = open(directory).unwrap();
    assert_eq!(store.view().get::<Counters>(&1).unwrap(), Some(Count(7)));
    assert_eq!(store.view().get::<Marks>(&1).unwrap(), Some(Count(8)));
}

fn refused(directory: &Path, code: &str, text: &str) {
    let fault = open(directory).err().unwrap();
    assert_eq!(fault.code(), code, "{fault}");
    assert!(fault.to_string().contains(text), "{fault}");
}

#[test]
fn records_survive_a_close() {
    let directory = made();
    check_record(directory.path());
    let mut names: Vec<_> =
        fs::read_dir(directory.path()).unwrap().map(|entry| entry.unwrap().file_name()).collect();
    names.sort();
    assert_eq!(names, ["CURRENT", "FORMAT", "LOCK", "gen-1"]);
    assert_eq!(fs::read(directory.path().join("FORMAT")).unwrap(), b"state 1\n");
    assert_eq!(fs::read(directory.path().join("CURRENT")).unwrap(), b"gen-1\n");
}

#[test]
fn an_open_resumes_the_removal_of_obsolete_generations() {
    let directory = made();
    let gone = directory.path().join("gone-gen-7");
    fs::create_dir(&gone).unwrap();
    fs::write(gone.join("db"), b"records").unwrap();
    check_record(directory.path());
    assert!(!gone.exists());
}

/// A program that does not know redo files reads only the engine's own files. It must find all records or
/// refuse the store.
#[test]
fn only_a_closed_store_has_the_format_without_redo_files() {
    let directory = tempfile::tempdir().unwrap();
    let format = || fs::read_to_string(directory.path().join("FORMAT")).unwrap();
    let store = open(directory.path()).unwrap();
    let mut txn = store.begin();
    txn.put::<Counters>(&1, &Count(7)).unwrap();
    store.commit(txn).unwrap();
    assert_eq!(format(), "state 2\n");
    store.close().unwrap();
    assert_eq!(format(), "state 1\n");
    assert_eq!(store.view().get::<Counters>(&1).unwrap(), Some(Count(7)));
    let mut txn = store.begin();
    txn.put::<Counters>(&1, &Count(8)).unwrap();
    assert_eq!(store.commit(txn).unwrap_err().code(), "storage_engine");
    drop(store);
    drop(open(directory.path()).unwrap());
    assert_eq!(format(), "state 1\n", "dropping closes, too");
    let engine = storage::SledEngine::open(&directory.path().join("gen-1"), 0).unwrap();
    let counters = Store::open(std::sync::Arc::new(engine)).unwrap();
    assert_eq!(counters.view().get::<Counters>(&1).unwrap(), Some(Count(7)));
}

/// A program that does not know blocks reads `FORMAT` first, and must refuse the store.
#[test]
fn format_names_the_layout_of_the_current_generation() {
    let directory = made();
    let format = || fs::read_to_string(directory.path().join("FORMAT")).unwrap();
    let store = open_in_blocks(directory.path()).unwrap();
    assert_eq!(format(), "state 4\n");
    assert_eq!(fs::read(directory.path().join("CURRENT")).unwrap(), b"gen-2-blocks\n");
    drop(store);
    assert_eq!(format(), "state 3\n");
    check_record(directory.path());
    assert_eq!(format(), "state 3\n");
    // A crash after `FORMAT` was written and before `CURRENT` names the new generation.
    let directory = made();
    fs::write(directory.path().join("FORMAT"), "state 4\n").unwrap();
    fs::create_dir(directory.path().join("gen-2-blocks")).unwrap();
    let store = open(directory.path()).unwrap();
    assert!(!store.was_closed() && store.wants_blocks());
    assert!(!directory.path().join("gen-2-blocks").exists());
    assert_eq!(fs::read_to_string(directory.path().join("FORMAT")).unwrap(), "state 2\n");
    drop(store);
    check_record(directory.path());
}

#[test]
fn an_open_knows_whether_the_store_was_closed() {
    let opens: [Open; 2] = [open, open_in_blocks];
    for (open, unsettled) in opens.into_iter().zip(["state 2\n", "state 4\n"]) {
        let directory = tempfile::tempdir().unwrap();
        assert!(open(directory.path()).unwrap().was_closed(), "a new one is");
        assert!(open(directory.path()).unwrap().was_closed());
        // A process that was killed leaves this.
        fs::write(directory.path().join("FORMAT"), unsettled).unwrap();
        let store = open(directory.path()).unwrap();
        assert!(!store.was_closed());
        drop(store);
        assert!(open(directory.path()).unwrap().was_closed());
    }
}

#[test]
fn a_second_process_is_refused() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    refused(directory.path(), "storage_in_use", "in use by another process");
    drop(store);
    open(directory.path()).unwrap();
}

#[test]
fn a_blank_format_file_is_written_again() {
    for blank in ["", "\0\0\0\0\0\0\0\0"] {
        let directory = made();
        fs::write(directory.path().join("FORMAT"), blank).unwrap();
        check_record(directory.path());
        assert_eq!(fs::read(directory.path().join("FORMAT")).unwrap(), b"state 1\n");
    }
}

#[test]
fn an_unknown_format_is_refused() {
    let directory = made();
    fs::write(directory.path().join("FORMAT"), "state 7\n").unwrap();
    refused(directory.path(), "storage_unknown_format", "state 7");
    fs::write(directory.path().join("FORMAT"), [0xff, 0xfe]).unwrap();
    refused(directory.path(), "storage_unknown_format", "not text");
}

#[test]
fn a_half_written_snapshot_of_sled_is_removed() {
    let directory = made();
    fs::write(directory.path().join("gen-1/snap.0000000000000010.generating"), b"par").unwrap();
    check_record(directory.path());
}

#[test]
fn other_generations_are_removed() {
    let directory = made();
    fs::create_dir(directory.path().join("gen-9")).unwrap();
    fs::write(directory.path().join("gen-9/db"), b"half received").unwrap();
    check_record(directory.path());
    assert!(!directory.path().join("gen-9").exists());
}

#[test]
fn lost_files_are_faults_and_never_an_empty_store() {
    let check = |lose: &dyn Fn(&Path), text: &str| {
        let directory = made();
        lose(directory.path());
        refused(directory.path(), "storage_corrupt", text);
    };
    check(&|at| fs::remove_file(at.join("CURRENT")).unwrap(), "CURRENT is missing");
    check(&|at| fs::remove_file(at.join("FORMAT")).unwrap(), "FORMAT is missing");
    check(&|at| fs::remove_dir_all(at.join("gen-1")).unwrap(), "gen-1, which is missing");
    check(&|at| fs::write(at.join("CURRENT"), "elsewhere").unwrap(), "does not specify a generation");
    check(
        &|at| {
            fs::remove_dir_all(at.join("gen-1")).unwrap();
            fs::create_dir(at.join("gen-1")).unwrap();
        },
        "are missing",
    );
}

#[test]
fn an_interrupted_first_start_is_repeated() {
    let directory = tempfile::tempdir().unwrap();
    drop(open(directory.path()).unwrap());
    // CURRENT is the last file that a first start makes.
    fs::remove_file(directory.path().join("CURRENT")).unwrap();
    drop(open(directory.path()).unwrap());
    open(directory.path()).unwrap();
}
