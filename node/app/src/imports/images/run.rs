//! Runs the job: for each batch of records the downloads, then the records, then a progress report.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::{StreamExt, TryStreamExt};
use shop::ids::JobId;
use shop::job::{FinishJob, JobError, JobStatus, MAX_JOB_ERRORS, Progress};
use shop::lease::Fence;
use shop::{Actor, Code, Detail};
use shopnode_api_types::catalog::Copies;
use shopnode_base::terms::Consistency;
use shopnode_gateway::{App, Problem};
use shopnode_workers::CopyImages;

use super::download::Downloads;
use super::record::{Key, keys};
use crate::jobs::RunningJob;

const RECORDS_PER_BATCH: usize = 20;
const MAX_CONCURRENT_DOWNLOADS: usize = 4;
/// Progress is reported after this many records at the latest, even if none of them needed work.
const REPORT_EVERY: u32 = 1_000;
/// The results that are remembered, because many products share an image such as a size chart.
const MAX_REMEMBERED: usize = 5_000;
/// How often a record is read again because somebody else has changed it.
const MAX_TRIES: usize = 5;
const LATEST_WITHIN: Duration = Duration::from_secs(10);
const MAX_URL_CHARS: usize = 500;

/// Returns the function with which a worker runs a job.
pub fn image_copier(app: App) -> CopyImages {
    Arc::new(move |id, fence| {
        let app = app.clone();
        Box::pin(async move {
            if let Err(problem) = run(&app, id, fence).await {
                tracing::warn!(job = %id, code = problem.code().as_str(), "copying images was interrupted and will continue");
            }
        })
    })
}

async fn run(app: &App, id: JobId, fence: Fence) -> Result<(), Problem> {
    let job = RunningJob::resumed(app, Actor::Worker, id)?;
    catch_up(app).await?;
    let stored = app.read_local(move |view| Ok(shop::job::job(view, id)?)).await?.value;
    let Some(stored) = stored.filter(|job| job.status == JobStatus::Running) else { return Ok(()) };
    let mut run = Run {
        job,
        progress: stored.progress,
        errors: Vec::new(),
        downloads: Downloads::default(),
        copies: Copies::new(),
        failures: BTreeMap::new(),
    };
    let (status, detail) = match run.all(fence).await {
        Ok(()) if run.progress.failed == 0 => (JobStatus::Completed, None),
        Ok(()) => (
            JobStatus::Completed,
            Some("images that were not copied keep their URLs: replace them, or copy again"),
        ),
        Err(problem) if problem.code() == Code::DiskFull => {
            (JobStatus::Failed, Some("the disks are nearly full: free some space, and copy again"))
        }
        Err(problem) => return Err(problem),
    };
    run.job.submit(FinishJob { id, status, detail: detail.map(Detail::from) }).await??;
    Ok(())
}

async fn catch_up(app: &App) -> Result<(), Problem> {
    Ok(app.core.barrier(Consistency::Linearizable, None, Instant::now() + LATEST_WITHIN).await?)
}

struct Run {
    job: RunningJob,
    progress: Progress,
    /// Errors that no report contains yet.
    errors: Vec<JobError>,
    downloads: Downloads,
    copies: Copies,
    /// The reasons why images were not copied, by URL.
    failures: BTreeMap<String, String>,
}

impl Run {
    /// A job that is continued starts at the first record again, because records may have been deleted meanwhile. Those
    /// that were finished need no work, and their errors are not counted twice.
    async fn all(&mut self, fence: Fence) -> Result<(), Problem> {
        let keys = keys(&self.job.app).await?;
        let mut done = 0;
        let mut reported = self.progress.done;
        self.progress.total = keys.len() as u32;
        for batch in keys.chunks(RECORDS_PER_BATCH) {
            let before = self.progress;
            self.batch(batch, &fence).await?;
            done += batch.len() as u32;
            if done <= reported {
                self.progress.failed = before.failed;
                self.errors.clear();
            } else if self.progress != before
                || done - reported >= REPORT_EVERY
                || done == self.progress.total
            {
                self.progress.done = done;
                reported = done;
                self.job.report(self.progress, std::mem::take(&mut self.errors)).await?;
            }
        }
        Ok(())
    }

    async fn batch(&mut self, keys: &[Key], fence: &Fence) -> Result<(), Problem> {
        let keys = keys.to_vec();
        let fence = fence.clone();
        let read = self.job.app.read_local(move |view| {
            if shop::lease::lease(view, &fence.queue)?.is_none_or(|lease| lease.epoch != fence.epoch) {
                return Err(Problem::new(Code::StaleEpoch, "another node continues the job"));
            }
            let mut pending = Vec::new();
            let mut urls = BTreeSet::new();
            for key in keys {
                let foreign = key.read(view)?.map(|record| record.foreign_images()).unwrap_or_default();
                pending.extend((!foreign.is_empty()).then_some(key));
                urls.extend(foreign);
            }
            Ok((pending, urls))
        });
        let (pending, mut urls) = read.await?.value;
        if self.copies.len() + self.failures.len() > MAX_REMEMBERED {
            (self.copies, self.failures) = Default::default();
        }
        urls.retain(|url| !self.copies.contains_key(url) && !self.failures.contains_key(url));
        let this = &*self;
        let results: Vec<(String, Result<String, String>)> = futures::stream::iter(urls)
            .map(|url: String| async move {
                this.downloads.copy(&this.job, &url).await.map(|result| (url, result))
            })
            .buffer_unordered(MAX_CONCURRENT_DOWNLOADS)
            .try_collect()
            .await?;
        for (url, result) in results {
            match result {
                Ok(copy) => self.copies.insert(url, copy),
                Err(why) => self.failures.insert(url, why),
            };
        }
        for key in pending {
            self.update(key).await?;
        }
        Ok(())
    }

    /// Replaces the URLs in the latest revision of a record, so that no edit during the downloads is lost.
    async fn update(&mut self, key: Key) -> Result<(), Problem> {
        for tries in 1..=MAX_TRIES {
            let key = key.clone();
            let Some(record) = self.job.app.read_local(move |view| Ok(key.read(view)?)).await?.value else {
                break;
            };
            let name = record.to_string();
            let urls = record.foreign_images();
            let copied = urls.iter().filter(|url| self.copies.contains_key(*url)).count() as u32;
            if copied > 0 {
                let command = record.with_copies(&self.copies);
                match self.job.submit(command).await? {
                    Ok(_) => {
                        self.progress.created += copied;
                        self.progress.updated += 1;
                    }
                    Err(rejection) if rejection.code == Code::PreconditionFailed && tries < MAX_TRIES => {
                        catch_up(&self.job.app).await?;
                        continue;
                    }
                    Err(rejection) => self.fail(format!("{name}: {}", rejection.detail)),
                }
            }
            for url in urls {
                if let Some(why) = self.failures.get(&url) {
                    self.fail(format!("{name}: {url:.MAX_URL_CHARS$}: {why}"));
                }
            }
            break;
        }
        Ok(())
    }

    fn fail(&mut self, detail: String) {
        self.progress.failed += 1;
        if self.errors.len() < MAX_JOB_ERRORS {
            self.errors.push(JobError { row: 0, column: String::new(), detail: detail.into() });
        }
    }
}
