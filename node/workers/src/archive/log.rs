//! Archives the log.

use std::time::{Duration, Instant};

use raft::Position;
use shop::Timestamp;
use shopnode_backup::archive::{ArchiveWriter, MAX_SEGMENT_BYTES, MAX_SEGMENT_ENTRIES};
use shopnode_backup::{BackupError, RetryPolicy};
use tracing::warn;

use super::backlog::Change;
use super::status::{Cursor, Part};
use super::{EVERY, Holder};
use crate::supervisor::Pass;

pub(super) fn run(holder: &Holder, timeline: &str) {
    let mut writer = None;
    let mut archive = |is_due| {
        let pass = holder
            .step(&mut writer, timeline, RetryPolicy::Request, |writer| archive(holder, writer, is_due));
        holder.note(Part::Log, pass)
    };
    let mut due = Instant::now();
    loop {
        let began = Instant::now();
        let is_due = began >= due;
        let before = holder.progress.place().0.map(|cursor| cursor.archived);
        let pass = archive(is_due);
        if pass == Some(Pass::Idle) && before != holder.progress.place().0.map(|cursor| cursor.archived) {
            due = began + Duration::from_secs(holder.node.service.settings.upload_every_s) - EVERY / 2;
        }
        let rest = if pass == Some(Pass::More) { EVERY / 100 } else { EVERY.saturating_sub(began.elapsed()) };
        if !holder.pause(rest) {
            // A node that stops leaves nothing behind that it has applied.
            archive(true);
            return;
        }
    }
}

/// Archives one segment, if the log has new commands. Before an upload is due, it archives only a full one.
fn archive(holder: &Holder, writer: &ArchiveWriter, is_due: bool) -> Result<Pass, BackupError> {
    let host = &holder.node.replica.host;
    let (position, digests) = {
        let view = holder.node.replica.store.view();
        (Position::of(&view)?, view.digests().clone())
    };
    let (cursor, backup) = holder.progress.place();
    let Some(Cursor { run, archived }) = cursor else {
        // A backup that the log still follows saves another one.
        let start = backup.map_or(position.index, |backup| backup.index);
        holder.progress.begin_run(start);
        return Ok(Pass::More);
    };
    let last = position.index.min(archived + MAX_SEGMENT_ENTRIES);
    let Some(entries) = host.read_log(archived + 1..=last, MAX_SEGMENT_BYTES)? else {
        warn!(archived, "the log no longer follows the archive, which starts anew from a backup");
        let start = backup.map(|backup| backup.index).filter(|index| *index > archived);
        holder.progress.begin_run(start.unwrap_or(position.index));
        return Ok(Pass::More);
    };
    let first_command =
        entries.iter().find(|entry| entry.command().is_some()).and_then(|entry| entry.stamp_ms());
    let noticed_at = holder.context.now();
    let change = Change { since: first_command.map_or(noticed_at, Timestamp::from_millis), noticed_at };
    let images = holder.node.blobs.store.count();
    holder.progress.backlog(|backlog| backlog.observe(&digests, images, change));
    let is_all = entries.last().is_none_or(|entry| entry.index() == position.index);
    // Checkpoints and elections change nothing in the shop, so they wait for the next command. But the log must reach
    // the newest backup, or a restore from an older one would end at a gap.
    if first_command.is_none() && is_all && backup.is_none_or(|backup| backup.index <= archived) {
        holder.progress.set_waiting(None);
        return Ok(Pass::Idle);
    }
    holder.progress.set_waiting(first_command.map(Timestamp::from_millis));
    if is_all && !is_due {
        return Ok(Pass::Idle);
    }
    let (end, named) = writer.add_segment(run, entries, position, &holder.progress.new_images())?;
    holder.progress.archived(end.index, named);
    holder.progress.set_waiting((!is_all).then_some(end.at));
    host.release_log(end.index);
    Ok(if is_all { Pass::Idle } else { Pass::More })
}
