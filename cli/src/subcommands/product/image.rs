//! `shopctl product image` and `delete-image`: upload an image to the shop, and delete it.

use std::path::{Path, PathBuf};

use shop::catalog::{hashes_in, image_in};
use shopnode_api_types::catalog::{ImageView, MAX_IMAGE_BYTES, upload_format};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::subcommands::input;
use crate::subcommands::media::UPLOADED;
use crate::verb::{Request, Verb};

pub const IMAGE: Verb = verb! {
    /// Upload images, and print the URLs to use in products
    ///
    /// Uploading the same file again returns the same image.
    "image"(
        /// PNG, JPEG or WebP file of at most 25 MiB, or GIF or AVIF file of at most 5 MiB
        files "FILE": Vec<PathBuf> [Required],
    ) => change(op::UploadImage).shows(&[UPLOADED]) via upload(files)
};

pub const DELETE_IMAGE: Verb = verb! {
    /// Delete an image, a video or a font that no product or page shows, with all its copies
    "delete-image"(
        /// URL or hash of the file
        image: String => path,
    ) => change(op::DeleteImage) via delete()
};

async fn delete(mut request: Request<'_>) -> Result<(), Failure> {
    let Some(hash) = hashes_in(request.id().as_bytes()).first().copied() else {
        return Err(Failure::Usage(
            "expected the URL of an uploaded image, video or font, or its hash".to_owned(),
        ));
    };
    request.ids = vec![hash.to_string()];
    request.context.ended(&request.send().await?, &format!("deleted the file {hash}"))
}

async fn upload(mut request: Request<'_>, files: Vec<PathBuf>) -> Result<(), Failure> {
    for file in &files {
        request.payload = Some(read(file)?);
        request.report_with(&request.send().await?, &|_| Ok(format!("uploaded {}", file.display())))?;
    }
    Ok(())
}

/// Uploads the file `named` in `directory`, and returns its URL. A URL or an empty text is returned as it is.
pub async fn image_url(context: &Context, directory: &Path, named: &str) -> Result<String, Failure> {
    if named.is_empty() || named.contains("://") || image_in(named).is_some() {
        return Ok(named.to_owned());
    }
    let answer = context.client.change(&op::UploadImage.at([]), read(&directory.join(named))?).await?;
    Ok(output::read::<ImageView>(&answer.body)?.url)
}

fn read(path: &Path) -> Result<Payload, Failure> {
    let bytes = input::start_of_file(path, MAX_IMAGE_BYTES as u64)
        .map_err(|error| input::unreadable(path, &error))?;
    let format =
        upload_format(&path.display().to_string(), &bytes).map_err(|why| Failure::Usage(why.into()))?;
    Ok(Payload::Image(format.as_str(), bytes.into()))
}
