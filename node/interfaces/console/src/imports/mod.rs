//! Imports: a file's preview, its import, and the undo.

use std::time::Duration;

use axum::response::Response;
use serde_json::{Value, json};
use shop::ids::{JobId, ProductId};
use shop::job::{JobError, JobStatus, job};
use shop::{Code, Detail, Timestamp, detail};
use shopnode_api_types::Limit;
use shopnode_api_types::job::JobsQuery;
use shopnode_app::imports::{
    FileSource, find_import, list_changes, list_errors, list_imports, start_import, start_previewed,
    undo_import,
};
use shopnode_app::jobs::StartedJob;
use shopnode_files::import::{ImportQuery, MAX_KEPT_BYTES};
use shopnode_gateway::{Call, Media, PathId, Problem, Routes};
use shopnode_operations::{self as op, Operation};

use crate::kit::{ConsoleRoutes, Form, Page, Screen, keyed, with_keyed};

const LIST: &str = "/console/imports";
const ON_A_PAGE: u16 = 50;
/// The file, and room for the other fields.
const UPLOAD_BYTES: usize = MAX_KEPT_BYTES as usize + (64 << 10);
/// A form waits this long for its job, so that the page of a small file has the result at once.
const LOOKS: usize = 20;
const LOOK_EVERY: Duration = Duration::from_millis(100);

pub fn routes(routes: Routes) -> Routes {
    routes
        .get(LIST, list, op::ListImports)
        .post(LIST, upload, op::ImportProducts.rights().reads(Media::Any, Some(UPLOAD_BYTES)))
        .get("/console/imports/{id}", show, op::GetImport)
        .post("/console/imports/{id}/start", start, op::StartImport)
        .post("/console/imports/{id}/undo", undo, op::UndoImport)
}

/// Reads the cursor. `own` is the page's other parameter.
fn paged(page: &Page, own: &str) -> Result<JobsQuery, Problem> {
    Ok(JobsQuery { limit: Limit::new(ON_A_PAGE), ..page.query(&[own])? })
}

async fn list(page: Page) -> Result<Screen, Problem> {
    let mut imports = list_imports(&page.call, paged(&page, "kind")?).await?.value;
    imports.data.retain(|import| import.started_as.is_none());
    Ok(page.show("imports/list.html", json!({"imports": imports, "max_megabytes": MAX_KEPT_BYTES >> 20})))
}

async fn show(page: Page, PathId(id): PathId<JobId>) -> Result<Screen, Problem> {
    let call = &page.call;
    let query = paged(&page, "show")?;
    let import = find_import(call, id).await?.value;
    let skipping = import.undo.as_ref().filter(|undo| undo.progress.failed > 0).map(|undo| undo.id);
    let progress = import.job.progress;
    let has_only_errors = progress.failed > 0 && progress.created == 0 && progress.updated == 0;
    let (shown, rows) = match (page.parameter("show"), skipping) {
        (None | Some("skipped"), Some(undo)) => {
            let found = list_errors(call, undo, query).await?.value;
            ("skipped", json!({"data": errors(&found.data), "next_cursor": found.next_cursor}))
        }
        (Some("warnings"), _) => ("warnings", json!({"data": errors(&import.job.warnings)})),
        (asked, _) if asked.map_or(has_only_errors, |asked| asked == "errors") => {
            let found = list_errors(call, id, query).await?.value;
            ("errors", json!({"data": errors(&found.data), "next_cursor": found.next_cursor}))
        }
        _ => ("changes", changes(call, id, query).await?),
    };
    let summary = Vec::from_iter(import.job.detail.iter().flat_map(Detail::parts).map(keyed));
    Ok(page
        .show("imports/import.html", json!({"it": import, "summary": summary, "shown": shown, "rows": rows})))
}

/// Lists the changes, with the titles of a collection's products in place of their ids.
async fn changes(call: &Call, id: JobId, query: JobsQuery) -> Result<Value, Problem> {
    let mut found = list_changes(call, id, query).await?.value;
    let named = call.read(move |view| {
        let fields = found.data.iter_mut().flat_map(|change| &mut change.fields);
        for field in fields.filter(|field| field.path == ["details", "products"]) {
            for item in
                [&mut field.before, &mut field.after].into_iter().filter_map(Value::as_array_mut).flatten()
            {
                if let Some(id) = item.as_str().and_then(|id| id.parse::<ProductId>().ok())
                    && let Some(product) = shop::catalog::product(view, id)?
                {
                    *item = json!(product.title);
                }
            }
        }
        Ok(json!(found))
    });
    Ok(named.await?.value)
}

fn errors(errors: &[JobError]) -> Vec<Value> {
    errors.iter().map(|error| with_keyed(error, "detail", &error.detail)).collect()
}

async fn upload(page: Page, form: Form) -> Response {
    let started = async {
        let file = form.files("file").next().filter(|file| !file.bytes.is_empty());
        let file = file.ok_or_else(|| {
            Problem::at(Code::InvalidValue, "/_file", detail!("choose a file that is not empty"))
        })?;
        let is_preview = form.action() != "import";
        let name = Some(file.name.clone());
        // Only a script can tell when the file was saved.
        let now = form.call.app.clock.now();
        let made_at =
            form.text("_made_at").parse().ok().map(|millis| Timestamp::from_millis(millis).min(now));
        let overwrite = !form.text("_overwrite").is_empty();
        let query = ImportQuery {
            dry_run: is_preview,
            keep_file: is_preview,
            name,
            made_at,
            overwrite,
            ..form.read()?
        };
        let job = start_import(&form.call, query, FileSource::Bytes(file.bytes.clone())).await?;
        Ok(page_after(&form.call, &job, job.id).await)
    };
    form.submit(started, list(page)).await
}

async fn start(page: Page, PathId(id): PathId<JobId>, form: Form) -> Response {
    let started = async {
        let job = start_previewed(&form.call, id).await?;
        Ok(page_after(&form.call, &job, job.id).await)
    };
    form.submit(started, show(page, PathId(id))).await
}

async fn undo(page: Page, PathId(id): PathId<JobId>, form: Form) -> Response {
    let started = async {
        let job = undo_import(&form.call, id).await?;
        Ok(page_after(&form.call, &job, id).await)
    };
    form.submit(started, show(page, PathId(id))).await
}

/// Waits briefly for a job, and returns the address of an import.
async fn page_after(call: &Call, started: &StartedJob, import: JobId) -> String {
    let id = started.id;
    for _ in 0..LOOKS {
        let seen = call.read_after(started.done.index, move |view| Ok(job(view, id)?)).await;
        if !seen.is_ok_and(|seen| seen.value.is_some_and(|job| job.status == JobStatus::Running)) {
            break;
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
    format!("{LIST}/{import}")
}
