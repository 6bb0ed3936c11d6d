//! The single-use codes of a discount.

use axum::response::{IntoResponse, Response};
use http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_TYPE};
use shop::catalog::Slug;
use shopnode_api_types::pricing::CodesInput;
use shopnode_app::pricing::promotions::{codes_csv, delete_codes, generate_codes};
use shopnode_gateway::{Call, PathId, Problem};
use shopnode_theme::format::encoded;

use super::discount::{path, show};
use crate::kit::{Form, Page, done};

pub async fn export(call: Call, PathId(name): PathId<Slug>) -> Result<Response, Problem> {
    let csv = codes_csv(&call, &name).await?.value;
    let file = format!("attachment; filename*=UTF-8''{}-codes.csv", encoded(name.as_str()));
    let headers = [(CONTENT_TYPE, "text/csv; charset=utf-8"), (CACHE_CONTROL, "no-store")];
    Ok((headers, [(CONTENT_DISPOSITION, file)], csv).into_response())
}

pub async fn generate(page: Page, PathId(name): PathId<Slug>, form: Form) -> Response {
    let generated = async {
        let input: CodesInput = form.read()?;
        generate_codes(&form.call, name.clone(), &input, form.fingerprint).await?;
        Ok(done(format!("{}?count={}", path(&name), input.count), "generated"))
    };
    form.submit(generated, show(page, PathId(name.clone()))).await
}

pub async fn delete(page: Page, PathId(name): PathId<Slug>, form: Form) -> Response {
    let deleted = async {
        delete_codes(&form.call, name.clone()).await?;
        Ok(done(path(&name), "deleted"))
    };
    form.submit(deleted, show(page, PathId(name.clone()))).await
}
