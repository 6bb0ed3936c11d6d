use std::{collections::BTreeMap, fs, path::PathBuf};

use futures::executor::block_on;
use openraft::{EntryPayload, vote::RaftLeaderId};
use tempfile::TempDir;

use super::*;
use crate::{
    observer::NoObserver,
    types::{Action, Command, LeaderId, Stamp},
};

const SECTOR: usize = 512;

fn id(term: u64, index: u64) -> LogId {
    LogId::new(LeaderId::new(term, 1), index)
}

/// Returns an entry that differs from all others of its index, and has no sector of zeros.
fn entry(term: u64, index: u64, bytes: usize) -> RaftEntry {
    let payload = vec![(term as u8).wrapping_mul(31).wrapping_add(index as u8) | 1; bytes];
    let command = Command {
        stamp: Stamp { now_ms: index, rewinds: 0, seed: [7; 16] },
        action: Action::Apply(payload.into()),
    };
    RaftEntry { log_id: id(term, index), payload: EntryPayload::Normal(command) }
}

fn open(dir: &Path) -> io::Result<WalLog> {
    WalLog::open(dir, FaultReporter::new(), Arc::new(NoObserver), Box::new(|_| Ok(())))
}

fn append(log: &mut WalLog, entries: Vec<RaftEntry>) {
    block_on(log.append(entries, IOFlushed::noop())).unwrap();
}

/// Saves a vote. When this returns, everything before it is durable too.
fn vote(log: &mut WalLog, term: u64) {
    block_on(log.save_vote(&Vote::new(term, 1))).unwrap();
}

/// The content of a log.
#[derive(Debug, PartialEq)]
struct LogContent {
    bounds: format::Bounds,
    entries: Vec<RaftEntry>,
}

fn read_log(log: &mut WalLog) -> LogContent {
    let bounds = *log.0.shared.lock().bounds();
    LogContent { bounds, entries: block_on(log.try_get_log_entries(..)).unwrap() }
}

fn segments(dir: &Path) -> Vec<PathBuf> {
    Segment::all(dir).unwrap().into_iter().map(|segment| segment.path).collect()
}

/// Changes a file's bytes in place.
fn rewrite(path: &Path, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = fs::read(path).unwrap();
    change(&mut bytes);
    fs::write(path, bytes).unwrap();
}

/// Creates a log with one batch for each of `sizes`, the sizes of the entries. Returns where each batch ends.
fn batches(dir: &Path, sizes: &[usize]) -> Vec<usize> {
    let log = open(dir).unwrap();
    let mut ends = Vec::new();
    for (n, bytes) in sizes.iter().enumerate() {
        // One lock for both changes: otherwise the writer may take the entry before the waiter.
        let (reply, done) = tokio::sync::oneshot::channel();
        let both = log.0.shared.change(|state| {
            state.append(entry(1, n as u64, *bytes))?;
            state.wait(Waiter::Reply(reply));
            Ok(())
        });
        both.unwrap();
        block_on(done).unwrap().unwrap();
        ends.push(content(&segments(dir)[0]).unwrap().len());
    }
    drop(log);
    ends
}

/// splitmix64
fn random(state: &mut u64, below: u64) -> u64 {
    *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let mut z = *state;
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    (z ^ (z >> 31)) % below
}

#[test]
fn a_log_keeps_all_changes_however_often_it_is_opened() {
    // The writer decides which records share a batch, and that differs from run to run.
    for seed in 0..12 {
        let dir = TempDir::new().unwrap();
        let mut log = open(dir.path()).unwrap();
        let mut state = seed;
        let mut entries = BTreeMap::<u64, RaftEntry>::new();
        let mut term = 1;
        let mut purged = None::<LogId>;
        for _ in 0..120 {
            let next =
                entries.last_key_value().map_or(purged.map_or(0, |id| id.index + 1), |(last, _)| last + 1);
            match random(&mut state, 10) {
                0..=5 => {
                    // Up to 1 MiB at once, so that a segment is full every few turns.
                    let count = 1 + random(&mut state, 5);
                    let new: Vec<_> = (next..next + count)
                        .map(|index| entry(term, index, random(&mut state, 200_000) as usize))
                        .collect();
                    entries.extend(new.iter().map(|entry| (entry.log_id.index, entry.clone())));
                    append(&mut log, new);
                }
                6 => {
                    let first = entries.first_key_value().map_or(next, |(first, _)| *first);
                    let from = first + random(&mut state, next - first + 1);
                    drop(entries.split_off(&from));
                    let last = entries.last_key_value().map(|(_, entry)| entry.log_id).or(purged);
                    block_on(log.truncate_after(last)).unwrap();
                    term += 1;
                }
                7 => {
                    let Some(first) = entries.first_key_value().map(|(first, _)| *first) else { continue };
                    let upto = entries[&(first + random(&mut state, next - first))].log_id;
                    purged = Some(upto);
                    entries = entries.split_off(&(upto.index + 1));
                    block_on(log.purge(upto)).unwrap();
                }
                8 if random(&mut state, 4) == 0 => {
                    // A snapshot of the leader can go beyond the end of this log.
                    let upto = id(term, next + random(&mut state, 30));
                    purged = Some(upto);
                    entries.clear();
                    block_on(log.purge(upto)).unwrap();
                }
                8 => vote(&mut log, term),
                _ => {
                    drop(log);
                    log = open(dir.path()).unwrap();
                }
            }
            let now = block_on(log.try_get_log_entries(..)).unwrap();
            assert!(now.iter().eq(entries.values()), "seed {seed}");
            let state = block_on(log.get_log_state()).unwrap();
            assert_eq!(state.last_purged_log_id, purged);
            assert_eq!(state.last_log_id, now.last().map(|entry| entry.log_id).or(purged));
        }
        vote(&mut log, term);
        let held = segments(dir.path()).len() as u64;
        let largest = 4 << 20;
        let bytes: u64 = entries.values().map(|entry| codec::payload_size(&entry.payload) as u64).sum();
        assert!(
            held <= bytes / (SEGMENT_BYTES - largest) + 3,
            "purged segments go: {held} for {bytes} bytes"
        );
    }
}

#[test]
fn the_last_vote_and_commit_index_are_kept() {
    let dir = TempDir::new().unwrap();
    let mut log = open(dir.path()).unwrap();
    append(&mut log, (0..9).map(|index| entry(1, index, 10)).collect());
    block_on(log.save_committed(Some(id(1, 3)))).unwrap();
    block_on(log.save_committed(Some(id(1, 7)))).unwrap();
    vote(&mut log, 4);
    vote(&mut log, 5);
    let before = read_log(&mut log);
    assert_eq!((before.bounds.vote, before.bounds.committed), (Some(Vote::new(5, 1)), Some(id(1, 7))));
    drop(log);
    assert_eq!(read_log(&mut open(dir.path()).unwrap()), before);
}

#[test]
fn a_torn_batch_is_dropped_completely_and_the_log_continues() {
    // The last batch is in one sector, in two, or in many.
    for bytes in [20, 700, 9_000] {
        let mut state = bytes as u64;
        for _ in 0..40 {
            let dir = TempDir::new().unwrap();
            let ends = batches(dir.path(), &[300, 2_000, bytes]);
            let from = ends[1];
            let to = ends[2];
            let mut whole = true;
            rewrite(&segments(dir.path())[0], |file| {
                // The test opens many logs. Most of the zeros may be missing, which saves time.
                file.truncate(to + 4_000);
                for sector in from / SECTOR..to.div_ceil(SECTOR) {
                    let piece = from.max(sector * SECTOR)..to.min((sector + 1) * SECTOR);
                    if random(&mut state, 2) == 0 {
                        file[piece].fill(0);
                        whole = false;
                    }
                }
            });
            let mut log = open(dir.path()).unwrap();
            let expected = if whole { 3 } else { 2 };
            assert_eq!(read_log(&mut log).entries.len(), expected, "{bytes}");
            append(&mut log, vec![entry(2, expected as u64, 40)]);
            vote(&mut log, 9);
            let before = read_log(&mut log);
            drop(log);
            assert_eq!(read_log(&mut open(dir.path()).unwrap()), before, "{bytes}");
        }
    }
}

#[test]
fn a_flipped_bit_in_durable_data_is_always_detected() {
    let dir = TempDir::new().unwrap();
    let ends = batches(dir.path(), &[30, 1_500, 60]);
    let path = &segments(dir.path())[0];
    // The test opens thousands of logs. Most of the zeros may be missing, which saves time.
    rewrite(path, |file| file.truncate(ends[2] + 1_000));
    for at in 0..ends[2] {
        rewrite(path, |file| file[at] ^= 1 << (at % 8));
        let error = open(dir.path()).map(drop).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::InvalidData, "byte {at}");
        rewrite(path, |file| file[at] ^= 1 << (at % 8));
    }
    assert_eq!(read_log(&mut open(dir.path()).unwrap()).entries.len(), 3);
}

#[test]
fn a_flipped_bit_beside_stored_zeros_is_not_taken_for_a_tear() {
    let dir = TempDir::new().unwrap();
    let mut log = open(dir.path()).unwrap();
    let mut zeros = entry(1, 1, 0);
    let action = Action::Apply(vec![0; 5_000].into());
    zeros.payload =
        EntryPayload::Normal(Command { stamp: Stamp { now_ms: 1, rewinds: 0, seed: [1; 16] }, action });
    append(&mut log, vec![entry(1, 0, 700), zeros, entry(1, 2, 700)]);
    // All three entries are in one batch.
    drop(log);
    let path = &segments(dir.path())[0];
    rewrite(path, |file| file.truncate(20_000));
    let end = content(path).unwrap().len();
    // The zeros belong to the entry, so a flipped bit among them is damage, and no tear.
    for at in (0..end).step_by(3) {
        rewrite(path, |file| file[at] ^= 1 << (at % 8));
        assert_eq!(open(dir.path()).map(drop).unwrap_err().kind(), io::ErrorKind::InvalidData, "byte {at}");
        rewrite(path, |file| file[at] ^= 1 << (at % 8));
    }
    assert_eq!(read_log(&mut open(dir.path()).unwrap()).entries.len(), 3);
    // A tear beside the zeros is still recognized.
    rewrite(path, |file| file[end - 600..end].fill(0));
    assert!(read_log(&mut open(dir.path()).unwrap()).entries.len() < 3);
}

/// Data that was read may be only in the page cache, if its writer died before the fsync or the fsync failed.
#[test]
fn the_last_segment_is_written_again_when_the_log_is_opened() {
    let dir = TempDir::new().unwrap();
    fill_segments(dir.path());
    let old = std::time::SystemTime::UNIX_EPOCH;
    let written = |path: &PathBuf| fs::metadata(path).unwrap().modified().unwrap();
    let all = segments(dir.path());
    let (last, others) = all.split_last().unwrap();
    for path in &all {
        File::options().write(true).open(path).unwrap().set_modified(old).unwrap();
    }
    drop(open(dir.path()).unwrap());
    assert!(written(last) > old);
    // These segments were durable before the last one began.
    assert!(others.iter().all(|path| written(path) == old));
}

#[test]
fn a_batch_can_be_longer_than_a_segment() {
    let dir = TempDir::new().unwrap();
    let mut log = open(dir.path()).unwrap();
    append(&mut log, vec![entry(1, 0, 100)]);
    vote(&mut log, 1);
    append(&mut log, (1..60).map(|index| entry(1, index, 250_000)).collect());
    vote(&mut log, 2);
    append(&mut log, vec![entry(1, 60, 100)]);
    vote(&mut log, 3);
    let before = read_log(&mut log);
    drop(log);
    assert_eq!(read_log(&mut open(dir.path()).unwrap()), before);
    let all = segments(dir.path());
    let long = all.iter().position(|path| fs::metadata(path).unwrap().len() > SEGMENT_BYTES).unwrap();
    // The batch is torn where it made the file longer, and no other batch follows.
    all[long + 1..].iter().for_each(|path| fs::remove_file(path).unwrap());
    rewrite(&all[long], |file| file.truncate(SEGMENT_BYTES as usize + 5_000));
    let mut log = open(dir.path()).unwrap();
    assert_eq!(read_log(&mut log).entries, before.entries[..1]);
    append(&mut log, vec![entry(1, 1, 100)]);
    vote(&mut log, 4);
    let before = read_log(&mut log);
    drop(log);
    assert_eq!(read_log(&mut open(dir.path()).unwrap()), before);
}

#[test]
fn a_record_of_a_newer_program_is_refused() {
    let dir = TempDir::new().unwrap();
    batches(dir.path(), &[30, 2_000]);
    let path = &segments(dir.path())[0];
    let end = content(path).unwrap().len();
    // A complete batch with one record of kind 99 and many zeros.
    let body = [[99].as_slice(), &[0; 3_000]].concat();
    let frame = [(body.len() as u32).to_be_bytes(), crc32fast::hash(&body).to_be_bytes()].concat();
    let mut batch = [&[0; format::HEAD_BYTES], &frame[..], &body].concat();
    format::seal(&mut batch, end as u64, end);
    rewrite(path, |file| file[end..end + batch.len()].copy_from_slice(&batch));
    let error = open(dir.path()).map(drop).unwrap_err();
    assert!(error.to_string().contains("this binary cannot read it"), "{error}");
}

#[test]
fn any_bytes_are_read_without_a_panic() {
    let dir = TempDir::new().unwrap();
    let ends = batches(dir.path(), &[30, 700, 60]);
    let whole = content(&segments(dir.path())[0]).unwrap();
    let mut state = 1;
    for _ in 0..20_000 {
        let mut bytes = whole.to_vec();
        for _ in 0..=random(&mut state, 3) {
            let at = random(&mut state, bytes.len() as u64) as usize;
            match random(&mut state, 4) {
                0 => bytes.truncate(at.max(1)),
                1 => bytes[at..].fill(0xff),
                2 => bytes[at..].iter_mut().take(40).for_each(|byte| *byte = 0),
                _ => bytes[at] = random(&mut state, 256) as u8,
            }
        }
        let mut entries = 0;
        let read = |_, _, record| {
            entries += usize::from(matches!(record, Record::Entry(..)));
            Ok(())
        };
        let start = if random(&mut state, 2) == 0 { 0 } else { u64::MAX / 4 };
        let (end, _) = format::read_segment(&bytes.into(), start, read);
        assert!(end == 0 || start == 0 && ends.contains(&end));
        assert_eq!(entries, ends.iter().filter(|batch| **batch <= end).count());
    }
}

#[test]
fn a_damaged_batch_before_another_one_is_not_taken_for_a_tear() {
    let dir = TempDir::new().unwrap();
    let ends = batches(dir.path(), &[3_000, 3_000, 3_000]);
    // Sectors of the second batch read as zeros, as in a torn batch. But the third batch was written, so the
    // second one was durable.
    rewrite(&segments(dir.path())[0], |file| file[ends[0] + 600..ends[0] + 1_700].fill(0));
    let error = open(dir.path()).map(drop).unwrap_err();
    assert!(error.to_string().contains("others follow it"), "{error}");
}

/// Fills several segments, closes the log and returns its content.
fn fill_segments(dir: &Path) -> LogContent {
    let mut log = open(dir).unwrap();
    for index in 0..120 {
        append(&mut log, vec![entry(1, index, 200_000)]);
        vote(&mut log, index);
    }
    read_log(&mut log)
}

#[test]
fn a_missing_or_torn_segment_is_always_detected() {
    let dir = TempDir::new().unwrap();
    let before = fill_segments(dir.path());
    let all = segments(dir.path());
    assert!(all.len() >= 3, "{all:?}");
    let kept = dir.path().join("kept");
    for missing in &all[1..all.len() - 1] {
        fs::rename(missing, &kept).unwrap();
        let error = open(dir.path()).map(drop).unwrap_err();
        assert!(error.to_string().contains("a segment is missing"), "{error}");
        fs::rename(&kept, missing).unwrap();
    }
    // The last batch of a segment was durable before the next segment began.
    fs::copy(&all[0], &kept).unwrap();
    let end = content(&all[0]).unwrap().len();
    rewrite(&all[0], |file| file[end - 5_000..].fill(0));
    let error = open(dir.path()).map(drop).unwrap_err();
    assert!(error.to_string().contains("a segment follows"), "{error}");
    fs::rename(&kept, &all[0]).unwrap();
    assert_eq!(read_log(&mut open(dir.path()).unwrap()), before);
    // Only the last segment is left, torn in its first batch. It looks like a new log, but that would begin
    // at 0.
    all[..all.len() - 1].iter().for_each(|path| fs::remove_file(path).unwrap());
    rewrite(&all[all.len() - 1], |file| file[600..].fill(0));
    let error = open(dir.path()).map(drop).unwrap_err();
    assert!(error.to_string().contains("the segments before it are missing"), "{error}");
}

#[test]
fn purged_segments_are_removed_and_do_no_harm_if_they_reappear() {
    let dir = TempDir::new().unwrap();
    fill_segments(dir.path());
    let all = segments(dir.path());
    let kept: Vec<_> = all.iter().map(|path| fs::read(path).unwrap()).collect();
    let mut log = open(dir.path()).unwrap();
    block_on(log.purge(id(1, 110))).unwrap();
    vote(&mut log, 200);
    let before = read_log(&mut log);
    drop(log);
    assert_eq!(segments(dir.path()).len(), 1);
    assert_eq!(read_log(&mut open(dir.path()).unwrap()), before);
    for (path, bytes) in all.iter().zip(kept).take(2) {
        fs::write(path, bytes).unwrap();
        assert_eq!(read_log(&mut open(dir.path()).unwrap()), before);
        fs::remove_file(path).unwrap();
    }
}

#[test]
fn an_empty_last_segment_does_no_harm() {
    let dir = TempDir::new().unwrap();
    let before = fill_segments(dir.path());
    let last = Segment::all(dir.path()).unwrap().pop().unwrap();
    let end = last.start + content(&last.path).unwrap().len() as u64;
    Segment::begin(dir.path(), end, segment::prepare(dir.path()).unwrap()).unwrap();
    let mut log = open(dir.path()).unwrap();
    assert_eq!(read_log(&mut log), before);
    vote(&mut log, 300);
    let before = read_log(&mut log);
    drop(log);
    assert_eq!(read_log(&mut open(dir.path()).unwrap()), before);
}

#[test]
fn evicted_payloads_are_read_from_the_disk() {
    let dir = TempDir::new().unwrap();
    let mut log = open(dir.path()).unwrap();
    let large = |index| entry(1, index, 250_000);
    for index in 0..300 {
        append(&mut log, vec![large(index)]);
    }
    vote(&mut log, 1);
    for _ in 0..2 {
        let places = log.0.shared.lock().read(0, 300).iter().filter(|entry| entry.is_err()).count();
        assert!((20..200).contains(&places), "{places}");
        for index in [0, 7, 150, 299] {
            assert_eq!(block_on(log.try_get_log_entries(index..=index)).unwrap(), [large(index)]);
        }
        drop(log);
        log = open(dir.path()).unwrap();
    }
    // Of two entries with the same index the later one counts, even if the earlier one is only on the disk.
    block_on(log.truncate_after(Some(id(1, 4)))).unwrap();
    append(&mut log, vec![entry(2, 5, 9)]);
    assert_eq!(block_on(log.try_get_log_entries(4..)).unwrap(), [large(4), entry(2, 5, 9)]);
}

#[test]
fn an_open_log_is_not_opened_twice() {
    let dir = TempDir::new().unwrap();
    let log = open(dir.path()).unwrap();
    let another = log.clone();
    drop(log);
    assert_eq!(open(dir.path()).map(drop).unwrap_err().kind(), io::ErrorKind::WouldBlock);
    drop(another);
    open(dir.path()).unwrap();
}

#[test]
fn after_a_failed_write_nothing_is_acknowledged() {
    let dir = TempDir::new().unwrap();
    let fault_reporter = FaultReporter::new();
    let mut log =
        WalLog::open(dir.path(), fault_reporter.clone(), Arc::new(NoObserver), Box::new(|_| Ok(()))).unwrap();
    vote(&mut log, 1);
    // The current segment is open and can still be written. The next one cannot be created.
    fs::remove_dir_all(dir.path()).unwrap();
    for index in 0..100 {
        let appended = block_on(log.append([entry(1, index, 200_000)], IOFlushed::noop()));
        if appended.and(block_on(log.save_vote(&Vote::new(2, 1)))).is_err() {
            break;
        }
    }
    assert!(block_on(log.save_vote(&Vote::new(3, 1))).is_err());
    assert!(block_on(log.append([entry(1, 500, 1)], IOFlushed::noop())).is_err());
    assert!(fault_reporter.is_broken());
}

#[test]
fn the_caller_and_the_thread_write_one_log_in_turns() {
    let dir = TempDir::new().unwrap();
    let mut log = open(dir.path()).unwrap();
    log.set_alone(true);
    // The caller writes single entries unless the thread is still busy with a pair. They fill several segments.
    let bytes = SEGMENT_BYTES as usize / 100;
    for index in (0..240).step_by(4) {
        append(&mut log, vec![entry(1, index, bytes), entry(1, index + 1, bytes)]);
        append(&mut log, vec![entry(1, index + 2, bytes)]);
        vote(&mut log, 1);
        log.0.writer.lock().unwrap().last_write = std::time::Duration::ZERO;
        append(&mut log, vec![entry(1, index + 3, bytes)]);
    }
    let written = read_log(&mut log);
    drop(log);
    assert_eq!(written.entries.len(), 240);
    assert_eq!(read_log(&mut open(dir.path()).unwrap()), written);
}

#[test]
fn an_entry_that_does_not_follow_is_refused() {
    let dir = TempDir::new().unwrap();
    let mut log = open(dir.path()).unwrap();
    append(&mut log, vec![entry(1, 0, 1), entry(1, 1, 1)]);
    assert!(block_on(log.append([entry(1, 3, 1)], IOFlushed::noop())).is_err());
}

#[test]
fn a_file_is_read_up_to_its_last_byte_that_is_not_zero() {
    let file = tempfile::NamedTempFile::new().unwrap();
    for used in [Vec::new(), vec![7_u8], [vec![7], vec![0; 300_000], vec![7]].concat()] {
        for zeros in [0, 1, 4_096, 131_071, 131_072, 300_000] {
            fs::write(file.path(), [used.clone(), vec![0; zeros]].concat()).unwrap();
            assert!(super::content(file.path()).unwrap() == used, "{} and {zeros}", used.len());
        }
    }
}
