//! Compares this node's pieces with the state: it removes those that nothing names, and notes those that no node has.
//!
//! Removal needs no grace period. A piece is named in the log before any node stores it. So a state that is newer than the
//! stored piece names it, unless its upload or its file has ended.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use shop::catalog::{CancelUpload, FileUploads, file_pieces};
use shop::{Actor, tables};
use shopnode_base::terms::{Consistency, READ_TIMEOUT, SUBMIT_TIMEOUT};
use shopnode_base::unavailable::Unavailable;
use shopnode_gateway::{App, Problem};
use storage::{BlobHash, Read, Span, View};

/// How often the node looks for a change of the files.
const EVERY: Duration = Duration::from_secs(1);
/// The most looks between two passes.
const LOOKS_PER_PASS: u64 = 10;

/// Runs until it is dropped.
pub async fn follow(app: App) {
    let store = app.files.pieces.blobs();
    let mut seen = None;
    let mut verified = None;
    for look in 1..=u64::MAX {
        tokio::time::sleep(EVERY).await;
        let is_due = look.is_multiple_of(LOOKS_PER_PASS);
        if is_due && app.files.settings.scrub_every_hours > 0 {
            verified = store.list(verified, 1).pop();
            if let Some(hash) = verified {
                // Reading replaces a damaged piece. If that fails, the pass finds the piece missing.
                let _ = app.files.pieces.find(hash).await;
            }
        }
        let state = Some(tables::digests(&app.core.store().digest(), |table| table.add_pieces.is_some()));
        if is_due || state != seen {
            seen = state;
            if let Err(problem) = pass(&app).await {
                tracing::debug!(detail = %problem.detail(), "private files were not brought up to date");
            }
        }
    }
}

/// Takes each step once, even if an earlier one fails.
pub async fn pass(app: &App) -> Result<(), Problem> {
    expire_uploads(app).await.and(remove_unused(app).await).and(find_lost(app).await)
}

async fn expire_uploads(app: &App) -> Result<(), Problem> {
    let uploads =
        app.read_local(|view| Ok(view.scan::<FileUploads>(Span::all()).collect::<Result<Vec<_>, _>>()?));
    for (id, upload) in uploads.await?.value {
        if upload.expires_at <= app.clock.now() && !app.health.doubts_time() {
            let command = CancelUpload { id, if_expired: true };
            let deadline = Instant::now() + SUBMIT_TIMEOUT;
            app.submit_as(Actor::Worker, app.fresh_request()?, command, deadline).await?;
        }
    }
    Ok(())
}

async fn remove_unused(app: &App) -> Result<(), Problem> {
    let store = Arc::clone(app.files.pieces.blobs());
    if store.mark_unused(&app.read_local(named_pieces).await?.value) == 0 {
        return Ok(());
    }
    app.core.barrier(Consistency::Linearizable, None, Instant::now() + READ_TIMEOUT).await?;
    let named = app.read_local(named_pieces).await?.value;
    match tokio::task::spawn_blocking(move || store.sweep(&named)).await.map_err(|_| Unavailable::NotReady)? {
        Ok(0) => {}
        Ok(pieces) => tracing::info!(pieces, "removed unused pieces of private files"),
        Err(fault) => {
            tracing::warn!(code = fault.code(), %fault, "a piece of a private file was not removed")
        }
    }
    Ok(())
}

fn named_pieces(view: &View<'_>) -> Result<BTreeSet<BlobHash>, Problem> {
    Ok(shopnode_cluster::peers::named_pieces(view)?)
}

async fn find_lost(app: &App) -> Result<(), Problem> {
    let pieces = app.read_local(|view| Ok(file_pieces(view)?)).await?.value;
    let lost = app.files.pieces.lost(pieces).await?;
    app.files.missing().pieces = lost;
    Ok(())
}
