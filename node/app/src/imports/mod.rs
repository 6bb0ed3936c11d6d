//! Imports: a client uploads a CSV file and gets a job.
//!
//! The node stores the file on disk until the job finishes. It imports the file in batches through the log, so a crash
//! loses no finished batch. A client may upload the same file again: the products stay the same, and the stock is set
//! to the file's quantities.
//!
//! A dry run can leave its file in the replicated state, so that any node can start the import without another upload.

mod content;
mod edits;
mod effects;
pub(crate) mod erasure;
mod fields;
mod images;
mod last_erasure;
mod merge;
mod queries;
mod read;
mod recorder;
mod repeated;
mod run;
mod source;
mod steps;
pub(crate) mod stock_scope;
mod summary;
mod undo;

use std::io::{self, Seek};
use std::sync::Arc;

use http::HeaderMap;
use http::header::CONTENT_TYPE;
use sha2::Digest;
use shop::ids::JobId;
use shop::import::CreateImport;
use shop::job::{CreateJob, Job, JobKind, Progress};
use shop::settings::settings;
use shop::{Code, Command, detail};
use shopnode_gateway::state::spool::About;
use shopnode_gateway::{App, Call, Problem};
use tokio::task::spawn_blocking;

use crate::jobs::{RunningJob, StartedJob, start_job};
pub use images::{image_copier, start_image_copy};
pub use queries::{find_import, list_changes, list_errors, list_imports};
use run::Work;
use shopnode_files::import::{Hints, ImportOptions, ImportQuery, MAX_KEPT_BYTES, Survey};
use shopnode_files::spreadsheet::Encoding;
pub use source::FileSource;
pub use undo::undo_import;

const MAX_NAME_CHARS: usize = 200;

fn hints_of(query: &ImportQuery, headers: &HeaderMap) -> Hints {
    Hints {
        encoding: query.encoding,
        charset: charset(headers),
        decimal: query.decimal,
        date_order: query.date_order,
    }
}

fn charset(headers: &HeaderMap) -> Option<Encoding> {
    let media = headers.get(CONTENT_TYPE)?.to_str().ok()?;
    let mut parameters = media.split(';').skip(1).filter_map(|parameter| parameter.split_once('='));
    let (_, label) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("charset"))?;
    // Many programs call every text UTF-8, so that label says nothing.
    label.trim().trim_matches('"').parse().ok().filter(|named| *named != Encoding::default())
}

/// Saves a file, and starts the job that imports it.
///
/// # Errors
/// `not_ready` if this node cannot store the file, and as [`Call::execute`].
pub async fn start_import(
    call: &Call,
    query: ImportQuery,
    source: FileSource,
) -> Result<StartedJob, Problem> {
    let hints = hints_of(&query, &call.headers);
    let made_at = (!query.overwrite).then(|| query.made_at.unwrap_or_else(|| call.app.health.shop_time()));
    start(call, ImportQuery { made_at, ..query }, hints, source).await
}

/// Imports the file of a dry run, with the same options. The file is compared with the shop as it is now.
///
/// # Errors
/// `not_found`, `conflict` if the shop has not kept the file or its import has started, and as [`start_import`].
pub async fn start_previewed(call: &Call, id: JobId) -> Result<StartedJob, Problem> {
    let (import, has_file) = call.read(move |view| source::find_kept(view, id)).await?.value;
    if !has_file {
        let detail = detail!("the shop has no file for this dry run: upload the file again");
        return Err(Problem::new(Code::Conflict, detail));
    }
    let ImportOptions { kind, hints, keep_stock, copy_images, made_at, .. } = ImportOptions::of(&import)?;
    let query =
        ImportQuery { kind, keep_stock, copy_images, made_at, name: import.name, ..ImportQuery::default() };
    start(call, query, hints, FileSource::Kept(id)).await
}

fn check(call: &Call, query: &ImportQuery) -> Result<(), Problem> {
    if let Some(kind) = query.kind {
        content::check(call, kind)?;
    }
    if query.copy_images == Some(true) {
        images::check_possible(&call.app)?;
    }
    if query.keep_file && !query.dry_run {
        return Err(Problem::new(Code::InvalidParameter, "keep_file: only a dry run can keep its file"));
    }
    Ok(())
}

/// Without `query.made_at`, the file overwrites the shop's changes.
async fn start(
    call: &Call,
    query: ImportQuery,
    hints: Hints,
    source: FileSource,
) -> Result<StartedJob, Problem> {
    check(call, &query)?;
    let place = call.app.jobs.begin_import().await?;
    let (arriving, file) = call.app.spool.begin(call.request).map_err(store_failed)?;
    let mut file = tokio::fs::File::from_std(file);
    let follows = if let FileSource::Kept(id) = source { Some(id) } else { None };
    let mut digest = source.save(&call.app, &mut file).await?;
    // A dry run and an import are two requests, also under one key. So are two ways to read a file.
    digest
        .update([u8::from(query.dry_run) | u8::from(query.keep_stock) << 1 | u8::from(query.keep_file) << 2]);
    if hints != Hints::default() {
        digest.update(format!("{hints:?}"));
    }
    if let Some(copy_images) = query.copy_images {
        digest.update([u8::from(copy_images)]);
    }
    // Not the time itself: a repeated request may have a later one.
    if query.made_at.is_none() {
        digest.update("overwrite");
    }
    let mut file = file.into_std().await;
    if query.keep_file && file.metadata().map_err(store_failed)?.len() > MAX_KEPT_BYTES {
        let detail = detail!("the file is larger than {most} MiB: split it", most = MAX_KEPT_BYTES >> 20);
        return Err(Problem::new(Code::InvalidValue, detail));
    }
    let ImportQuery { kind, dry_run, keep_stock, copy_images, keep_file, made_at, .. } = query;
    let name = query.name.as_ref().map(|name| name.chars().take(MAX_NAME_CHARS).collect::<String>());
    let create = move |total: u32, is_list: bool| -> Command {
        let options = ImportOptions { kind, hints, keep_stock, copy_images, made_at, is_list };
        let job = CreateJob { kind: JobKind::ProductImport, node: call.app.node, dry_run, total };
        let options = serde_json::json!(options).to_string();
        CreateImport { job, name, options, follows }.into()
    };
    if let Some(kind) = kind {
        digest.update(format!("{kind:?}"));
        let kept = keep_file.then(|| file.try_clone()).transpose().map_err(store_failed)?;
        let file = content::read(call, file, kind, hints).await?;
        return start_job(call, place, digest.finalize().into(), create(file.count() as u32, false), |job| {
            content::run(job, file, query, kept)
        })
        .await;
    }
    let support = fields::field_support(&call.app)?;
    let survey = spawn_blocking(move || {
        file.rewind()?;
        Survey::of(file, hints, support)
    });
    let surveyed = survey.await.map_err(io::Error::other).and_then(|survey| survey);
    let survey = surveyed.map_err(store_failed)?;
    if !dry_run && survey.can_have_pre_orders() {
        Box::pin(crate::invoices::settings::follow_time_zone(call)).await?;
    }
    let currency = call.read(|view| Ok(settings(view)?.currency)).await?.value;
    let actor = call.principal.actor();
    let refuses_stock = !stock_scope::may_change_stock(call)?;
    let about = About {
        actor,
        currency,
        hints,
        keep_stock,
        copy_images,
        is_recorded: true,
        keep_file,
        refuses_stock,
        made_at,
    };
    let command = create(survey.items, survey.is_list());
    start_job(call, place, digest.finalize().into(), command, |job| async move {
        let spool = job.app.spool.clone();
        let id = job.id;
        let kept = spawn_blocking(move || spool.keep(&arriving, id, &about)).await;
        if let Err(error) = kept.map_err(io::Error::other).and_then(|kept| kept) {
            return Err(
                format!("this node cannot store the file ({error}): upload it to another node").into()
            );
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
