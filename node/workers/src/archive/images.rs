//! Archives each image once, and private files as they are added.

use std::collections::BTreeSet;
use std::time::Instant;

use shopnode_backup::archive::ArchiveWriter;
use shopnode_backup::{BackupError, RetryPolicy};
use shopnode_base::throttle::rest_after;
use storage::BlobHash;

use super::backlog::Backlog;
use super::status::Part;
use super::{EVERY, Holder, files};

pub(super) fn run(holder: &Holder, timeline: &str) {
    let mut writer = None;
    let mut archived = None;
    let mut pieces = BTreeSet::new();
    loop {
        let mut rest = EVERY / 4;
        if holder.progress.backlog(Backlog::begin_copy) {
            // The images can take long, and the copy stands for the files as they are now.
            let held = files::hold(holder);
            let has_all = gather(holder);
            let copied = holder.step(&mut writer, timeline, RetryPolicy::Job, |writer| {
                let known = match archived.take() {
                    // One that was pruned since may have been uploaded again.
                    Some(earlier) => writer.still_archived(earlier),
                    None => writer.images()?,
                };
                let images = copy_missing(holder, writer, known)?;
                pieces = files::copy_missing(holder, writer, held?, &pieces)?;
                Ok(images)
            });
            archived = holder.note(Part::Images, copied);
            holder.progress.set_has_images(archived.is_some());
            if has_all && archived.is_some() {
                holder.progress.backlog(Backlog::complete_copy);
            } else {
                rest = EVERY;
            }
        }
        if !holder.pause(rest) {
            return;
        }
    }
}

/// Archives the images and private files again that a test restore has found damaged or missing. Returns whether another test
/// may succeed.
pub(super) fn repair(holder: &Holder, writer: &ArchiveWriter) -> Result<bool, BackupError> {
    gather(holder);
    let intact = writer.images()?;
    let before = intact.len();
    let has_files = !files::copy_missing(holder, writer, files::hold(holder)?, &BTreeSet::new())?.is_empty();
    Ok(copy_missing(holder, writer, intact)?.len() > before || has_files)
}

/// Fetches the images of the other nodes, because this one may not be among the majority that has a new one. Returns whether it has
/// all of them now.
pub(super) fn gather(holder: &Holder) -> bool {
    holder.runtime.block_on(holder.stop.run_until_cancelled(holder.node.blobs.gather())) == Some(true)
}

/// Archives this node's images that are not in `archived`, and returns all that the archive has then.
pub(super) fn copy_missing(
    holder: &Holder,
    writer: &ArchiveWriter,
    mut archived: BTreeSet<BlobHash>,
) -> Result<BTreeSet<BlobHash>, BackupError> {
    let blobs = &holder.node.blobs;
    let mut missing = blobs.store.list(None, usize::MAX);
    missing.retain(|hash| !archived.contains(hash));
    for (done, hash) in missing.iter().copied().enumerate() {
        holder.progress.backlog(|backlog| backlog.images = missing.len() - done);
        let began = Instant::now();
        let Some(bytes) = files::read_from_any_node(holder, blobs, hash)? else { continue };
        let rest = rest_after(began.elapsed());
        writer.add_image(hash, bytes)?;
        archived.insert(hash);
        holder.progress.add_image(hash);
        if !holder.pause(rest) {
            return Err(BackupError::Stopped);
        }
    }
    holder.progress.backlog(|backlog| backlog.images = 0);
    Ok(archived)
}
