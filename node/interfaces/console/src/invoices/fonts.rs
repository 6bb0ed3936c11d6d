//! The fallback fonts of invoices.

use axum::response::Response;
use serde_json::json;
use shop::invoice::MAX_FONT_BYTES;
use shop::{Code, detail};
use shopnode_app::invoices::fonts::{add_font, list_fonts, missing_in_samples, remove_font, sample_for};
use shopnode_gateway::{File, Media, PathId, Problem, Routes};
use shopnode_operations::{self as op, Operation};
use storage::BlobHash;

use crate::kit::{ConsoleRoutes, Form, Page, Screen, done};

const PATH: &str = "/console/settings/fonts";
/// Somewhat larger fonts get a message that names the way out.
const FORM_BYTES: usize = MAX_FONT_BYTES + (8 << 20);

pub fn routes(routes: Routes) -> Routes {
    routes
        .get(PATH, show, op::ListInvoiceFonts)
        .post(PATH, add, op::AddInvoiceFont.rights().reads(Media::Any, Some(FORM_BYTES)))
        .get("/console/settings/fonts/sample", sample, op::GetSampleInvoice.rights().download())
        .post("/console/settings/fonts/{id}/remove", remove, op::RemoveInvoiceFont)
}

async fn show(page: Page) -> Result<Screen, Problem> {
    let fonts = list_fonts(&page.call).await?.value;
    // Fonts can be added before the shop can render a sample.
    let missing = missing_in_samples(&page.call).await.ok();
    Ok(page
        .show("invoices/fonts.html", json!({"fonts": fonts, "missing": missing, "largest": MAX_FONT_BYTES})))
}

async fn add(page: Page, form: Form) -> Response {
    let added = async {
        let none = || Problem::at(Code::InvalidValue, "/_file", detail!("choose the file to upload"));
        let file = form.files("file").next().ok_or_else(none)?.bytes.clone();
        add_font(&form.call, file).await?;
        Ok(done(PATH, "saved"))
    };
    form.submit(added, show(page)).await
}

async fn remove(page: Page, PathId(hash): PathId<BlobHash>, form: Form) -> Response {
    let removed = async { remove_font(&form.call, hash).await.map(|_| done(PATH, "saved")) };
    form.submit(removed, show(page)).await
}

async fn sample(page: Page) -> Result<File, Problem> {
    sample_for(&page.call, page.parameter("name").unwrap_or_default()).await
}
