//! Runs the steps of the background threads one by one. `tests/segments.rs` and `tests/kill.rs` run the threads.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::ops::ControlFlow::{self, Break, Continue};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use xxhash_rust::xxh3::xxh3_64;

use crate::engine::{Batch, Direction, Engine, KeyRange, Raw};
use crate::fault::Fault;
use crate::store::DIGESTS_KEY;

use super::gaps::Gaps;
use super::merge::Pace;
use super::open_files::MAX_OPEN_FILES;
use super::{SegmentPolicy, Segmented, Tree, lock, work};

const POLICY: SegmentPolicy =
    SegmentPolicy { recent_bytes: 0, is_allowed: |_| Ok(true), has_room: |_, _| true };

fn go_on(_: Duration) -> ControlFlow<()> {
    Continue(())
}

fn open(directory: &Path) -> Result<Segmented, Fault> {
    Segmented::open(directory, 1 << 20, None, Box::new(|create| create()))
}

fn create(directory: &Path) -> Segmented {
    let engine = open(directory).unwrap();
    engine.commit(Batch::of(DIGESTS_KEY.into(), Some(b"digests"[..].into()))).unwrap();
    engine
}

fn key(table: u8, number: u64) -> Raw {
    [&[table][..], &(number as u32).to_be_bytes()].concat().into()
}

/// A value that does not compress.
fn value(seed: u64) -> Raw {
    xxh3_64(&seed.to_be_bytes()).to_be_bytes().into()
}

fn write(engine: &Segmented, numbers: Range<u64>, value: fn(u64) -> Option<Raw>) {
    let mut batch = Batch::default();
    for number in numbers {
        match value(number) {
            Some(value) => batch.put(key(7, number), value),
            None => batch.delete(key(7, number)),
        }
    }
    engine.commit(batch).unwrap();
}

fn put(engine: &Segmented, numbers: Range<u64>) {
    write(engine, numbers, |number| Some(value(number)));
}

fn seal(engine: &Segmented) {
    engine.tree.freeze().unwrap();
    assert!(engine.tree.move_frozen(&POLICY, &mut go_on).unwrap());
}

fn merge_all_due(engine: &Segmented) {
    while engine.tree.merge_next(&POLICY, &mut go_on).unwrap() {}
}

fn table(engine: &Segmented) -> Result<Vec<(Raw, Raw)>, Fault> {
    engine.scan(KeyRange { start: vec![7], end: None }, Direction::Forward).collect()
}

/// Returns the files of table 7.
fn segments(engine: &Segmented) -> BTreeSet<PathBuf> {
    let layers = engine.tree.layers();
    let segments = layers.runs(7).iter().flat_map(|run| &run.segments);
    segments.map(|segment| engine.tree.files.segment(segment.number)).collect()
}

fn names(directory: &Path) -> BTreeSet<String> {
    fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
}

/// Counts this process's descriptors of segments below a directory, also of removed ones.
fn open_segments(directory: &Path) -> usize {
    let targets =
        fs::read_dir("/proc/self/fd").unwrap().filter_map(|entry| fs::read_link(entry.ok()?.path()).ok());
    targets.filter(|path| path.starts_with(directory) && path.to_string_lossy().contains(".seg")).count()
}

#[test]
fn only_so_many_files_are_open_and_a_reader_outlasts_their_removal() {
    let directory = tempfile::tempdir().unwrap();
    let engine = create(directory.path());
    let records = 0..26_000;
    put(&engine, records.clone());
    seal(&engine);
    assert!(segments(&engine).len() > MAX_OPEN_FILES + 10, "{}", segments(&engine).len());
    assert_eq!(table(&engine).unwrap().len(), records.clone().count());
    assert_eq!(open_segments(directory.path()), MAX_OPEN_FILES);

    let before = engine.tree.layers().runs(7)[0].segments.clone();
    let files = segments(&engine);
    write(&engine, records.clone(), |_| None);
    seal(&engine);
    merge_all_due(&engine);
    assert!(files.iter().all(|file| !file.exists()));
    for _ in 0..2 {
        engine.expire_caches();
    }
    let all = KeyRange::everything();
    let read = before.iter().flat_map(|segment| segment.scan(&all, Direction::Forward)).map(Result::unwrap);
    assert!(read.eq(records.map(|number| (key(7, number), value(number)))));
    drop(before);
    assert!(open_segments(directory.path()) <= 1, "only the digests are left");
}

#[test]
fn any_sequence_of_steps_matches_a_plain_map() {
    for seed in 0..2u64 {
        let mut state = seed;
        let mut below = |limit: u64| {
            state = xxh3_64(&state.to_be_bytes());
            state % limit
        };
        let directory = tempfile::tempdir().unwrap();
        let mut engine = create(directory.path());
        let mut model = BTreeMap::from([(Raw::from(DIGESTS_KEY), Raw::from(&b"digests"[..]))]);
        for step in 0..250 {
            match below(20) {
                0..=2 => engine.tree.freeze().unwrap(),
                3..=5 => drop(engine.tree.move_frozen(&POLICY, &mut go_on).unwrap()),
                6 if below(4) == 0 => drop(engine.tree.merge_next(&POLICY, &mut go_on).unwrap()),
                // So much is deleted here that `merge_next` would always take all runs.
                6 | 7 => {
                    let table = 6 + below(3) as u8;
                    let runs = engine.tree.layers().runs(table).len() as u64;
                    if runs > 1 {
                        let from = 1 + below(runs - 1) as usize;
                        engine.tree.merge(table, from, &POLICY, &mut Pace::new(&mut go_on)).unwrap();
                    }
                }
                8 if below(4) == 0 => engine.tree.purge(&POLICY, &mut go_on).unwrap(),
                8 => {
                    engine.flush().unwrap();
                    drop(engine);
                    engine = open(directory.path()).unwrap();
                }
                kind => {
                    let table = 6 + below(3) as u8;
                    let first = below(1_200);
                    let stride = [1, 1, 1, 37][below(4) as usize];
                    let mut batch = Batch::default();
                    for number in (first..1_500).step_by(stride).take(1 + below(400) as usize) {
                        if kind < 13 {
                            model.remove(&key(table, number));
                            batch.delete(key(table, number));
                        } else {
                            let value = value(below(u64::MAX));
                            model.insert(key(table, number), value.clone());
                            batch.put(key(table, number), value);
                        }
                    }
                    engine.commit(batch).unwrap();
                }
            }
            for _ in 0..3 {
                let start = key(5 + below(4) as u8, below(1_500));
                assert_eq!(
                    engine.get(&start).unwrap().as_ref(),
                    model.get(&start),
                    "seed {seed}, step {step}"
                );
                let end = (below(8) > 0).then(|| key(start[0] + below(2) as u8, below(1_600)));
                let inside = model
                    .range(start.clone()..)
                    .take_while(|(key, _)| end.as_ref().is_none_or(|end| *key < end));
                let mut expected: Vec<_> = inside.map(|(key, value)| (key.clone(), value.clone())).collect();
                let direction = [Direction::Forward, Direction::Reverse][below(2) as usize];
                if direction == Direction::Reverse {
                    expected.reverse();
                }
                let range = KeyRange { start: start.to_vec(), end: end.map(|end| end.to_vec()) };
                let found: Vec<_> = engine.scan(range, direction).map(Result::unwrap).collect();
                assert!(found == expected, "seed {seed}, step {step}: {direction:?} from {start:?}");
            }
        }
        engine.tree.purge(&POLICY, &mut go_on).unwrap();
        let stored: u64 = engine.tree.layers().tables.values().flatten().map(|run| run.records()).sum();
        assert_eq!(stored, model.len() as u64, "seed {seed}: a purge leaves only live records");
        assert!(model.iter().all(|(key, value)| engine.get(key).unwrap().as_ref() == Some(value)));
    }
}

#[test]
fn a_segment_with_many_indexes_finds_its_keys_and_filters_others() {
    let directory = tempfile::tempdir().unwrap();
    let engine = create(directory.path());
    write(&engine, 0..30_000, |number| (number % 2 == 0).then(|| value(number)));
    let expected = table(&engine).unwrap();
    engine.tree.freeze().unwrap();
    engine.tree.move_frozen(&SegmentPolicy { recent_bytes: 128 << 20, ..POLICY }, &mut go_on).unwrap();
    let segment = engine.tree.layers().runs(7)[0].segments[0].clone();
    assert!(segment.summary.indexes.len() > 2);
    assert!(expected.iter().all(|(key, value)| segment.get(key).unwrap().as_ref() == Some(value)));
    let absent =
        (1..30_000).step_by(2).filter(|number| segment.block_of(&key(7, *number)).unwrap().is_some());
    assert!(absent.count() < 300);
    assert!(table(&engine).unwrap() == expected);
    let reversed = engine.scan(KeyRange { start: vec![7], end: None }, Direction::Reverse);
    assert!(reversed.map(Result::unwrap).eq(expected.into_iter().rev()));
}

#[test]
fn only_unused_blocks_leave_the_cache() {
    let directory = tempfile::tempdir().unwrap();
    let engine = create(directory.path());
    put(&engine, 0..1_000);
    seal(&engine);
    let read = |number| engine.get(&key(7, number));
    assert_eq!([0, 999].map(|number| read(number).unwrap()), [Some(value(0)), Some(value(999))]);
    // From here on, only the cache can answer.
    segments(&engine).iter().for_each(|file| fs::write(file, "").unwrap());
    assert_eq!(read(999).unwrap(), Some(value(999)));
    for _ in 0..2 {
        engine.expire_caches();
        assert_eq!(read(0).unwrap(), Some(value(0)));
    }
    assert_eq!(read(999).unwrap_err().code(), "storage_corrupt");
}

#[test]
fn merges_keep_few_runs_and_rewrite_only_what_changed() {
    let directory = tempfile::tempdir().unwrap();
    let engine = create(directory.path());
    put(&engine, 0..1_000);
    seal(&engine);
    let oldest = segments(&engine);
    for round in 1..12 {
        put(&engine, round * 1_000..(round + 1) * 1_000);
        seal(&engine);
        merge_all_due(&engine);
        assert!(engine.tree.layers().runs(7).len() <= 6);
    }
    let before = segments(&engine);
    assert!(oldest.len() > 4 && oldest.difference(&before).count() <= 1, "appending rewrote old records");

    let is_on_disk = |value: &[u8]| {
        let files =
            names(&directory.path().join("segments")).into_iter().filter(|name| name.ends_with(".seg"));
        let mut contents = files.map(|name| fs::read(directory.path().join("segments").join(name)).unwrap());
        contents.any(|bytes| bytes.windows(value.len()).any(|window| window == value))
    };
    assert!(is_on_disk(&value(500)) && is_on_disk(&value(9_500)));
    write(&engine, 500..501, |_| None);
    write(&engine, 9_500..9_501, |_| Some(b"erased"[..].into()));
    engine.tree.purge(&POLICY, &mut go_on).unwrap();
    assert!(!is_on_disk(&value(500)) && !is_on_disk(&value(9_500)) && is_on_disk(&value(501)));
    assert!(before.difference(&segments(&engine)).count() < before.len() / 4);

    // Trimming frees the disk without a purge.
    write(&engine, 0..11_900, |_| None);
    seal(&engine);
    merge_all_due(&engine);
    assert_eq!((table(&engine).unwrap().len(), segments(&engine).len()), (100, 1));
    assert_eq!(names(directory.path()), BTreeSet::from(["segments".to_owned()]));
    assert_eq!(names(&directory.path().join("segments")).len(), 4, "the manifest, a sled and two tables");
}

#[test]
fn a_scan_remembers_tombstones_until_a_record_is_written_among_them() {
    let directory = tempfile::tempdir().unwrap();
    let engine = create(directory.path());
    put(&engine, 0..2_000);
    seal(&engine);
    write(&engine, 0..1_920, |_| None);
    let begins_at = || {
        let mut range = KeyRange { start: vec![7], end: None };
        lock(&engine.tree.gaps).skip(&mut range, Direction::Forward);
        range.start
    };
    assert_eq!(table(&engine).unwrap().len(), 80);
    assert!(*begins_at() > *key(7, 1_919));
    put(&engine, 900..901);
    assert_eq!(*begins_at(), *key(7, 900));
    assert_eq!(table(&engine).unwrap().len(), 81);
}

#[test]
fn a_gap_is_not_trusted_if_a_write_ran_beside_its_scan() {
    let written = key(7, 5);
    let value = value(5);
    for ends_before_the_scan in [false, true] {
        let mut gaps = Gaps::default();
        let mut range = KeyRange { start: vec![7], end: None };
        let ticket = gaps.skip(&mut range, Direction::Forward);
        gaps.begin_write(&[(&written, Some(&value))]);
        if ends_before_the_scan {
            gaps.end_write();
        }
        gaps.add(&ticket, vec![7], key(7, 9).to_vec());
        gaps.skip(&mut range, Direction::Forward);
        assert_eq!(range.start, [7]);
    }
}

#[test]
fn a_move_that_does_not_finish_leaves_no_files_and_loses_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let engine = create(directory.path());
    write(&engine, 0..100, |number| Some(value(number).repeat(500).into()));
    engine.tree.freeze().unwrap();
    let inside = directory.path().join("segments");
    let expected = table(&engine).unwrap();
    let before = names(&inside);
    let full = engine.tree.move_frozen(&SegmentPolicy { has_room: |_, _| false, ..POLICY }, &mut go_on);
    assert_eq!(full.unwrap_err().code(), "storage_not_rebuilt");
    let mut after_a_file = |_| if names(&inside) == before { Continue(()) } else { Break(()) };
    assert_eq!(engine.tree.move_frozen(&POLICY, &mut after_a_file).unwrap_err().code(), "storage_broken_off");
    assert_eq!(names(&inside), before);
    drop(engine);
    // A crash leaves such files.
    fs::write(inside.join("2.seg"), "half").unwrap();
    fs::create_dir(inside.join("3.sled")).unwrap();
    let engine = open(directory.path()).unwrap();
    assert_eq!(names(&inside), before);
    assert!(engine.tree.move_frozen(&POLICY, &mut go_on).unwrap());
    assert!(table(&engine).unwrap() == expected);
}

#[test]
fn damage_is_a_fault_that_names_the_file() {
    let directory = tempfile::tempdir().unwrap();
    let engine = create(directory.path());
    put(&engine, 0..30);
    seal(&engine);
    write(&engine, 0..30, |number| Some(value(number + 100)));
    seal(&engine);
    let [older, newer] = &Vec::from_iter(segments(&engine))[..] else { panic!("two segments") };
    let sled = engine.tree.files.sled(engine.tree.layers().active.number);
    drop(engine);
    let refused = |path: &Path, text: &str| {
        let fault = open(directory.path()).and_then(|engine| table(&engine)).unwrap_err();
        let message = fault.to_string();
        assert_eq!(fault.code(), "storage_corrupt", "{message}");
        assert!(message.contains(path.to_str().unwrap()) && message.contains(text), "{message}");
    };
    for path in [newer, &directory.path().join("segments/MANIFEST")] {
        let intact = fs::read(path).unwrap();
        for position in (0..intact.len()).rev().step_by(intact.len() / 12) {
            let mut bytes = intact.clone();
            bytes[position] ^= 4;
            fs::write(path, bytes).unwrap();
            refused(path, "checksum");
        }
        fs::write(path, &intact[..intact.len() - 1]).unwrap();
        refused(path, "");
        fs::copy(older, path).unwrap();
        refused(path, "");
        fs::remove_file(path).unwrap();
        refused(path, "is missing");
        fs::write(path, intact).unwrap();
    }

    // Neither a lookup nor a merge falls back to the older record.
    let mut bytes = fs::read(newer).unwrap();
    bytes[20] ^= 4;
    fs::write(newer, bytes).unwrap();
    let engine = open(directory.path()).unwrap();
    assert_eq!(engine.get(&key(7, 0)).unwrap_err().code(), "storage_corrupt");
    work(&engine.tree, &POLICY, Tree::merge_next);
    assert_eq!(engine.flush().unwrap_err().code(), "storage_corrupt");
    drop(engine);
    fs::remove_dir_all(&sled).unwrap();
    refused(&sled, "are missing");
}

#[test]
fn golden_bytes() {
    const MANIFEST: &str = concat!(
        "73746174657365676d656e747301",
        // The sleds 7 and 4, and four runs of one segment each.
        "07010404",
        "00000102311cfdbc6199a5ddd07c13",
        "00010105311cfdbc6199a5ddd07c13",
        "07000103321afd7401a469941fd8bd",
        "07010106441afdf46ea5aa8cace0ee",
        "b29b0ce245844695",
    );
    const SEGMENT: &str = concat!(
        // The block, the index and the summary.
        "3d000000fc0401000500070000000104011602706169642c2006004c040116031400602c2070616964",
        "010507000000030029fda52507abdb32898208a8b100a4605046c2",
        "050700000001030101050700000003291bfd61a9b4a97c84d8d9",
    );
    let directory = tempfile::tempdir().unwrap();
    let engine = create(directory.path());
    put(&engine, 1..2);
    seal(&engine);
    write(&engine, 1..4, |number| (number > 1).then(|| b"paid, paid, paid, paid"[..].into()));
    seal(&engine);
    engine.tree.freeze().unwrap();
    let hex = |name: &str| -> String {
        let bytes = fs::read(directory.path().join("segments").join(name)).unwrap();
        bytes.iter().map(|byte| format!("{byte:02x}")).collect()
    };
    assert_eq!((&*hex("MANIFEST"), &*hex("6.seg")), (MANIFEST, SEGMENT));
}
