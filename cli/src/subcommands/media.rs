//! `shopctl storefront upload`: uploads a video or a font.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use shopnode_api_types::media::{MAX_VIDEO_BYTES, MediaName, MediaView, media_format};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::table::{Cell, Table};

pub async fn upload(context: &Context, path: &Path) -> Result<(), Failure> {
    let answer = context.client.change(&op::UploadMedia.at([]), read(path)?).await?;
    context.changed(&answer, |file: &MediaView| {
        let details = [("url", Cell::text(&file.url)), ("bytes", Cell::number(file.bytes))];
        (format!("uploaded {}", path.display()), vec![Table::details(details)])
    })
}

/// Uploads the file `named` in `directory`, and returns its URL. A URL or an empty text is returned as it is.
pub async fn media_url(context: &Context, directory: &Path, named: &str) -> Result<String, Failure> {
    if named.is_empty() || named.contains("://") || MediaName::in_url(named).is_some() {
        return Ok(named.to_owned());
    }
    let answer = context.client.change(&op::UploadMedia.at([]), read(&directory.join(named))?).await?;
    Ok(crate::output::read::<MediaView>(&answer.body)?.url)
}

fn read(path: &Path) -> Result<Payload, Failure> {
    let shown = path.display().to_string();
    let mut bytes = Vec::new();
    let read =
        File::open(path).and_then(|file| file.take(MAX_VIDEO_BYTES as u64 + 1).read_to_end(&mut bytes));
    read.map_err(|error| Failure::Usage(format!("cannot read {shown}: {error}")))?;
    let format = media_format(&shown, &bytes, None).map_err(|why| Failure::Usage(why.into()))?;
    Ok(Payload::Image(format.as_str(), bytes.into()))
}
