//! Stores the images that come with a form.

use serde_json::json;
use shop::Code;
use shop::catalog::ImageType;
use shopnode_app::catalog::images::{store_image, upload_permit};
use shopnode_gateway::Problem;

use super::wrong;
use crate::kit::{Form, Page, Screen};

/// The images that a form has uploaded and not saved yet. A refused form shows them, because a browser forgets its files.
pub(super) struct Uploads {
    pub urls: Vec<String>,
    /// The first file that was refused.
    pub problem: Option<Problem>,
}

impl Uploads {
    pub async fn of(form: &Form) -> Uploads {
        let mut uploads = Uploads { urls: form.all("_uploaded").map(str::to_owned).collect(), problem: None };
        let files = Vec::from_iter(form.files("images").map(|file| (file.name.clone(), file.bytes.clone())));
        for (at, (name, bytes)) in files.into_iter().enumerate() {
            let stored = async {
                let format = ImageType::of(&bytes)
                    .filter(|_| bytes.len() <= storage::MAX_BLOB_BYTES)
                    .ok_or_else(|| {
                        wrong(
                            "_images",
                            format!("{name:?} is not a PNG, JPEG, WebP, GIF or AVIF image of at most 5 MB"),
                        )
                    })?;
                let call = form.step(format!("image {at}"))?;
                let _permit = upload_permit(&call).await?;
                store_image(&call, bytes, format).await.map_err(|problem| match problem.code() {
                    Code::InvalidValue => wrong("_images", format!("{name:?}: {}", problem.detail())),
                    _ => problem,
                })
            };
            match Box::pin(stored).await {
                Ok(image) if uploads.urls.contains(&image.url) => {}
                Ok(image) => uploads.urls.push(image.url),
                Err(problem) => uploads.problem = uploads.problem.or(Some(problem)),
            }
        }
        uploads
    }

    pub fn all_stored(self) -> Result<Vec<String>, Problem> {
        self.problem.map_or(Ok(self.urls), Err)
    }
}

/// Stores the files that a script sends as soon as they are chosen, and responds with their tiles.
pub async fn add(page: Page, form: Form) -> Screen {
    let Uploads { urls, problem } = Uploads::of(&form).await;
    page.show(
        "products/uploaded.html",
        json!({"uploaded": urls, "refused": problem.as_ref().map(Problem::detail)}),
    )
}
