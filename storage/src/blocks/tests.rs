use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Bound;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use proptest::prelude::*;

use super::{Blocks, MAX_BLOCK_BYTES};
use crate::engine::{Batch, Direction, Engine, KeyRange, Raw, Scan};
use crate::fault::Fault;
use crate::memory::MemoryEngine;
use crate::sled::SledEngine;

type Model = BTreeMap<Raw, Raw>;
/// Changes by key: the length of the new value, or `None` to remove the record.
type Changes = BTreeMap<u16, Option<u16>>;

/// Keys of different lengths, many with a common prefix.
fn key(number: u16) -> Raw {
    let text = number.to_string();
    Raw::from([&b"record/"[..usize::from(number % 8)], text.as_bytes()].concat())
}

fn value(length: u16, turn: usize) -> Raw {
    vec![turn as u8; usize::from(length)].into()
}

/// A hundred of these values fill three blocks or more; a few values fill a block alone.
fn changes(keys: u16) -> impl Strategy<Value = Changes> {
    let length = prop_oneof![8 => 0..100u16, 1 => 1_000..3_000u16];
    prop::collection::btree_map(0..keys, prop::option::weighted(0.7, length), 1..120)
}

/// The changes in key order, as `write_behind` writes them.
fn raw(changes: &Changes, turn: usize) -> BTreeMap<Raw, Option<Raw>> {
    changes.iter().map(|(number, length)| (key(*number), length.map(|length| value(length, turn)))).collect()
}

fn write(engine: &impl Engine, changes: &BTreeMap<Raw, Option<Raw>>) -> Result<(), Fault> {
    engine.write_sorted(&changes.iter().map(|(key, value)| (key, value.as_ref())).collect::<Vec<_>>())
}

fn change(model: &mut Model, changes: &BTreeMap<Raw, Option<Raw>>) {
    for (key, value) in changes {
        match value {
            Some(value) => model.insert(key.clone(), value.clone()),
            None => model.remove(key),
        };
    }
}

fn all(engine: &impl Engine, direction: Direction) -> Vec<(Raw, Raw)> {
    engine.scan(KeyRange::everything(), direction).collect::<Result<_, _>>().unwrap()
}

fn expect(model: &Model, direction: Direction) -> Vec<(Raw, Raw)> {
    let records = model.iter().map(|(key, value)| (key.clone(), value.clone()));
    match direction {
        Direction::Forward => records.collect(),
        Direction::Reverse => records.rev().collect(),
    }
}

const BOTH: [Direction; 2] = [Direction::Forward, Direction::Reverse];

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, ..ProptestConfig::default() })]

    #[test]
    fn reads_match_a_plain_map(
        runs in prop::collection::vec(changes(400), 1..12),
        ranges in prop::collection::vec((0..400u16, 0..400u16), 1..12),
    ) {
        let engine = Blocks::new(MemoryEngine::new());
        let mut model = Model::new();
        for (turn, run) in runs.iter().enumerate() {
            let run = raw(run, turn);
            write(&engine, &run).unwrap();
            change(&mut model, &run);
            for number in 0..400 {
                let key = key(number);
                let found = engine.get(&key).unwrap();
                prop_assert_eq!(found.as_ref(), model.get(&key));
            }
            for direction in BOTH {
                prop_assert_eq!(all(&engine, direction), expect(&model, direction));
                for (one, other) in &ranges {
                    let range = range(&key(*one), &key(*other));
                    let start = range.start.as_slice();
                    let end = range.end.as_deref().unwrap_or_default();
                    let within = model.range::<[u8], _>((Bound::Included(start), Bound::Excluded(end)));
                    let part: Model = within.map(|(key, value)| (key.clone(), value.clone())).collect();
                    let found: Vec<_> = engine.scan(range, direction).collect::<Result<_, _>>().unwrap();
                    prop_assert_eq!(found, expect(&part, direction));
                }
            }
        }
        for (separator, block) in all(&engine.inner, Direction::Forward) {
            prop_assert!(block.len() > 1, "an empty block is left at {:?}", separator);
        }
    }

    #[test]
    fn a_crash_loses_only_unfinished_changes_and_the_redo_repairs_them(
        runs in prop::collection::vec(changes(300), 1..8),
        last in changes(300),
        survivors in 0usize..40,
        goes_at_once in 1usize..30,
    ) {
        let engine = Blocks::new(MemoryEngine::with_crashes());
        let mut model = Model::new();
        for (turn, run) in runs.iter().enumerate() {
            let run = raw(run, turn);
            write(&engine, &run).unwrap();
            change(&mut model, &run);
        }
        engine.flush().unwrap();
        let last = raw(&last, runs.len());
        write(&engine, &last).unwrap();
        engine.inner.crash(survivors);
        let untouched: Vec<_> =
            expect(&model, Direction::Forward).into_iter().filter(|(key, _)| !last.contains_key(key)).collect();
        for (key, value) in &untouched {
            let found = engine.get(key).unwrap();
 prop_assert_eq!(found.as_ref(), Some(value));
        }
        write(&engine, &last).unwrap();
        change(&mut model, &last);
        for direction in BOTH {
            prop_assert_eq!(all(&engine, direction), expect(&model, direction));
        }
        // Duplicates that the crash left must not reappear when one copy is removed: key by key from right to
        // left, or several at once.
        let keys: Vec<_> = model.keys().cloned().rev().collect();
        for some in keys.chunks(goes_at_once) {
            let some = some.iter().map(|key| (key.clone(), None)).collect();
            write(&engine, &some).unwrap();
            change(&mut model, &some);
            prop_assert_eq!(all(&engine, Direction::Forward), expect(&model, Direction::Forward));
        }
        prop_assert_eq!(all(&engine.inner, Direction::Forward), []);
    }

    /// Whenever a reader has read a leaf of the inner engine, the writer may write something before the
    /// reader gets the next leaf.
    #[test]
    fn concurrent_readers_never_miss_unchanged_records(
        before in changes(300),
        runs in prop::collection::vec(changes(300), 1..4),
        leaves in prop::collection::btree_set(0..300u16, 0..30),
        schedule in prop::collection::vec(prop_oneof![3 => 0usize..4, 1 => 4usize..40], 1..20),
        ranges in prop::collection::vec((0..300u16, 0..300u16), 1..6),
    ) {
        let leaves = leaves.into_iter().map(key).collect();
        let interleaved = Arc::new(Interleaved { leaves, ..Interleaved::default() });
        let engine = Blocks::new(interleaved.clone());
        let before = raw(&before, 0);
        write(&engine, &before).unwrap();
        let mut stays = Model::new();
        let mut changed = BTreeSet::new();
        change(&mut stays, &before);
        interleaved.start_noting();
        for (turn, run) in runs.iter().enumerate() {
            let run = raw(run, turn + 1);
            write(&engine, &run).unwrap();
            changed.extend(run.into_keys());
        }
        stays.retain(|key, _| !changed.contains(key));
        interleaved.write_between(schedule);
        let mut asked = stays.iter().cycle();
        let everything = KeyRange::everything();
        let bounded = ranges.iter().map(|(one, other)| range(&key(*one), &key(*other)));
        let mut ranges = bounded.chain([everything]).cycle();
        while interleaved.is_writing() {
            let Some(range) = ranges.next() else { break };
            let upto = range.end.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
            let within = stays.range::<[u8], _>((Bound::Included(range.start.as_slice()), upto));
            let within: Model = within.map(|(key, value)| (key.clone(), value.clone())).collect();
            for (key, value) in asked.by_ref().take(3) {
                let found = engine.get(key).unwrap();
                prop_assert_eq!(found.as_ref(), Some(value));
            }
            for direction in BOTH {
                let found: Vec<_> = engine.scan(range.clone(), direction).collect::<Result<_, _>>().unwrap();
                let in_order = match direction {
                    Direction::Forward => found.is_sorted_by(|(one, _), (other, _)| one < other),
                    Direction::Reverse => found.is_sorted_by(|(one, _), (other, _)| one > other),
                };
                prop_assert!(in_order, "{direction:?}");
                prop_assert_eq!(staying(found, &stays), expect(&within, direction));
            }
        }
    }
}

/// From the smaller of two keys to the larger one.
fn range(one: &Raw, other: &Raw) -> KeyRange {
    let start = one.min(other);
    let end = one.max(other);
    KeyRange { start: start.to_vec(), end: Some(end.to_vec()) }
}

/// The records that no change touches.
fn staying(found: Vec<(Raw, Raw)>, stays: &Model) -> Vec<(Raw, Raw)> {
    found.into_iter().filter(|(key, _)| stays.contains_key(key)).collect()
}

/// A write to the inner engine: the key, the old value and the new value.
type Write = (Raw, Option<Raw>, Option<Raw>);

/// An engine whose scans read a leaf at a time, as sled's do. Between two leaves it can replay recorded
/// writes.
#[derive(Default)]
struct Interleaved {
    inner: MemoryEngine,
    /// The first keys of the leaves.
    leaves: BTreeSet<Raw>,
    noted: Mutex<Option<VecDeque<Write>>>,
    /// The number of writes to replay after each leaf.
    schedule: Mutex<VecDeque<usize>>,
}

impl Interleaved {
    fn start_noting(&self) {
        *self.noted.lock().unwrap() = Some(VecDeque::new());
    }

    /// Restores the old values, and replays all recorded writes while others read.
    fn write_between(&self, schedule: Vec<usize>) {
        for (key, before, _) in self.noted.lock().unwrap().iter().flatten().rev() {
            self.inner.write(key, before.as_ref()).unwrap();
        }
        *self.schedule.lock().unwrap() = schedule.into();
    }

    fn is_writing(&self) -> bool {
        self.noted.lock().unwrap().as_ref().is_some_and(|left| !left.is_empty())
    }

    fn leaf_was_seen(&self) {
        let mut schedule = self.schedule.lock().unwrap();
        let Some(count) = schedule.pop_front() else { return };
        // At least one write per turn, so that the replay ends.
        schedule.push_back(count.max(1));
        for _ in 0..count {
            let next = self.noted.lock().unwrap().as_mut().and_then(VecDeque::pop_front);
            let Some((key, _, now)) = next else { return };
            self.inner.write(&key, now.as_ref()).unwrap();
        }
    }
}

impl Engine for Arc<Interleaved> {
    fn get(&self, key: &[u8]) -> Result<Option<Raw>, Fault> {
        self.inner.get(key)
    }

    fn scan<'a>(&'a self, range: KeyRange, direction: Direction) -> Scan<'a> {
        Box::new(LeafByLeaf { of: self, rest: Some(range), direction, leaf: Vec::new().into_iter() })
    }

    fn write(&self, key: &Raw, value: Option<&Raw>) -> Result<(), Fault> {
        if let Some(noted) = &mut *self.noted.lock().unwrap() {
            noted.push_back((key.clone(), self.inner.get(key)?, value.cloned()));
        }
        self.inner.write(key, value)
    }

    fn commit(&self, batch: Batch) -> Result<(), Fault> {
        batch.into_writes().try_for_each(|(key, value)| self.write(&key, value.as_ref()))
    }

    fn flush(&self) -> Result<(), Fault> {
        Ok(())
    }

    fn size_bytes(&self) -> Result<u64, Fault> {
        self.inner.size_bytes()
    }

    fn is_durable(&self) -> bool {
        false
    }

    fn retire(&self) {}
}

struct LeafByLeaf<'a> {
    of: &'a Interleaved,
    rest: Option<KeyRange>,
    direction: Direction,
    leaf: std::vec::IntoIter<(Raw, Raw)>,
}

impl Iterator for LeafByLeaf<'_> {
    type Item = Result<(Raw, Raw), Fault>;

    fn next(&mut self) -> Option<Self::Item> {
        while self.leaf.len() == 0 {
            let rest = self.rest.take().filter(|rest| !rest.is_empty())?;
            let start = Raw::from(rest.start.as_slice());
            let end = rest.end.as_deref().map(Raw::from);
            let upto = end.map_or(Bound::Unbounded, Bound::Excluded);
            let mut inner = self.of.leaves.range((Bound::Excluded(start), upto));
            let mut leaf = rest.clone();
            match self.direction {
                Direction::Forward => {
                    if let Some(first) = inner.next() {
                        leaf.end = Some(first.to_vec());
                        self.rest = Some(KeyRange { start: first.to_vec(), ..rest });
                    }
                }
                Direction::Reverse => {
                    if let Some(last) = inner.next_back() {
                        leaf.start = last.to_vec();
                        self.rest = Some(KeyRange { end: Some(last.to_vec()), ..rest });
                    }
                }
            }
            let seen: Result<Vec<_>, _> = self.of.inner.scan(leaf, self.direction).collect();
            self.leaf = seen.unwrap().into_iter();
            self.of.leaf_was_seen();
        }
        self.leaf.next().map(Ok)
    }
}

#[test]
fn appended_records_fill_their_blocks() {
    let engine = Blocks::new(MemoryEngine::new());
    let ordered = |number: u16| Raw::from(format!("keys/that/begin/alike/{number:06}").as_bytes());
    let write_all = |turn| {
        for hundred in 0..40u16 {
            let numbers = hundred * 100..(hundred + 1) * 100;
            write(&engine, &numbers.map(|number| (ordered(number), Some(value(90, turn)))).collect())
                .unwrap();
        }
    };
    write_all(0);
    let separators =
        || all(&engine.inner, Direction::Forward).into_iter().map(|(key, _)| key).collect::<Vec<_>>();
    let before = separators();
    let blocks = all(&engine.inner, Direction::Forward);
    let (last, full) = blocks.split_last().unwrap();
    assert!(full.iter().all(|(_, block)| block.len() > MAX_BLOCK_BYTES * 9 / 10), "{:?}", blocks.len());
    assert!(last.1.len() <= MAX_BLOCK_BYTES);
    write_all(1);
    assert_eq!(separators(), before, "values as long as before have divided a block");
}

#[test]
fn readers_on_sled_never_miss_unchanged_records() {
    let directory = tempfile::tempdir().unwrap();
    let engine = Blocks::new(SledEngine::open(directory.path(), 8 << 20).unwrap());
    // Even keys stay, and odd keys next to them come and go.
    let key = |number: u16| Raw::from(format!("record/{number:06}").as_bytes());
    let even: BTreeMap<_, _> =
        (0..4_000).step_by(2).map(|number| (key(number), Some(value(60, 0)))).collect();
    write(&engine, &even).unwrap();
    let stays: Model = even.into_iter().filter_map(|(key, value)| Some((key, value?))).collect();
    let is_done = AtomicBool::new(false);
    std::thread::scope(|threads| {
        let readers = BOTH.map(|direction| {
            let engine = &engine;
            let stays = &stays;
            let is_done = &is_done;
            threads.spawn(move || {
                let mut rounds = 0;
                while !is_done.load(Ordering::Relaxed) || rounds == 0 {
                    assert_eq!(staying(all(engine, direction), stays), expect(stays, direction));
                    for (key, value) in stays.iter().skip(rounds % 7).step_by(7) {
                        assert_eq!(engine.get(key).unwrap().as_ref(), Some(value));
                    }
                    rounds += 1;
                }
            })
        });
        for turn in 0..60u16 {
            let odd: BTreeSet<u16> =
                (0..4_000).filter(|number| number % 2 == 1 && number / 16 % 4 == turn / 2 % 4).collect();
            let length = (turn % 2 == 0).then_some(20 + turn * 10);
            let run: BTreeMap<_, _> =
                odd.iter().map(|number| (key(*number), length.map(|length| value(length, 1)))).collect();
            write(&engine, &run).unwrap();
        }
        is_done.store(true, Ordering::Relaxed);
        for reader in readers {
            reader.join().unwrap();
        }
    });
    assert_eq!(all(&engine, Direction::Forward), expect(&stays, Direction::Forward));
}

fn texts<const N: usize>(records: [(&str, Option<u16>); N]) -> BTreeMap<Raw, Option<Raw>> {
    records.map(|(key, length)| (Raw::from(key.as_bytes()), length.map(|length| value(length, 0)))).into()
}

#[test]
fn a_few_large_records_share_a_block() {
    for (bytes, blocks) in [(600, 10), (900, 15), (3_000, 60)] {
        let engine = Blocks::new(MemoryEngine::new());
        write(&engine, &(0..60).map(|number| (Raw::from([number]), Some(value(bytes, 0)))).collect())
            .unwrap();
        assert_eq!(all(&engine.inner, Direction::Forward).len(), blocks, "{bytes}");
    }
}

/// A crash during a split, and later changes that do not touch the split block.
#[test]
fn duplicates_left_by_a_crash_do_not_reappear() {
    let engine = Blocks::new(MemoryEngine::with_crashes());
    write(&engine, &texts([("a", Some(1_600)), ("b", Some(1_600)), ("d", Some(800))])).unwrap();
    engine.flush().unwrap();
    let divides = texts([("c", Some(3_400))]);
    write(&engine, &divides).unwrap();
    // The pieces with c and d exist, and the split block still has all its records.
    assert_eq!(engine.inner.crash(2), 3);
    write(&engine, &divides).unwrap();
    write(&engine, &texts([("c", None), ("d", None)])).unwrap();
    assert_eq!(engine.get(b"d").unwrap(), None);
    let left: Vec<_> = all(&engine, Direction::Forward).into_iter().map(|(key, _)| key).collect();
    assert_eq!(left, [Raw::from(*b"a"), Raw::from(*b"b")]);
    write(&engine, &texts([("a", None), ("b", None)])).unwrap();
    assert_eq!(all(&engine.inner, Direction::Forward), []);
}

/// Between two leaves of a reverse scan, the last block is split and the records on its left are removed.
#[test]
fn a_reverse_scan_goes_back_for_records_that_moved_right() {
    let leaves = [Raw::from(*b"a15")].into();
    let interleaved = Arc::new(Interleaved { leaves, ..Interleaved::default() });
    let engine = Blocks::new(interleaved.clone());
    write(&engine, &texts([("a1", Some(2_000)), ("a2", Some(2_000)), ("c", Some(900))])).unwrap();
    interleaved.start_noting();
    write(&engine, &texts([("a15", Some(2_200))])).unwrap();
    write(&engine, &texts([("a1", None)])).unwrap();
    // The scan first looks up the block where it will end, and then reads the rightmost leaf.
    interleaved.write_between(vec![0, 100]);
    let found: Vec<_> = all(&engine, Direction::Reverse).into_iter().map(|(key, _)| key).collect();
    assert!(!interleaved.is_writing());
    assert!(found.contains(&Raw::from(*b"a2")), "{found:?}");
}
