//! Searches the state for the uploads that are due, so that those which nothing names expire.
//!
//! It reads the bytes of all records, so a new table or field cannot be forgotten. Apply renews an upload that a write names
//! during the search.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use shop::Timestamp;
use shop::catalog::{DeletedImages, ExpireImages, ImageSizes, NewImage, NewImages, hashes_in};
use shopnode_base::throttle::rest_after;
use shopnode_gateway::{App, Problem};
use storage::{BlobHash, Direction, KeyRange, Read, ReadBytes, Span, TableId, View};

use super::deleted_images::{catch_up, submit};

const EVERY: Duration = Duration::from_secs(60 * 60);
/// The search rests after this much, to leave the CPU to buyers. One view would not last through the whole state.
const RECORDS_PER_READ: usize = 1_000;
const BYTES_PER_READ: usize = 256 << 10;
/// Further uploads wait for the next search.
const MAX_DUE: usize = 100_000;
const IMAGES_PER_COMMAND: usize = 500;
/// These describe an image, and do not use it.
const OWN_TABLES: [TableId; 3] =
    [TableId::of::<NewImages>(), TableId::of::<DeletedImages>(), TableId::of::<ImageSizes>()];

/// Runs until it is dropped.
pub async fn watch(app: App) {
    loop {
        tokio::time::sleep(EVERY).await;
        if let Err(problem) = expire(&app, app.clock.now()).await {
            tracing::debug!(detail = %problem.detail(), "the search for unused images failed");
        }
    }
}

/// Reports for each upload that is due at `now` whether something names it.
pub async fn expire(app: &App, now: Timestamp) -> Result<(), Problem> {
    let mut due = due(app, now).await?;
    if due.is_empty() || app.health.doubts_time() {
        return Ok(());
    }
    catch_up(app).await?;
    let sought = Sought::of(due.iter().map(|(hash, _)| BlobHash(*hash)).collect());
    let found = search(app, sought).await?;
    due.sort_by_key(|(_, image)| image.copy.is_some());
    let hashes = due.into_iter().map(|(hash, _)| hash);
    let (named, unnamed): (Vec<[u8; 32]>, Vec<[u8; 32]>) =
        hashes.partition(|hash| found.contains(&BlobHash(*hash)));
    for named in named.chunks(IMAGES_PER_COMMAND) {
        submit(app, ExpireImages { named: named.to_vec(), unnamed: Vec::new() }.into()).await?;
    }
    for unnamed in unnamed.chunks(IMAGES_PER_COMMAND) {
        submit(app, ExpireImages { named: Vec::new(), unnamed: unnamed.to_vec() }.into()).await?;
    }
    Ok(())
}

async fn due(app: &App, now: Timestamp) -> Result<Vec<([u8; 32], NewImage)>, Problem> {
    let read = app.read_local(move |view| {
        let mut due = Vec::new();
        for record in view.scan::<NewImages>(Span::all()) {
            due.extend(Some(record?).filter(|(_, image)| image.due_at <= now));
            if due.len() == MAX_DUE {
                break;
            }
        }
        Ok(due)
    });
    Ok(read.await?.value)
}

struct Sought {
    hashes: BTreeSet<BlobHash>,
    /// Whether some hash begins with these two bytes. It saves most lookups.
    beginnings: Vec<bool>,
}

impl Sought {
    fn of(hashes: BTreeSet<BlobHash>) -> Self {
        let mut beginnings = vec![false; 1 << 16];
        for hash in &hashes {
            beginnings[beginning(&hash.0)] = true;
        }
        Self { hashes, beginnings }
    }

    /// Finds the hashes as text, and as their 32 bytes.
    fn find(&self, bytes: &[u8], found: &mut BTreeSet<BlobHash>) {
        let likely = bytes.windows(32).filter(|window| self.beginnings[beginning(window)]);
        let binary = likely.filter_map(|window| <[u8; 32]>::try_from(window).ok()).map(BlobHash);
        found.extend(binary.chain(hashes_in(bytes)).filter(|hash| self.hashes.contains(hash)));
    }
}

fn beginning(hash: &[u8]) -> usize {
    usize::from(u16::from_be_bytes([hash[0], hash[1]]))
}

/// What one read has found, and the key at which the next one begins.
type Step = (BTreeSet<BlobHash>, Option<Vec<u8>>);

async fn search(app: &App, sought: Sought) -> Result<BTreeSet<BlobHash>, Problem> {
    let sought = Arc::new(sought);
    let mut found = BTreeSet::new();
    let mut next = Some(Vec::new());
    while let Some(start) = next {
        let began = Instant::now();
        let sought = Arc::clone(&sought);
        let (named, rest) = app.read_local(move |view| step(view, start, &sought)).await?.value;
        found.extend(named);
        next = rest;
        tokio::time::sleep(rest_after(began.elapsed())).await;
    }
    Ok(found)
}

fn step(view: &View<'_>, start: Vec<u8>, sought: &Sought) -> Result<Step, Problem> {
    let mut found = BTreeSet::new();
    let mut bytes = 0;
    for (count, record) in view.scan_bytes(KeyRange { start, end: None }, Direction::Forward).enumerate() {
        let (key, value) = record?;
        if count == RECORDS_PER_READ || bytes >= BYTES_PER_READ {
            return Ok((found, Some(key.to_vec())));
        }
        bytes += key.len() + value.len();
        if !OWN_TABLES.iter().any(|table| table.has_whole_key(&key)) {
            sought.find(&key, &mut found);
            sought.find(&value, &mut found);
        }
    }
    Ok((found, None))
}
