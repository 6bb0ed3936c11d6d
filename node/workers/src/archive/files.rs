//! Archives the pieces of private files.

use std::collections::BTreeSet;
use std::time::Instant;

use shop::catalog::file_pieces;
use shopnode_backup::BackupError;
use shopnode_backup::archive::ArchiveWriter;
use shopnode_base::terms::STORE;
use shopnode_base::throttle::rest_after;
use storage::BlobHash;

use super::Holder;

/// Archives the pieces of the current files that are not in `archived`, and returns those that the archive has then.
pub(super) fn copy_missing(
    holder: &Holder,
    writer: &ArchiveWriter,
    archived: &BTreeSet<BlobHash>,
) -> Result<BTreeSet<BlobHash>, BackupError> {
    let (index, pieces) = {
        let view = holder.node.replica.store.view();
        let (index, view) = (raft::applied_index(&view)?, view.in_scope(STORE));
        (index, holder.node.files.store.hold(file_pieces(&view)?))
    };
    let added = writer.add_files(index, &(&*pieces - archived), &|hash| read(holder, hash))?;
    Ok(pieces.intersection(archived).copied().chain(added).collect())
}

/// Returns a piece from any node. A piece that no node has must not stop the backups of everything else.
pub(super) fn read(holder: &Holder, hash: BlobHash) -> Result<Option<Vec<u8>>, BackupError> {
    let (files, began) = (&holder.node.files, Instant::now());
    let mut bytes = files.store.get(hash).ok().flatten();
    if bytes.is_none() {
        holder.runtime.block_on(files.image(hash)).map_err(|error| BackupError::Io {
            action: "fetch",
            what: "a piece of a private file".to_owned(),
            source: std::io::Error::other(error.to_string()),
        })?;
        bytes = files.store.get(hash)?;
    }
    holder.pause(rest_after(began.elapsed())).then_some(bytes).ok_or(BackupError::Stopped)
}
