//! Imports everything but products. Such a file is small, so the job keeps it in memory, and does not
//! continue after a restart.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Seek};
use std::sync::Arc;
use std::time::{Duration, Instant};

use shop::job::Progress;
use shop::settings::settings;
use shop::user::Scope;
use shop::{Code, detail};
use shopnode_api_types::change::{FileAge, LaterWrites, RedirectEdits};
use shopnode_api_types::pricing::ShopZone;
use shopnode_base::terms::Consistency;
use shopnode_files::import::{
    ContentFile, ContentKind, Hints, ImportQuery, MAX_CONTENT_BYTES, Plan, Shop, Step,
};
use shopnode_gateway::{Call, Problem};
use tokio::task::spawn_blocking;

use super::edits::check_plan;
use super::images::copy_after;
use super::last_erasure::last_erasure;
use super::recorder::Recorder;
use super::steps::write_steps;
use super::store_failed;
use super::summary::{Source, Summary};
use crate::jobs::{JobResult, RunningJob};

const LATEST_WITHIN: Duration = Duration::from_secs(10);
/// A batch of customers or subscribers is one log entry, so a report of each would double the entries.
const PEOPLE_PER_REPORT: u32 = 1_000;

/// Checks that the caller may import such a file now.
pub(super) fn check(call: &Call, kind: ContentKind) -> Result<(), Problem> {
    if kind == ContentKind::Menus && !call.principal.has(Scope::SettingsWrite) {
        return Err(Problem::new(Code::Forbidden, "importing menus requires the scope settings:write"));
    }
    if kind.has_personal_data() {
        // An order creates its customer.
        call.require(Scope::CustomersWrite)?;
        if !call.principal.is_staff() {
            return Err(Problem::new(
                Code::Forbidden,
                "only staff can import customers, subscribers and orders",
            ));
        }
    }
    if kind == ContentKind::Orders {
        call.require(Scope::OrdersWrite)?;
    }
    Ok(())
}

pub(super) async fn read(
    call: &Call,
    mut file: File,
    kind: ContentKind,
    hints: Hints,
) -> Result<ContentFile, Problem> {
    if file.metadata().map_err(store_failed)?.len() > MAX_CONTENT_BYTES {
        let detail = detail!("the file is larger than {most} MiB: split it", most = MAX_CONTENT_BYTES >> 20);
        return Err(Problem::new(Code::InvalidValue, detail));
    }
    let zone = call.read(|view| Ok(settings(view)?.time_zone)).await?.value;
    let zone = zone.as_deref().and_then(ShopZone::named).unwrap_or_default();
    let read = spawn_blocking(move || {
        file.rewind()?;
        ContentFile::of(file, kind, hints, zone)
    });
    read.await.map_err(io::Error::other).and_then(|read| read).map_err(store_failed)
}

/// `kept` is the file itself, if the shop keeps it after this dry run.
pub(super) async fn run(
    job: RunningJob,
    file: ContentFile,
    query: ImportQuery,
    kept: Option<File>,
) -> JobResult {
    import(&job, Arc::new(file), query, kept).await.unwrap_or_else(|problem| {
        tracing::error!(code = problem.code().as_str(), "import failed");
        Err(detail!("{code}: upload the file again to continue", code = problem.code().as_str()))
    })
}

async fn import(
    job: &RunningJob,
    file: Arc<ContentFile>,
    query: ImportQuery,
    kept: Option<File>,
) -> Result<JobResult, Problem> {
    let mut recorder = Recorder::new(job.clone(), true, 0);
    if !file.errors.is_empty() {
        let progress =
            Progress { total: 1, done: 1, failed: file.errors.len() as u32, ..Progress::default() };
        recorder.errors(&file.errors).await?;
        job.report(progress, file.errors.clone()).await?;
        return Ok(Err(detail!("the file cannot be read: nothing was imported").into()));
    }
    let mut progress = Progress { total: file.count() as u32, ..Progress::default() };
    let mut summary = Summary::default();
    let mut has_foreign_images = false;
    let made_at = query.made_at.filter(|_| file.is_judged_by_age());
    let age = made_at.map(|made_at| FileAge { made_at, may_be_older: true });
    let kind = query.kind;
    let has_people = kind.is_some_and(|kind| kind == ContentKind::Customers || kind.is_mailing_list());
    let mut redirect_edits = Arc::new(RedirectEdits::default());
    if let (Some(ContentKind::Redirects), Some(made_at)) = (kind, query.made_at) {
        let edits = job.app.read_local(move |view| Ok(RedirectEdits::read(view, made_at)?));
        redirect_edits = Arc::new(edits.await?.value);
    }
    let later = job.app.read_local(move |view| {
        let mut later = LaterWrites::default();
        let Some(age) = age else { return Ok(later) };
        match kind {
            Some(ContentKind::Collections) => later.add_deleted_categories(view, age.made_at)?,
            Some(ContentKind::Pages) => later.add_deleted_pages(view, age.made_at)?,
            _ => {}
        }
        Ok(later)
    });
    let mut later = later.await?.value;
    if let (Some(ContentKind::Customers), Some(made_at)) = (kind, made_at) {
        later.add_erasure(last_erasure(&job.app).await?, made_at);
    }
    for first in (0..file.count()).step_by(file.batch_size()) {
        // Without a majority, the import cannot write either.
        let _ = job.app.core.barrier(Consistency::Linearizable, None, Instant::now() + LATEST_WITHIN).await;
        let read = Arc::clone(&file);
        let redirect_edits = Arc::clone(&redirect_edits);
        let base = job.app.public_base.clone();
        let active_version = job.app.health.active_version();
        let now = job.app.clock.now();
        let plan = job.app.read_local(move |view| {
            let shop = Shop { currency: settings(view)?.currency, base, active_version, now, redirect_edits };
            let mut plan = read.plan(view, &shop, first)?;
            if let Some(age) = age {
                later.begin_batch();
                check_plan(view, &mut plan, age, &mut later)?;
            }
            Ok((plan, later))
        });
        let (plan, returned) = plan.await?.value;
        later = returned;
        let Plan { steps, unchanged, has_foreign_images: has_more, reduced, mut notes } = plan;
        has_foreign_images |= has_more;
        summary.effects.add_reduced_collections(reduced);
        let mut rejected = if query.dry_run {
            let commands = steps.iter().map(|step| step.command.clone()).collect();
            recorder.preview(commands).await?;
            BTreeMap::new()
        } else {
            write_steps(job, &recorder, &steps).await?
        };
        for (position, Step { row, created, updated, .. }) in steps.into_iter().enumerate() {
            if let Some(rejection) = rejected.remove(&position) {
                notes.fail(row, "", rejection.detail);
                continue;
            }
            progress.created += created;
            progress.updated += updated;
        }
        progress.unchanged += unchanged;
        progress.failed += notes.error_count;
        progress.done = progress.total.min((first + file.batch_size()) as u32);
        recorder.errors(&notes.errors).await?;
        let warnings = summary.note(&notes);
        notes.errors.extend(warnings);
        let is_last = progress.done == progress.total;
        if is_last {
            notes.errors.extend(summary.repeated.take());
        }
        let is_due = !has_people || progress.done.is_multiple_of(PEOPLE_PER_REPORT);
        if is_due || is_last || !notes.errors.is_empty() {
            job.report(progress, notes.errors).await?;
        }
    }
    if let Some(file) = kept {
        recorder.keep(file).await?;
    }
    if has_foreign_images {
        summary.images = copy_after(job, query.copy_images, query.dry_run).await?;
    }
    Ok(Ok(summary.words(
        query.dry_run,
        Source { read_as: file.read_as.as_ref(), is_list: false, unused: &file.unused() },
    )))
}
