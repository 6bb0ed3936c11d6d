//! Private files, which buyers download.

use axum::response::{IntoResponse, Response};
use futures::StreamExt;
use http::StatusCode;
use serde_json::json;
use shop::catalog::{MAX_PRIVATE_FILE_BYTES, PrivateFiles, Slug};
use shop::detail;
use shop::user::Scope;
use shopnode_api_types::catalog::readable_slug;
use shopnode_api_types::private_file::UploadInput;
use shopnode_app::catalog::images::upload_permit;
use shopnode_app::private_files::upload::{
    Usage, begin_upload, cancel_upload, complete_upload, store_part, upload_whole,
};
use shopnode_app::private_files::{delete_file, describe_file, find_file, list_files};
use shopnode_gateway::{Media, PathId, Problem, Routes, send_private_file};
use shopnode_operations::{self as op, Operation};
use storage::{Read, Span};

use super::wrong;
use crate::kit::{ConsoleRoutes, Form, Page, Screen, done, keyed, malformed};

const LIST: &str = "/console/files";
/// Without JavaScript, the whole file comes with the form.
const FORM_BYTES: usize = 32 << 20;

pub fn routes(routes: Routes) -> Routes {
    let with_file = op::PutFile.rights().reads(Media::Any, Some(FORM_BYTES));
    routes
        .get(LIST, list, op::ListFiles)
        .post(LIST, add, with_file)
        .post("/console/files/~upload", upload_step, op::CreateFileUpload)
        .get("/console/files/{key}", show, op::GetFile)
        .post("/console/files/{key}", replace, with_file)
        .get("/console/files/{key}/content", download, op::DownloadFile.rights().download())
        .post("/console/files/{key}/delete", delete, op::DeleteFile)
}

/// Returns the files that a variant's form offers, as (key, name).
pub(super) async fn choices(page: &Page) -> Result<Vec<(Slug, String)>, Problem> {
    let read = page.call.app.read_local(|view| {
        let files = view.scan::<PrivateFiles>(Span::all());
        Ok(files.map(|record| record.map(|(key, file)| (key, file.name))).collect::<Result<_, _>>()?)
    });
    Ok(read.await?.value)
}

async fn list(page: Page) -> Result<Screen, Problem> {
    page.call.require(Scope::CatalogRead)?;
    let found = async {
        let files =
            list_files(&page.call, page.query(&["q"])?, page.parameter("q").unwrap_or_default()).await?;
        Ok(json!({"list": files.value}))
    };
    let screen = page.list("products/files.html", found.await)?;
    let used = page.call.app.read_local(|view| Ok(Usage::of(view, None)?)).await?.value.bytes;
    let limit = page.call.app.files.settings.private_files_bytes();
    Ok(screen.and(json!({"used": used, "limit": limit, "largest": MAX_PRIVATE_FILE_BYTES})))
}

async fn show(page: Page, PathId(key): PathId<Slug>) -> Result<Screen, Problem> {
    page.call.require(Scope::CatalogRead)?;
    let file = describe_file(&page.call, key).await?.value;
    Ok(page.show("products/file.html", json!({"file": file, "largest": MAX_PRIVATE_FILE_BYTES})))
}

async fn download(page: Page, PathId(key): PathId<Slug>) -> Result<Response, Problem> {
    send_private_file(&page.call, find_file(&page.call, &key).await?.value, None).await
}

async fn add(page: Page, form: Form) -> Response {
    form.submit(store(&form), list(page)).await
}

async fn replace(page: Page, key: PathId<Slug>, form: Form) -> Response {
    form.submit(store(&form), show(page, key)).await
}

async fn delete(page: Page, PathId(key): PathId<Slug>, form: Form) -> Response {
    let revoke_access = !form.text("revoke_access").is_empty();
    let deleted =
        async { delete_file(&form.call, key.clone(), revoke_access).await.map(|_| done(LIST, "deleted")) };
    form.submit(deleted, show(page, PathId(key.clone()))).await
}

async fn store(form: &Form) -> Result<String, Problem> {
    let file =
        form.files("file").next().ok_or_else(|| wrong("_file", detail!("choose the file to upload")))?;
    let body = futures::stream::iter([Ok(file.bytes.clone())]).boxed();
    // Browsers escape quotation marks in the name of a form's file.
    let name = file.name.replace("%22", "\"");
    upload_whole(&form.call, input(form, &name, file.bytes.len() as u64)?, body).await?;
    Ok(done(LIST, "saved"))
}

fn input(form: &Form, name: &str, bytes: u64) -> Result<UploadInput, Problem> {
    let typed = form.text("key");
    let key = typed.parse().ok().or_else(|| readable_slug(typed));
    if key.is_none() && !typed.is_empty() {
        return Err(wrong("key", detail!("enter letters or digits")));
    }
    Ok(UploadInput { key, name: name.to_owned(), bytes, replace: !form.text("replace").is_empty() })
}

/// Takes one step of the upload that `files.js` makes. The body of an error is a sentence in the member's language.
async fn upload_step(page: Page, form: Form) -> Response {
    let step = async {
        let call = &form.call;
        match form.action() {
            "begin" => {
                let input = input(&form, form.text("name"), form.parse("bytes")?)?;
                let (done, upload) = begin_upload(call, input).await?;
                return done.answer(StatusCode::CREATED, &upload);
            }
            "part" => {
                let _permit = upload_permit(call).await?;
                let part = form.files("file").next().ok_or_else(malformed)?.bytes.clone();
                store_part(call, form.parse("id")?, form.parse("number")?, part).await?;
            }
            "complete" => drop(complete_upload(call, form.parse("id")?, None).await?),
            "cancel" => drop(cancel_upload(call, form.parse("id")?).await?),
            _ => return Err(malformed()),
        }
        Ok(StatusCode::NO_CONTENT.into_response())
    };
    Box::pin(step).await.unwrap_or_else(|problem| {
        let detail = problem.errors().first().map_or(problem.detail(), |error| &error.detail);
        let screen = page.show("products/upload_refused.html", json!({"refused": keyed(detail)}));
        (problem.status(), screen).into_response()
    })
}
