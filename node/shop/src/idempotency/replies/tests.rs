use std::sync::Arc;

use storage::{MemoryEngine, Read, SledEngine, Span};

use crate::Actor;
use crate::apply::{KEY_KEPT_MILLIS, Reply, is_answered};
use crate::broker::{self, CreateTopic, Events, PublishEvent, queries};
use crate::codes::Code;
use crate::command::{Dedupe, Envelope};
use crate::idempotency::{MAX_TRIMMED_REPLIES, Replies, RepliesByEpoch, StoredOutcome, TrimRepliesByEpoch};
use crate::ids::RequestId;
use crate::lease::{AcquireLease, Fence};
use crate::outcome::Outcome;
use crate::testing::Harness;

/// Written out, not taken from the constant: it is a format.
const EPOCH: u64 = 262_144;
const HASH: [u8; 32] = [1; 32];

fn harness() -> Harness {
    let mut harness = Harness::new();
    harness.ok(AcquireLease { queue: "retention".into(), holder: 1 });
    harness.ok(CreateTopic { name: "t".into(), partitions: 1, retention_days: None });
    harness
}

fn fence() -> Fence {
    Fence { queue: "retention".into(), epoch: 1 }
}

/// Makes a command whose outcome differs each time: the number of its event.
fn seen() -> PublishEvent {
    PublishEvent { topic: "t".into(), kind: "t.seen.v1".into(), key: "k".into(), data: "1".into() }
}

fn key(hash: [u8; 32]) -> Dedupe {
    Dedupe::Key { scope: hash, fingerprint: [7; 32] }
}

fn ask(harness: &mut Harness, hash: [u8; 32]) -> Reply {
    let reply = harness.reply(seen(), key(hash));
    assert!(!reply.replayed && reply.result.is_ok(), "{reply:?}");
    reply
}

/// Checks that a repetition gets the first response, and that another body is rejected.
fn check_honoured(harness: &mut Harness, hash: [u8; 32], first: &Reply) {
    assert_eq!(harness.reply(seen(), key(hash)), Reply { replayed: true, ..first.clone() });
    let other = harness.reply(seen(), Dedupe::Key { scope: hash, fingerprint: [8; 32] });
    assert_eq!(other.result.unwrap_err().code, Code::IdempotencyKeyReused);
}

fn by_hash(harness: &Harness) -> Vec<[u8; 32]> {
    harness.view().scan::<Replies>(Span::all()).map(|row| row.unwrap().0).collect()
}

fn by_epoch(harness: &Harness) -> Vec<(u64, [u8; 32])> {
    harness.view().scan::<RepliesByEpoch>(Span::all()).map(|row| row.unwrap().0).collect()
}

/// Returns the numbers of the batches that hold responses.
fn answers(harness: &Harness) -> Vec<u64> {
    let view = harness.view();
    let batches = view.scan::<Events>(Span::all()).map(|row| row.unwrap());
    batches.filter(|(_, batch)| batch.answer.is_some()).map(|(seq, _)| seq).collect()
}

fn seq(reply: &Reply) -> u64 {
    match reply.result {
        Ok(Outcome::Broker(broker::Outcome::Published { seq })) => seq,
        ref other => panic!("{other:?}"),
    }
}

fn trimmed(removed: u32) -> Outcome {
    broker::Outcome::Trimmed { removed, more: false }.into()
}

#[test]
fn a_reply_is_stored_by_its_epoch() {
    let mut harness = harness();
    let first = ask(&mut harness, HASH);
    check_honoured(&mut harness, HASH, &first);
    assert_eq!((by_hash(&harness), by_epoch(&harness)), (vec![], vec![(0, HASH)]));
    assert_eq!(answers(&harness), [seq(&first)]);
}

#[test]
fn a_reply_without_events_is_stored_by_its_epoch_too() {
    let mut harness = harness();
    let lease = || AcquireLease { queue: "payments".into(), holder: 1 };
    let first = harness.reply(lease(), key(HASH));
    assert_eq!(harness.reply(lease(), key(HASH)), Reply { replayed: true, ..first.clone() });
    let stored = harness.view().get::<RepliesByEpoch>(&(0, HASH)).unwrap().unwrap();
    assert_eq!(stored.answer, StoredOutcome::Here(first.result.unwrap()));
}

#[test]
fn a_request_id_stays_where_it_was() {
    let mut harness = harness();
    harness.reply(seen(), Dedupe::Request).result.unwrap();
    assert_eq!((by_hash(&harness).len(), by_epoch(&harness)), (1, vec![]));
}

#[test]
fn a_refusal_stores_no_reply() {
    let mut harness = harness();
    let again = CreateTopic { name: "t".into(), partitions: 1, retention_days: None };
    harness.reply(again, key(HASH)).result.unwrap_err();
    assert_eq!((by_hash(&harness), by_epoch(&harness)), (vec![], vec![]));
    ask(&mut harness, HASH);
}

#[test]
fn a_reply_is_found_across_epochs() {
    let mut harness = harness();
    let hashes = [[9; 32], [4; 32], [6; 32]];
    let mut given = Vec::new();
    for hash in hashes {
        given.push((hash, ask(&mut harness, hash)));
        harness.skip_events(2 * EPOCH);
    }
    assert_eq!(by_epoch(&harness), [(0, [9; 32]), (2, [4; 32]), (4, [6; 32])]);
    for (hash, first) in &given {
        check_honoured(&mut harness, *hash, first);
    }
    assert_eq!(by_epoch(&harness).len(), 3, "a repetition stores nothing");
    // A restarted node has nothing cached.
    harness.shop.forget();
    for (hash, first) in &given {
        check_honoured(&mut harness, *hash, first);
    }
    ask(&mut harness, [5; 32]);
    assert_eq!(by_epoch(&harness).last(), Some(&(6, [5; 32])));
}

/// A command belongs to the epoch of the counters before it.
#[test]
fn the_last_number_of_an_epoch_is_in_it() {
    let mut harness = harness();
    let next = queries::last_seq(&harness.view()).unwrap() + 1;
    harness.skip_events(EPOCH - 1 - next);
    let last = ask(&mut harness, [9; 32]);
    let first = ask(&mut harness, [4; 32]);
    assert_eq!((seq(&last), seq(&first)), (EPOCH - 1, EPOCH));
    assert_eq!(by_epoch(&harness), [(0, [9; 32]), (1, [4; 32])]);
}

#[test]
fn a_key_is_used_anew_in_the_same_epoch() {
    let mut harness = harness();
    let first = ask(&mut harness, HASH);
    harness.pass_millis(KEY_KEPT_MILLIS - 3);
    check_honoured(&mut harness, HASH, &first);
    let second = ask(&mut harness, HASH);
    assert_ne!(seq(&first), seq(&second));
    check_honoured(&mut harness, HASH, &second);
    assert_eq!(by_epoch(&harness), [(0, HASH)]);
}

#[test]
fn a_key_is_used_anew_in_another_epoch() {
    let mut harness = harness();
    let first = ask(&mut harness, HASH);
    harness.skip_events(EPOCH);
    harness.pass_millis(KEY_KEPT_MILLIS);
    let second = ask(&mut harness, HASH);
    assert_eq!(by_epoch(&harness), [(0, HASH), (1, HASH)]);
    assert_eq!(answers(&harness), [seq(&first), seq(&second)]);
    check_honoured(&mut harness, HASH, &second);

    // The older reply is deleted with its own response, and no other.
    let trim = TrimRepliesByEpoch { fence: fence(), keys: vec![(0, HASH), (1, HASH)] };
    assert_eq!(harness.ok(trim.clone()), trimmed(1));
    assert_eq!((by_epoch(&harness), answers(&harness)), (vec![(1, HASH)], vec![seq(&second)]));
    check_honoured(&mut harness, HASH, &second);
    harness.pass_millis(KEY_KEPT_MILLIS);
    assert_eq!(harness.ok(trim), trimmed(1));
    assert_eq!((by_epoch(&harness), answers(&harness)), (vec![], vec![]));
}

/// A repetition may be in one run with the first request, or find its response in the engine.
#[test]
fn a_log_with_keys_gives_the_same_state_on_both_engines_in_any_runs() {
    let mut harness = harness();
    for number in 0..20 {
        let first = ask(&mut harness, numbered(number));
        check_honoured(&mut harness, numbered(number), &first);
    }
    harness.pass_millis(KEY_KEPT_MILLIS);
    // First while the old replies are stored, then after they are deleted.
    for number in 0..5 {
        ask(&mut harness, numbered(number));
    }
    let keys = (0..20).map(|number| (0, numbered(number))).collect();
    assert_eq!(harness.ok(TrimRepliesByEpoch { fence: fence(), keys }), trimmed(15));
    for number in 5..10 {
        let first = ask(&mut harness, numbered(number));
        check_honoured(&mut harness, numbered(number), &first);
    }
    for run in [1, 7, harness.log.len()] {
        let memory = Harness::replay(&harness.log, Arc::new(MemoryEngine::new()), run);
        assert_eq!(memory.digest(), harness.store.digest(), "in runs of {run}");
        let directory = tempfile::tempdir().unwrap();
        let engine = SledEngine::open(directory.path(), 8 << 20).unwrap();
        let sled = Harness::replay(&harness.log, Arc::new(engine), run);
        assert_eq!(sled.digest(), harness.store.digest(), "on disk, in runs of {run}");
    }
}

fn numbered(number: u16) -> [u8; 32] {
    let mut hash = [0; 32];
    hash[..2].copy_from_slice(&number.to_be_bytes());
    hash
}

#[test]
fn a_trim_changes_no_more_keys_than_it_may() {
    let mut harness = harness();
    let keys: Vec<_> = (0..600).map(|number| (0, numbered(number))).collect();
    // The first command has no events, so that 999 keys are changed when the next reply does not fit.
    let lease = AcquireLease { queue: "payments".into(), holder: 1 };
    harness.reply(lease, key(numbered(0))).result.unwrap();
    for (_, hash) in &keys[1..] {
        ask(&mut harness, *hash);
    }
    let trim = TrimRepliesByEpoch { fence: fence(), keys };
    assert_eq!(harness.ok(trim.clone()), trimmed(0));
    harness.pass_millis(KEY_KEPT_MILLIS);
    assert_eq!(harness.ok(trim.clone()), trimmed(500));
    assert_eq!((by_epoch(&harness).len(), answers(&harness).len()), (100, 100));
    assert_eq!(harness.ok(trim), trimmed(100));
    assert_eq!((by_epoch(&harness), answers(&harness)), (vec![], vec![]));
}

#[test]
fn a_trim_is_refused_as_that_of_the_other_table_is() {
    let keys = |count| TrimRepliesByEpoch { fence: fence(), keys: vec![(0, HASH); count] };
    let mut harness = harness();
    assert_eq!(harness.ok(keys(MAX_TRIMMED_REPLIES)), trimmed(0));
    assert_eq!(harness.refused(keys(MAX_TRIMMED_REPLIES + 1)).code, Code::CommandTooLarge);
    harness.ok(AcquireLease { queue: "retention".into(), holder: 2 });
    assert_eq!(harness.refused(keys(1)).code.as_str(), "stale_epoch");
}

#[test]
fn what_is_over_is_found_piece_by_piece_up_to_the_first_epoch_that_is_not() {
    let mut harness = harness();
    for number in 0..1_000 {
        ask(&mut harness, numbered(number));
    }
    harness.pass_millis(KEY_KEPT_MILLIS);
    // A young reply among old ones.
    let mut amid = numbered(5);
    amid[31] = 1;
    ask(&mut harness, amid);
    harness.skip_events(EPOCH);
    ask(&mut harness, numbered(0));
    harness.skip_events(EPOCH);
    for number in 1..=450 {
        ask(&mut harness, numbered(number));
    }

    let pieces = |harness: &Harness, after: u64| {
        let now = harness.now().plus_millis(after);
        let mut next = None;
        let mut pieces = Vec::new();
        loop {
            let (keys, last) =
                crate::idempotency::expired_replies_by_epoch(&harness.view(), now, next).unwrap();
            pieces.push(keys);
            next = last;
            if next.is_none() {
                return pieces;
            }
        }
    };
    let found = pieces(&harness, 0);
    assert_eq!(found.iter().map(Vec::len).collect::<Vec<_>>(), [449, 450, 101]);
    assert_eq!(found.concat(), (0..1_000).map(|number| (0, numbered(number))).collect::<Vec<_>>());
    assert_eq!(pieces(&harness, KEY_KEPT_MILLIS).concat(), by_epoch(&harness));
    for keys in found {
        harness.ok(TrimRepliesByEpoch { fence: fence(), keys });
    }
    assert_eq!(by_epoch(&harness)[..3], [(0, amid), (1, numbered(0)), (2, numbered(1))]);
    // One page: the search does not read past the epoch of a young reply.
    assert_eq!(pieces(&harness, 0), [vec![]]);
}

#[test]
fn a_repetition_is_known_without_applying_it() {
    let mut harness = harness();
    let is_known = |harness: &Harness, hash| {
        let envelope = Envelope {
            store: 1,
            request: RequestId([0; 16]),
            actor: Actor::System,
            trace: None,
            dedupe: key(hash),
            command: seen().into(),
            address: None,
            tracestate: None,
            precondition: None,
            authority: None,
        };
        is_answered(&harness.view(), &envelope, harness.now()).unwrap()
    };
    assert!(!is_known(&harness, HASH));
    ask(&mut harness, HASH);
    assert!(is_known(&harness, HASH) && !is_known(&harness, [2; 32]));
}
