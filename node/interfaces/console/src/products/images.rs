//! The images of a product or a collection that are uploaded but not saved yet, and the deletion of an image.

use axum::response::Response;
use serde_json::json;
use shop::catalog::hashes_in;
use shop::{Code, detail};
use shopnode_app::catalog::deleted_images::delete_image;
use shopnode_gateway::Problem;

use super::{list, wrong};
use crate::kit::{Form, Page, Screen, done, keyed};

/// The images that a form has uploaded and not saved yet. A refused form shows them, because a browser forgets its files.
pub(super) struct Uploads {
    pub urls: Vec<String>,
    /// The first file that was refused.
    pub problem: Option<Problem>,
}

impl Uploads {
    pub async fn of(form: &Form) -> Uploads {
        let mut uploads = Uploads { urls: form.all("_uploaded").map(str::to_owned).collect(), problem: None };
        for (position, file) in Vec::from_iter(form.files("images")).into_iter().enumerate() {
            match Box::pin(form.store_image(file, position)).await {
                Ok(url) if uploads.urls.contains(&url) => {}
                Ok(url) => uploads.urls.push(url),
                Err(problem) => uploads.problem = uploads.problem.or(Some(problem)),
            }
        }
        uploads
    }

    pub fn all_stored(self) -> Result<Vec<String>, Problem> {
        self.problem.map_or(Ok(self.urls), Err)
    }
}

pub async fn delete(page: Page, form: Form) -> Response {
    form.submit(delete_named(&form), list::show(page)).await
}

async fn delete_named(form: &Form) -> Result<String, Problem> {
    let hash = hashes_in(form.text("address").as_bytes()).first().copied();
    let hash = hash
        .ok_or_else(|| wrong("address", detail!("the shop has no image, video or font with this address")))?;
    match delete_image(&form.call, hash).await {
        Ok(_) => Ok(done("/console/products", "deleted")),
        Err(problem) if [Code::NotFound, Code::Conflict].contains(&problem.code()) => {
            Err(wrong("address", problem.detail().clone()))
        }
        Err(problem) => Err(problem),
    }
}

/// Stores the files that a script sends as soon as they are chosen, and responds with their tiles.
pub async fn add(page: Page, form: Form) -> Screen {
    let Uploads { urls, problem } = Uploads::of(&form).await;
    page.show(
        "products/uploaded.html",
        json!({"uploaded": urls, "refused": problem.as_ref().map(Problem::detail).map(keyed)}),
    )
}
