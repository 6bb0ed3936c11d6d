//! Tests a store whose threads move records into segments: when they may begin, and that readers, copies and
//! rebuilds see the same records meanwhile.

use std::fs;
use std::ops::ControlFlow::Continue;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use storage::{Read, SegmentPolicy, Span, Store};

use crate::common::{Count, Counters, EAGER, frames, open_in_segments, open_with, replicated};

fn put(store: &Store, key: u64) {
    let mut txn = store.begin();
    txn.put::<Counters>(&key, &Count(key)).unwrap();
    store.commit(txn).unwrap();
    // It returns when the commit is in the engine.
    store.purge(|_| Continue(())).unwrap();
}

#[test]
fn segments_begin_when_the_records_allow_it_and_older_programs_refuse_them() {
    let policy = SegmentPolicy { is_allowed: |records| records.contains::<Counters>(&9), ..EAGER };
    let format = |directory: &Path| fs::read_to_string(directory.join("FORMAT")).unwrap();
    let directory = tempfile::tempdir().unwrap();
    let other = tempfile::tempdir().unwrap();
    let store = open_with(directory.path(), policy).unwrap();
    put(&store, 8);
    assert!(!store.has_segments());
    drop(store);
    assert_eq!(format(directory.path()), "state 3\n");

    let store = open_with(directory.path(), policy).unwrap();
    put(&store, 9);
    assert!(store.has_segments());
    assert_eq!(format(directory.path()), "state 6\n");
    let expected = replicated(&store);

    // A new node knows only from the copy that it may write segments.
    let joined = Store::open_segmented(other.path(), 0, policy).unwrap();
    let mut incoming = joined.receive().unwrap();
    frames(&store.export().unwrap(), b"").iter().for_each(|frame| incoming.push(frame).unwrap());
    joined.install(incoming.finish().unwrap(), |_| Ok(())).unwrap();
    store.rebuild(|_| Continue(())).unwrap();
    for (store, directory) in [(store, directory.path()), (joined, other.path())] {
        assert_eq!(format(directory), "state 6\n");
        store.close().unwrap();
        assert_eq!(format(directory), "state 5\n");
        drop(store);
        let store = Store::open_dir(directory, 0).unwrap();
        assert!(store.has_segments() && store.was_closed());
        assert_eq!(replicated(&store), expected);
    }
}

/// Each commit appends to a queue, trims its head, and puts one record back among the tombstones.
#[test]
fn readers_see_whole_commits_while_records_move() {
    const STEP: u64 = 100;
    const KEPT: u64 = 5;
    let directory = tempfile::tempdir().unwrap();
    let store = open_in_segments(directory.path()).unwrap();
    let straggler = |round: u64| round * 7 % ((round - KEPT) * STEP);
    let is_over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let reader = scope.spawn(|| {
            while !is_over.load(Ordering::Relaxed) {
                let view = store.view();
                let keys: Vec<u64> =
                    view.scan::<Counters>(Span::all()).map(|record| record.unwrap().0).collect();
                let round = keys.last().map_or(0, |last| (last + 1) / STEP);
                let queue = round.saturating_sub(KEPT) * STEP..round * STEP;
                let expected: Vec<u64> =
                    (round > KEPT).then(|| straggler(round)).into_iter().chain(queue).collect();
                assert_eq!(keys, expected);
                let reversed = view.scan::<Counters>(Span::all().reversed()).map(|record| record.unwrap().0);
                assert!(reversed.eq(expected.into_iter().rev()));
                drop(view);
                assert!(store.scrub().unwrap().is_clean());
            }
        });
        let writer = scope.spawn(|| {
            for round in 1..=60 {
                let mut txn = store.begin();
                for key in (round - 1) * STEP..round * STEP {
                    txn.insert::<Counters>(&key, &Count(key)).unwrap();
                    if round > KEPT {
                        assert!(txn.delete::<Counters>(&(key - KEPT * STEP)).unwrap());
                    }
                }
                if round > KEPT + 1 {
                    assert!(txn.delete::<Counters>(&straggler(round - 1)).unwrap());
                }
                if round > KEPT {
                    txn.insert::<Counters>(&straggler(round), &Count(round)).unwrap();
                }
                store.commit(txn).unwrap();
                store.flush().unwrap();
            }
        });
        let written = writer.join();
        is_over.store(true, Ordering::Relaxed);
        written.and(reader.join()).unwrap();
    });
    assert!(store.has_segments());
}
