//! Makes the backup that the previous release can restore, before an automatic or a requested finalization.
//!
//! One task makes them all, so a backup outlasts the request that has asked for it.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow};
use shopnode_app::backups::create_backup;
use shopnode_backup::BackupService;
use shopnode_base::clock::random;
use shopnode_base::config::SecretFile;
use shopnode_base::data_dir::{size_bytes, write_private};
use shopnode_gateway::App;
use tokio::sync::{Mutex, OwnedSemaphorePermit, mpsc, oneshot};

use super::copies::{Copies, quoted};
use crate::node::Node;
use crate::subcommands::errors::in_full;

/// How long a backup serves a request that is repeated because it could not wait for it.
const FRESH_FOR: Duration = Duration::from_secs(600);
/// How often a slot for the backup is tried, a second apart. A node that has just started has none.
const SLOT_ATTEMPTS: u32 = 10;

type Request = oneshot::Sender<Result<(), String>>;

#[derive(Debug)]
pub struct WayBack {
    sender: mpsc::Sender<Request>,
    receiver: Mutex<mpsc::Receiver<Request>>,
}

impl Default for WayBack {
    fn default() -> WayBack {
        let (sender, receiver) = mpsc::channel(1);
        WayBack { sender, receiver: Mutex::new(receiver) }
    }
}

impl WayBack {
    /// Waits until this node has a fresh backup of its active version.
    ///
    /// # Errors
    /// Why the backup has failed.
    pub async fn keep(&self) -> Result<(), String> {
        const STOPPING: &str = "the node is stopping";
        let (request, response) = oneshot::channel();
        self.sender.send(request).await.map_err(|_| STOPPING.to_owned())?;
        response.await.map_err(|_| STOPPING.to_owned())?
    }
}

/// Answers [`WayBack::keep`] for as long as the node runs.
pub async fn serve(node: &Arc<Node>, app: &App) {
    let copies = Copies::within(node.directory.root());
    if let Ok(Err(error)) = tokio::task::spawn_blocking(move || copies.remove_partial()).await {
        tracing::warn!(error = format!("{error:#}"), "cannot delete an unfinished copy");
    }
    let mut requests = node.way_back.receiver.lock().await;
    let mut last: Option<(u32, Instant)> = None;
    while let Some(request) = requests.recv().await {
        let active_version = node.replica.host.active_version();
        let is_fresh =
            last.is_some_and(|(version, at)| version == active_version && at.elapsed() < FRESH_FOR);
        let mut result = Ok(());
        if !is_fresh && !request.is_closed() {
            result = make(node, app, active_version).await.map_err(|error| in_full(&error));
            last = result.is_ok().then(|| (active_version, Instant::now()));
        }
        if let Err(Err(error)) = request.send(result) {
            tracing::warn!(error, "cannot finalize the upgrade yet");
        }
    }
}

async fn make(node: &Arc<Node>, app: &App, active_version: u32) -> Result<()> {
    let slot = slot(app).await?;
    let node = node.clone();
    let app = app.clone();
    let backup = tokio::task::spawn_blocking(move || {
        let _slot = slot;
        back_up(&node, &app, active_version)
    });
    backup.await?
}

async fn slot(app: &App) -> Result<OwnedSemaphorePermit> {
    for _ in 0..SLOT_ATTEMPTS {
        if let Ok(slot) = app.jobs.begin_backup().await {
            return Ok(slot);
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    Err(anyhow!("this node is busy with other backups"))
}

/// Writes a backup to this node's destination, or to its own disk if it has none. It blocks.
fn back_up(node: &Node, app: &App, active_version: u32) -> Result<()> {
    let settings = &node.config.backup;
    if settings.directory.is_some() || settings.s3.url.is_some() {
        let goes_on = |_: u64, _: u64| !node.shutdown.has_begun();
        let created = create_backup(app, &app.backups, goes_on);
        return created.map(drop).map_err(|error| anyhow!("the backup failed: {error}"));
    }
    let copies = Copies::within(node.directory.root());
    let kept = keep_copy(node, app, &copies, active_version);
    copies.remove_partial()?;
    kept
}

fn keep_copy(node: &Node, app: &App, copies: &Copies, active_version: u32) -> Result<()> {
    copies.discard(active_version)?;
    let partial = copies.begin()?;
    let parts = [node.directory.state(), node.directory.blobs(), node.directory.files()];
    let copy_bytes = parts.iter().map(|part| size_bytes(part).unwrap_or(0)).sum();
    copies.check_room(copy_bytes, &node.config.storage)?;

    // The format needs a passphrase. The file modes protect the copy, as they protect the state.
    let passphrase = partial.join("passphrase");
    write_private(&passphrase, format!("{:032x}\n", u128::from_be_bytes(random()?)).as_bytes())?;
    let mut config = node.config.clone();
    config.backup.directory = Some(partial.display().to_string());
    config.backup.passphrase_file = Some(SecretFile::new(passphrase.display().to_string()));
    let cluster_id = app.backups.cluster_id.clone();
    let service = BackupService::new(&config, &partial, node.seal.clone(), cluster_id, node.identity.node)?;
    create_backup(app, &service, |_, _| !node.shutdown.has_begun())
        .map_err(|error| anyhow!("the copy to go back to failed: {error}"))?;

    let copy = quoted(&copies.of_version(active_version));
    let way_back = format!(
        "To go back, stop all nodes, and restore this backup with the previous release, into an empty directory.\n\
         The shop loses every change since this copy. Other machines then join the restored node.\n\n    \
         shopnode restore --from {copy}/*.shopbackup --passphrase-file {copy}/passphrase --data NEW_DIRECTORY\n"
    );
    copies.finish(active_version, &way_back, node.clock.now())
}
