//! `shopctl product image`: uploads an image to the shop.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use shop::catalog::image_in;
use shopnode_api_types::catalog::{ImageView, MAX_IMAGE_BYTES, upload_format};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table};

/// Upload images, and print the URLs to use in products
///
/// Uploading the same file again returns the same image.
#[derive(Debug, clap::Args)]
pub struct Image {
    /// PNG, JPEG or WebP file of at most 25 MiB, or GIF or AVIF file of at most 5 MiB
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
}

impl Image {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        for file in &self.files {
            let answer = context.client.change(&op::UploadImage.at([]), read(file)?).await?;
            context.changed(&answer, |image: &ImageView| {
                let details = [("url", Cell::text(&image.url)), ("bytes", Cell::number(image.bytes))];
                (format!("uploaded {}", file.display()), vec![Table::details(details)])
            })?;
        }
        Ok(())
    }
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
    let shown = path.display();
    let wrong = |error: std::io::Error| Failure::Usage(format!("cannot read {shown}: {error}"));
    let mut bytes = Vec::new();
    let file = File::open(path).map_err(wrong)?;
    file.take(MAX_IMAGE_BYTES as u64 + 1).read_to_end(&mut bytes).map_err(wrong)?;
    let format = upload_format(&shown.to_string(), &bytes).map_err(|why| Failure::Usage(why.into()))?;
    Ok(Payload::Image(format.as_str(), bytes.into()))
}
