//! Runs this node's share of the alerting, and keeps its ledger in a file.

use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use anyhow::Result;
use shopnode_app::alerts::Watch;
use shopnode_base::data_dir::write_private;
use shopnode_cluster::alerts::Ledger;
use shopnode_gateway::App;
use tokio::sync::watch;
use tokio::time::{Instant, MissedTickBehavior, interval_at, timeout};
use tokio_util::task::AbortOnDropHandle;

use super::Node;

const FILE: &str = "alerts.json";
/// How long a node that stops waits for alerts that are in flight.
const STOP_LIMIT: Duration = Duration::from_secs(3);
/// The time to connect to the peers, whose ledgers may be newer.
const FIRST_PASS_AFTER: Duration = Duration::from_secs(3);

/// Alerts until the shutdown begins. The result waits for the end.
pub fn start(node: &Arc<Node>, app: &App) -> impl Future<Output = ()> + use<> {
    let file: Arc<Path> = node.directory.root().join(FILE).into();
    let watch = Watch::new(app.clone(), node.replica.clone());
    match load(&file) {
        Ok(Some(ledger)) => app.alerts.ledger().merge(ledger),
        Ok(None) => {}
        Err(error) => tracing::warn!(%error, "cannot read {FILE}: alerts may be repeated"),
    }
    node.replica.peers.set_alerts(app.alerts.clone());
    // Alerts must not wait for a disk that hangs.
    let (to_save, ledgers) = watch::channel(None);
    let both =
        futures::future::join(run(node.clone(), app.clone(), watch, to_save), keep_saving(file, ledgers));
    let task = AbortOnDropHandle::new(tokio::spawn(both));
    async move {
        let _ = timeout(STOP_LIMIT, task).await;
    }
}

async fn run(node: Arc<Node>, app: App, mut watch: Watch, to_save: watch::Sender<Option<Ledger>>) {
    let save = |watch: &Watch| to_save.send_replace(watch.is_wanted().then(|| app.alerts.ledger().clone()));
    let mut passes = interval_at(Instant::now() + FIRST_PASS_AFTER, watch.interval());
    passes.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let work = async {
        // A removed node would report that it has lost the quorum.
        while !node.is_removed.load(Ordering::Relaxed) {
            tokio::select! {
                _ = passes.tick() => watch.pass().await,
                true = watch.next_delivery() => {}
            }
            save(&watch);
        }
    };
    tokio::select! {
        () = work => {}
        () = node.shutdown.begun() => {}
    }
    while watch.next_delivery().await {
        save(&watch);
    }
}

fn load(file: &Path) -> Result<Option<Ledger>> {
    match std::fs::read(file) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        bytes => Ok(Some(serde_json::from_slice(&bytes?)?)),
    }
}

async fn keep_saving(file: Arc<Path>, mut ledgers: watch::Receiver<Option<Ledger>>) {
    let mut has_failed = false;
    while ledgers.changed().await.is_ok() {
        let ledger = ledgers.borrow_and_update().clone();
        let file = file.clone();
        let Ok(saved) = tokio::task::spawn_blocking(move || save(&file, ledger)).await else { return };
        if let (Err(error), false) = (&saved, has_failed) {
            tracing::warn!(%error, "cannot save {FILE}: alerts may be repeated after a restart");
        }
        has_failed = saved.is_err();
    }
}

/// A shop without alerts keeps no file. An old one would later look like an outage.
fn save(file: &Path, ledger: Option<Ledger>) -> Result<()> {
    match ledger {
        Some(ledger) => write_private(file, &serde_json::to_vec(&ledger)?)?,
        None if file.exists() => std::fs::remove_file(file)?,
        None => {}
    }
    Ok(())
}
