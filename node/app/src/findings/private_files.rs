//! Finds private files that cannot be downloaded.

use shop::catalog::incomplete_files;
use shopnode_api_types::cluster::FindingView;
use shopnode_gateway::{App, Problem};

use super::rules::finding;

/// The next ones appear as these are repaired.
const MAX_FINDINGS: usize = 20;

pub async fn find(app: &App) -> Result<Vec<FindingView>, Problem> {
    let mut missing = app.files.missing().clone();
    missing.retain(|hash| !app.files.pieces.blobs().contains(*hash));
    if missing.is_empty() {
        return Ok(Vec::new());
    }
    let keys =
        app.read_local(move |view| Ok(incomplete_files(view, &|hash| missing.contains(&hash))?)).await?.value;
    let findings = keys.into_iter().take(MAX_FINDINGS).map(|key| {
        let cause = format!("no reachable node has all of the file {key}, so buyers cannot download it");
        let command = format!("shopctl file upload PATH --key {key} --replace");
        FindingView { subject: Some(key.to_string()), ..finding("file_missing", None, cause, command) }
    });
    Ok(findings.collect())
}
