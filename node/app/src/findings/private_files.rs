//! Finds private files that cannot be downloaded, lost fonts of invoices, and products and pages whose images are lost.

use shop::catalog::incomplete_files;
use shop::invoice::Fonts;
use shopnode_api_types::cluster::FindingView;
use shopnode_gateway::{App, Problem};
use storage::BlobHash;

use super::rules::finding;
use crate::private_files::variants_of_each;

/// The next ones appear as these are repaired.
const MAX_FINDINGS: usize = 20;

pub async fn find(app: &App) -> Result<Vec<FindingView>, Problem> {
    let mut findings = lost_files(app).await?;
    findings.extend(lost_images(app));
    Ok(findings)
}

fn lost_images(app: &App) -> Vec<FindingView> {
    let missing = app.files.missing();
    let findings = missing.images.iter().filter_map(|(place, hashes)| {
        let hash = hashes.iter().find(|hash| !app.images.blobs().contains(**hash))?;
        let cause =
            format!("the {place} needs an image, a video or a font that no reachable node has: {hash}");
        let found = finding("image_missing", None, cause, "shopctl explain image_missing");
        Some(FindingView { subject: Some(place.clone()), ..found })
    });
    findings.take(MAX_FINDINGS).collect()
}

async fn lost_files(app: &App) -> Result<Vec<FindingView>, Problem> {
    let mut missing = app.files.missing().pieces.clone();
    missing.retain(|hash| !app.files.pieces.blobs().contains(*hash));
    if missing.is_empty() {
        return Ok(Vec::new());
    }
    let mut fonts = app.read_now(|view| Ok(Fonts::read(view)?))?.value.0;
    fonts.retain(|font| font.pieces.iter().any(|piece| missing.contains(&BlobHash(*piece))));
    let fonts = fonts.into_iter().map(|font| {
        let name = font.name;
        let hash = BlobHash(font.hash);
        let cause =
            format!("no reachable node has all of the font {name} (SHA-256 {hash}), which invoices need");
        FindingView {
            subject: Some(name),
            ..finding("file_missing", None, cause, "shopctl invoice font add PATH")
        }
    });
    let keys =
        app.read_local(move |view| Ok(incomplete_files(view, &|hash| missing.contains(&hash))?)).await?.value;
    let keys = &keys[..keys.len().min(MAX_FINDINGS)];
    let variants = variants_of_each(app, keys).await?;
    let findings = keys.iter().zip(variants).map(|(key, variants)| {
        let buyers = match &variants[..] {
            [] => "buyers".to_owned(),
            [only] => format!("buyers of {} ({})", only.title, only.sku),
            [first, ..] => format!("buyers of {} ({}) and of other variants", first.title, first.sku),
        };
        let cause = format!("no reachable node has all of the file {key}, so {buyers} cannot download it");
        let command = format!("shopctl file upload PATH --key {key} --replace");
        FindingView { subject: Some(key.to_string()), ..finding("file_missing", None, cause, command) }
    });
    Ok(findings.chain(fonts).collect())
}
