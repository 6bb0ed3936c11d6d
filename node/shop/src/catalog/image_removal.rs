//! Which images are deleted, and which uploads expire unless something names them.
//!
//! The state decides, because nodes copy each other's blobs and a restore brings old ones back. An unused upload goes in two
//! steps. First it is no longer served or accepted, but keeps its files: a write that was already on its way brings it back.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use storage::{BlobHash, Fault, Read, ReadBytes, Span, Txn};

use crate::{Timestamp, table};

pub(super) const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;
/// How long an upload stays while nothing names it.
pub(super) const UNUSED_MILLIS: u64 = 30 * DAY_MILLIS;
const HASH_DIGITS: usize = 64;
/// How far into a run of digits a hash may begin. An escaped slash, such as `%2F`, ends with digits too.
const MAX_LEADING_DIGITS: usize = 8;

table!(
    /// The images that no node serves.
    DeletedImages: [u8; 32] => ImageDeletion,
    audit: Named(|hash| format!("images/{}", BlobHash(hash))), secrets: None, files: None, personal: None;

    /// The uploads from active version 12 on. No other image expires.
    NewImages: [u8; 32] => NewImage,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImageDeletion {
    Expired,
    /// Staff have deleted it, and the nodes still look for the same image with metadata.
    AwaitsOriginals,
    ByStaff,
}

storage::versioned!(ImageDeletion, 1);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewImage {
    /// When the state is searched for it next.
    pub due_at: Timestamp,
    /// For an original, the same image without metadata.
    pub copy: Option<[u8; 32]>,
}

storage::versioned!(NewImage, 1);

/// Returns the deleted images whose files no node keeps.
pub fn removed_images(read: &dyn ReadBytes) -> Result<BTreeSet<BlobHash>, Fault> {
    let mut removed = BTreeSet::new();
    for record in read.scan::<DeletedImages>(Span::all()) {
        let (hash, _) = record?;
        if !read.contains::<NewImages>(&hash)? {
            removed.insert(BlobHash(hash));
        }
    }
    Ok(removed)
}

/// Returns everything in these bytes that reads like a hash in hexadecimal digits.
pub fn hashes_in(bytes: &[u8]) -> Vec<BlobHash> {
    let parse = |digits: &[u8]| str::from_utf8(digits).ok()?.to_ascii_lowercase().parse::<BlobHash>().ok();
    let mut found = Vec::new();
    let mut at = 0;
    while let Some(window) = bytes.get(at..at + HASH_DIGITS) {
        // From the end, so that most bytes are skipped.
        if let Some(other) = window.iter().rposition(|byte| !byte.is_ascii_hexdigit()) {
            at += other + 1;
            continue;
        }
        let length = bytes[at..].iter().take_while(|byte| byte.is_ascii_hexdigit()).count();
        let windows = bytes[at..at + length].windows(HASH_DIGITS);
        found.extend(windows.take(MAX_LEADING_DIGITS + 1).filter_map(parse));
        at += length;
    }
    found
}

/// Renews the uploads that a command's records name, or have named until now. So no write is missed while a node searches.
pub(crate) fn renew_named_images(tx: &mut Txn<'_>, now: Timestamp) -> Result<(), Fault> {
    let mut named = BTreeSet::new();
    for change in tx.changes() {
        named.extend(hashes_in(change.key));
        for value in [change.before, change.after].into_iter().flatten() {
            named.extend(hashes_in(value));
        }
    }
    named.into_iter().try_for_each(|hash| keep_named(tx, hash.0, now))
}

/// Renews an upload that is in use, also its copy if it is an original.
pub(super) fn keep_named(tx: &mut Txn<'_>, hash: [u8; 32], now: Timestamp) -> Result<(), Fault> {
    if let Some(NewImage { copy: Some(copy), .. }) = renew(tx, hash, now)? {
        renew(tx, copy, now)?;
    }
    Ok(())
}

/// Gives an upload its full time again, and takes back its expiry. Returns its record, if it has one.
pub(super) fn renew(tx: &mut Txn<'_>, hash: [u8; 32], now: Timestamp) -> Result<Option<NewImage>, Fault> {
    let Some(image) = tx.get::<NewImages>(&hash)? else { return Ok(None) };
    let due_at = due_after(now, UNUSED_MILLIS);
    if image.due_at != due_at {
        tx.put::<NewImages>(&hash, &NewImage { due_at, ..image })?;
        tx.delete::<DeletedImages>(&hash)?;
    }
    Ok(Some(image))
}

/// Rounds up to midnight, so that one search serves all uploads of a day.
pub(super) fn due_after(now: Timestamp, millis: u64) -> Timestamp {
    Timestamp::from_millis(now.plus_millis(millis).millis().next_multiple_of(DAY_MILLIS))
}

#[cfg(test)]
mod tests {
    use storage::BlobHash;

    use super::hashes_in;

    #[test]
    fn a_hash_is_found_however_it_is_surrounded() {
        let hash = BlobHash::of(b"image");
        for text in [
            hash.to_string(),
            hash.to_string().to_ascii_uppercase(),
            format!("<img src=\"https://shop.example/store/v1/images/{hash}?width=160\">"),
            format!("%2Fimages%2F{hash}"),
            format!("{}/{hash}12345678901234567890", "0".repeat(99)),
        ] {
            assert!(hashes_in(text.as_bytes()).contains(&hash), "{text}");
        }
        assert!(hashes_in(&hash.to_string().as_bytes()[1..]).is_empty());
    }
}
