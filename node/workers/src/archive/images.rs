//! Archives each image once, and private files as they are added.

use std::collections::BTreeSet;
use std::time::Instant;

use shop::tables;
use shopnode_backup::archive::ArchiveWriter;
use shopnode_backup::{BackupError, RetryPolicy};
use shopnode_base::throttle::rest_after;
use storage::BlobHash;

use super::status::Part;
use super::{EVERY, Holder, files};

pub(super) fn run(holder: &Holder, timeline: &str) {
    let (mut writer, mut archived, mut seen) = (None, None, None);
    let mut pieces = BTreeSet::new();
    loop {
        // Images bypass the log, and this node may not be among the majority that has a new one. Every record that names
        // one is in these tables.
        let catalogue = holder.node.replica.store.digest().only(|table| {
            (tables::PRODUCTS..=tables::LIVE_THEME).contains(&table)
                || [tables::DESIGN_STATE, tables::ARTICLES, tables::PRIVATE_FILES].contains(&table)
        });
        let state = Some((catalogue, holder.node.blobs.store.count()));
        if state != seen {
            let copied = holder.step(&mut writer, timeline, RetryPolicy::Job, |writer| {
                let known = archived.take().map_or_else(|| writer.images(), Ok)?;
                let images = copy_missing(holder, writer, known)?;
                pieces = files::copy_missing(holder, writer, &pieces)?;
                Ok(images)
            });
            archived = holder.note(Part::Images, copied);
            seen = state.filter(|_| archived.is_some());
            holder.progress.set_has_images(archived.is_some());
        }
        if !holder.pause(EVERY) {
            return;
        }
    }
}

/// Archives the images and private files again that a test restore has found damaged or missing. Returns whether another test
/// may succeed.
pub(super) fn repair(holder: &Holder, writer: &ArchiveWriter) -> Result<bool, BackupError> {
    let intact = writer.images()?;
    let before = intact.len();
    let has_files = !files::copy_missing(holder, writer, &BTreeSet::new())?.is_empty();
    Ok(copy_missing(holder, writer, intact)?.len() > before || has_files)
}

/// Archives the cluster's images that are not in `archived`, and returns all that the archive has then.
pub(super) fn copy_missing(
    holder: &Holder,
    writer: &ArchiveWriter,
    mut archived: BTreeSet<BlobHash>,
) -> Result<BTreeSet<BlobHash>, BackupError> {
    let blobs = &holder.node.blobs;
    holder.runtime.block_on(holder.stop.run_until_cancelled(blobs.gather()));
    for hash in blobs.store.list(None, usize::MAX) {
        if archived.contains(&hash) {
            continue;
        }
        let began = Instant::now();
        // A damaged image is removed here, and comes back from another node.
        let Ok(Some(bytes)) = blobs.store.get(hash) else { continue };
        let rest = rest_after(began.elapsed());
        writer.add_image(hash, bytes)?;
        archived.insert(hash);
        holder.progress.add_image(hash);
        if !holder.pause(rest) {
            return Err(BackupError::Stopped);
        }
    }
    Ok(archived)
}
