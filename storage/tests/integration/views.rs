//! A view shows one moment, whatever is committed while it is open. Most of these tests would wait forever if it blocked commits.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};

use proptest::collection::vec;
use proptest::prelude::{ProptestConfig, any, proptest};
use proptest::test_runner::RngSeed;
use storage::{Export, MAX_HISTORY_BYTES, MemoryDisk, Read, Received, Span, Store, View};

use crate::common::{Body, Count, Counters, Items, Marks, open_in_segments};

fn set(store: &Store, changes: &[(u64, Option<u64>)]) {
    let mut txn = store.begin();
    for (key, value) in changes {
        match value {
            Some(value) => txn.put::<Counters>(key, &Count(*value)).unwrap(),
            None => _ = txn.delete::<Counters>(key).unwrap(),
        }
    }
    store.commit(txn).unwrap();
}

fn counters(view: &View<'_>) -> Vec<(u64, u64)> {
    view.scan::<Counters>(Span::all()).map(Result::unwrap).map(|(key, count)| (key, count.0)).collect()
}

fn store_with(changes: &[(u64, Option<u64>)]) -> Store {
    let store = MemoryDisk::new().open().unwrap();
    set(&store, changes);
    store
}

/// Receiving verifies the records against the export's digests.
fn receive(store: &Store, export: &Export) -> Received {
    let mut incoming = store.receive().unwrap();
    let mut reader = export.reader(&[]).unwrap();
    while let Some(frame) = reader.next_frame().unwrap() {
        incoming.push(&frame).unwrap();
    }
    incoming.finish().unwrap()
}

fn exported(export: &Export) -> Vec<(u64, u64)> {
    let store = MemoryDisk::new().open().unwrap();
    store.install(receive(&store, export), |_| Ok(())).unwrap();
    counters(&store.view())
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::with_cases(200) })]

    /// After each commit, a new view and a scan are opened, and all open scans take one step.
    #[test]
    fn views_and_their_scans_keep_their_moment(
        steps in vec((vec((0..24u64, any::<Option<u64>>()), 0..12), 0..24u64, 0..30u64, any::<bool>()), 1..12),
    ) {
        let store = store_with(&[]);
        let views = Vec::from_iter(steps.iter().map(|_| std::cell::OnceCell::new()));
        let mut model = BTreeMap::new();
        let mut models = Vec::new();
        let mut scans = Vec::new();
        for ((changes, from, until, is_reversed), view) in steps.iter().zip(&views) {
            set(&store, changes);
            model.extend(changes.iter().copied());
            let records = model.iter().filter_map(|(key, value)| Some((*key, Count((*value)?))));
            let mut expected = Vec::from_iter(records.filter(|(key, _)| (from..until).contains(&key)));
            let mut span = Span::<Counters>::from(from).until(until);
            if *is_reversed {
                span = span.reversed();
                expected.reverse();
            }
            scans.push((view.get_or_init(|| store.view()).scan(span).map(Result::unwrap), expected.into_iter()));
            models.push(model.clone());
            for (scan, expected) in &mut scans {
                assert_eq!(scan.next(), expected.next());
            }
        }
        for (scan, expected) in scans {
            assert_eq!(Vec::from_iter(scan), Vec::from_iter(expected));
        }
        for (view, model) in views.iter().filter_map(|view| view.get()).zip(models) {
            for key in 0..24 {
                assert_eq!(view.get::<Counters>(&key).unwrap(), model.get(&key).copied().flatten().map(Count));
            }
        }
    }
}

#[test]
fn local_records_keep_their_moment_too() {
    let store = store_with(&[]);
    let views = [1, 2, 3].map(|mark| {
        let mut txn = store.begin();
        txn.put::<Marks>(&0, &Count(mark)).unwrap();
        store.commit(txn).unwrap();
        store.view()
    });
    assert_eq!(views.map(|view| view.get::<Marks>(&0).unwrap().unwrap().0), [1, 2, 3]);
}

#[test]
fn readers_see_a_constant_sum_while_units_move_between_records_on_disk() {
    let directory = tempfile::tempdir().unwrap();
    let store = open_in_segments(directory.path()).unwrap();
    set(&store, &Vec::from_iter((0..600).map(|key| (key * 2, Some(1)))));
    let is_done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        for span in [Span::<Counters>::all, || Span::all().reversed()] {
            let store = &store;
            let is_done = &is_done;
            scope.spawn(move || {
                while !is_done.load(Ordering::Relaxed) {
                    assert_eq!(store.view().scan(span()).map(|record| record.unwrap().1.0).sum::<u64>(), 600);
                }
            });
        }
        for key in 0..600 {
            set(&store, &[(key * 2, None), (1_199 - key * 2, Some(1))]);
            if key % 100 == 0 {
                store.flush().unwrap();
            }
        }
        is_done.store(true, Ordering::Relaxed);
    });
}

#[test]
fn a_view_and_its_exports_outlast_a_rebuild_and_an_install() {
    let store = store_with(&[(1, Some(1)), (2, Some(2))]);
    let view = store.view();
    set(&store, &[(1, None), (3, Some(3))]);
    let early = view.export().unwrap();
    store.rebuild(|_| ControlFlow::Continue(())).unwrap();
    set(&store, &[(4, Some(4))]);
    let other = store_with(&[(2, Some(20)), (5, Some(50))]);
    store.install(receive(&store, &other.export().unwrap()), |_| Ok(())).unwrap();
    let late = view.export().unwrap();
    set(&store, &[(2, Some(21)), (5, None)]);
    for found in [counters(&view), exported(&early), exported(&late)] {
        assert_eq!(found, [(1, 1), (2, 2)]);
    }
    assert_eq!(counters(&store.view()), [(2, 21)]);
}

#[test]
fn a_view_that_holds_too_much_expires_alone() {
    let store = store_with(&[(1, Some(1))]);
    let size = 1 << 19;
    // Each commit counts its old and its new value.
    let write_half_of_the_limit = || {
        for round in 0..MAX_HISTORY_BYTES / size / 4 + 1 {
            let mut txn = store.begin();
            txn.put::<Items>(&(0, String::new()), &Body((round % 10).to_string().repeat(size))).unwrap();
            store.commit(txn).unwrap();
        }
    };
    let older = store.view();
    write_half_of_the_limit();
    assert_eq!(counters(&older), [(1, 1)]);
    let newer = store.view();
    write_half_of_the_limit();
    assert_eq!(older.get::<Counters>(&1).unwrap_err().code(), "storage_view_expired");
    assert!(older.export().is_err());
    assert_eq!(Vec::from_iter(older.scan::<Counters>(Span::all()).map(|record| record.is_err())), [true]);
    assert_eq!(counters(&newer), [(1, 1)]);
}
