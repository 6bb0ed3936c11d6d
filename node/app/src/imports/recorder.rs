//! Stores what the shop keeps of an import besides its job: previous values, the preview, all errors, and the file.

use std::fs::File;
use std::io::{Read, Seek};

use shop::import::{AddItems, Item, Step};
use shop::job::JobError;
use shop::version::IMPORT_REVISIONS_SINCE;
use shop::{Command, Outcome, Rejection};
use shopnode_api_types::change::preview;
use shopnode_files::import::{MAX_KEPT_BYTES, MAX_KEPT_ITEMS};
use shopnode_gateway::Problem;

use super::store_failed;
use crate::jobs::RunningJob;

/// The size of a file's pieces, and of the items in one command: half of what a log entry may have.
const PIECE_BYTES: usize = 128 << 10;
const ITEMS_PER_BATCH: usize = 500;

pub(super) struct Recorder {
    job: RunningJob,
    /// False for an import that began before active version 9, and is resumed.
    is_on: bool,
    previews: u32,
    errors: u32,
    /// Whether the import would change anything.
    has_work: bool,
}

impl Recorder {
    /// `errors` is the number of those that were reported before this node stopped.
    pub fn new(job: RunningJob, is_on: bool, errors: u32) -> Self {
        Self { job, is_on, previews: 0, errors, has_work: false }
    }

    /// As [`RunningJob::submit`], so that an undo can restore what the command changes.
    pub async fn write(&self, command: impl Into<Command>) -> Result<Result<Outcome, Rejection>, Problem> {
        self.write_as_read(command.into(), Vec::new()).await
    }

    /// As [`Recorder::write`], unless the command's products no longer have these revisions.
    pub async fn write_as_read(
        &self,
        command: Command,
        mut revisions: Vec<u64>,
    ) -> Result<Result<Outcome, Rejection>, Problem> {
        if self.job.app.health.active_version() < IMPORT_REVISIONS_SINCE {
            revisions.clear();
        }
        // The previous values of customers would outlast their erasure.
        match self.is_on && !matches!(command, Command::User(_) | Command::Subscriber(_)) {
            true => self.job.submit(Step { id: self.job.id, command: Box::new(command), revisions }).await,
            false => self.job.submit(command).await,
        }
    }

    /// Stores what the commands would change.
    pub async fn preview(&mut self, commands: Vec<Command>) -> Result<(), Problem> {
        if !self.is_on || commands.is_empty() || self.previews >= MAX_KEPT_ITEMS {
            return Ok(());
        }
        let changes = self.job.app.read_local(move |view| {
            let changes = commands.iter().map(|command| preview(view, command));
            Ok(changes.collect::<Result<Vec<_>, _>>()?.concat())
        });
        let changes = changes.await?.value;
        self.has_work |= !changes.is_empty();
        let items =
            changes.iter().map(|change| Item::Preview(serde_json::json!(change).to_string())).collect();
        self.previews = self.store(self.previews, items).await?;
        Ok(())
    }

    /// Stores the errors among `told`, without the warnings.
    pub async fn errors(&mut self, told: &[JobError]) -> Result<(), Problem> {
        if self.is_on {
            let errors = told.iter().filter(|error| error.warning().is_none());
            let items = errors.map(|error| Item::Error(RunningJob::storable(error.clone()))).collect();
            self.errors = self.store(self.errors, items).await?;
        }
        Ok(())
    }

    /// Stores the file of a dry run, so that any node can import it. A file that would change nothing is not kept: it may be
    /// the wrong one, such as a list of customers.
    pub async fn keep(&self, mut file: File) -> Result<(), Problem> {
        if !self.has_work {
            return Ok(());
        }
        let read = tokio::task::spawn_blocking(move || {
            let mut bytes = Vec::new();
            file.rewind()?;
            file.take(MAX_KEPT_BYTES).read_to_end(&mut bytes).map(|_| bytes)
        });
        let bytes = read.await.map_err(std::io::Error::other).and_then(|read| read).map_err(store_failed)?;
        let pieces = bytes.chunks(PIECE_BYTES).map(|piece| Item::Piece(piece.to_vec())).collect();
        self.store(0, pieces).await.map(drop)
    }

    /// Numbers the items from `next` on, and returns the number after the last.
    async fn store(&self, mut next: u32, items: Vec<Item>) -> Result<u32, Problem> {
        let id = self.job.id;
        let mut batch = Vec::new();
        let mut bytes = 0;
        for item in items.into_iter().take(MAX_KEPT_ITEMS.saturating_sub(next) as usize) {
            let size = storage::encode(&item)?.len();
            if !batch.is_empty() && (bytes + size > PIECE_BYTES || batch.len() == ITEMS_PER_BATCH) {
                self.job.submit(AddItems { id, items: std::mem::take(&mut batch) }).await??;
                bytes = 0;
            }
            batch.push((next, item));
            next += 1;
            bytes += size;
        }
        if !batch.is_empty() {
            self.job.submit(AddItems { id, items: batch }).await??;
        }
        Ok(next)
    }
}
