//! Imports: a client uploads a CSV file and gets a job.
//!
//! The node stores the file on disk until the job finishes. It imports the file in batches through the log, so a crash
//! loses no finished batch. A client may upload the same file again: the products stay the same, and the stock is set
//! to the file's quantities.

mod content;
mod images;
mod merge;
mod read;
mod run;
mod summary;

use std::io::{self, Seek};
use std::sync::Arc;

use http::HeaderMap;
use http::header::CONTENT_TYPE;
use serde::{Deserialize, Serialize};
use sha2::Digest;
use shop::Code;
use shop::ids::JobId;
use shop::job::{CreateJob, Job, JobKind, Progress};
use shop::settings::settings;
use shopnode_api_types::import::{ContentKind, Decimal, Hints, Survey};
use shopnode_api_types::spreadsheet::Encoding;
use shopnode_gateway::state::spool::About;
use shopnode_gateway::{App, Call, Problem, Upload};
use tokio::task::spawn_blocking;
use utoipa::{IntoParams, ToSchema};

use crate::jobs::{RunningJob, StartedJob, start_job};
pub use images::{image_copier, start_image_copy};
use run::Work;

/// The query of `POST /admin/v1/imports`.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct ImportQuery {
    /// What the file contains. Default: products or stock.
    #[param(inline)]
    pub kind: Option<ContentKind>,
    /// Only validate the file: report errors and how many products would change, without writing anything.
    pub dry_run: bool,
    /// The encoding of the file, such as `windows-1250`. Default: the `charset` of the media type, or else auto-detected.
    #[param(inline)]
    pub encoding: Option<Encoding>,
    /// Preserve the stock of variants that already have a stock count. Use this if the file is older than the latest sales.
    pub keep_stock: bool,
    /// The decimal separator used in the file. Required only if the file is ambiguous, for example about whether
    /// `1.234` is more than a thousand.
    #[param(inline)]
    pub decimal: Option<Decimal>,
    /// Whether a job copies the shop's images from other hosts into the shop after the import. Default: true, unless the
    /// storefront's `access` is `off`.
    pub copy_images: Option<bool>,
}

impl ImportQuery {
    fn hints(self, headers: &HeaderMap) -> Hints {
        Hints { encoding: self.encoding, charset: charset(headers), decimal: self.decimal }
    }
}

fn charset(headers: &HeaderMap) -> Option<Encoding> {
    let media = headers.get(CONTENT_TYPE)?.to_str().ok()?;
    let mut parameters = media.split(';').skip(1).filter_map(|parameter| parameter.split_once('='));
    let (_, label) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("charset"))?;
    // Many programs call every text UTF-8, so that label says nothing.
    label.trim().trim_matches('"').parse().ok().filter(|named| *named != Encoding::default())
}

/// Saves an uploaded file, and starts the job that imports it.
///
/// # Errors
/// `not_ready` if this node cannot store the file, and as [`Call::execute`].
pub async fn start_import(call: &Call, query: ImportQuery, upload: Upload) -> Result<StartedJob, Problem> {
    if let Some(kind) = query.kind {
        content::check(call, kind)?;
    }
    if query.copy_images == Some(true) {
        images::check_possible(&call.app)?;
    }
    let place = call.app.jobs.begin_import().await?;
    let (arriving, file) = call.app.spool.begin(call.request).map_err(store_failed)?;
    let mut file = tokio::fs::File::from_std(file);
    let mut digest = upload.save(&mut file).await?;
    let hints = query.hints(&call.headers);
    // A dry run and an import are two requests, also under one key. So are two ways to read a file.
    digest.update([u8::from(query.dry_run) | u8::from(query.keep_stock) << 1]);
    if hints != Hints::default() {
        digest.update(format!("{hints:?}"));
    }
    if let Some(copy_images) = query.copy_images {
        digest.update([u8::from(copy_images)]);
    }
    let mut file = file.into_std().await;
    if let Some(kind) = query.kind {
        digest.update(format!("{kind:?}"));
        let file = content::read(file, kind, hints).await?;
        let (dry_run, total) = (query.dry_run, file.count() as u32);
        let command = CreateJob { kind: JobKind::ProductImport, node: call.app.node, dry_run, total };
        return start_job(call, place, digest.finalize().into(), command, |job| {
            content::run(job, file, query)
        })
        .await;
    }
    let survey = spawn_blocking(move || {
        file.rewind()?;
        Survey::of(file, hints)
    });
    let surveyed = survey.await.map_err(io::Error::other).and_then(|survey| survey);
    let survey = surveyed.map_err(store_failed)?;
    let currency = call.read(|view| Ok(settings(view)?.currency)).await?.value;
    let about = About {
        actor: call.principal.actor(),
        currency,
        hints,
        keep_stock: query.keep_stock,
        copy_images: query.copy_images,
    };
    let (dry_run, total) = (query.dry_run, survey.items);
    let command = CreateJob { kind: JobKind::ProductImport, node: call.app.node, dry_run, total };
    start_job(call, place, digest.finalize().into(), command, |job| async move {
        let (spool, id) = (job.app.spool.clone(), job.id);
        let kept = spawn_blocking(move || spool.keep(&arriving, id, &about)).await;
        if let Err(error) = kept.map_err(io::Error::other).and_then(|kept| kept) {
            return Err(format!("this node cannot store the file ({error}): upload it to another node"));
        }
        let survey = Some(Arc::new(survey));
        run::run(job, Work { about, survey, dry_run, before: Progress::default() }).await
    })
    .await
}

/// Resumes an import that was interrupted when this node stopped. Returns `false` if its file is not on this node.
pub(crate) fn resume(app: &App, id: JobId, job: &Job) -> Result<bool, Problem> {
    let Some(about) = app.spool.find(id) else { return Ok(false) };
    let Some(place) = app.jobs.take_up() else { return Ok(false) };
    let work = Work { about, survey: None, dry_run: job.dry_run, before: job.progress };
    let running = RunningJob::resumed(app, about.actor, id)?;
    running.clone().start(run::run(running, work), place);
    Ok(true)
}

fn store_failed(error: io::Error) -> Problem {
    tracing::error!(%error, "failed to store an uploaded file");
    let detail = format!("this node cannot store the file ({error}): upload it to another node");
    Problem::new(Code::NotReady, detail).retry_after(5)
}
