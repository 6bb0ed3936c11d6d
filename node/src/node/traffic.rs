//! Runs this node's traffic counters, and keeps them in a file.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Result;
use shopnode_app::traffic::update;
use shopnode_base::data_dir::write_private;
use shopnode_gateway::App;
use shopnode_telemetry::traffic::Traffic;
use tokio_util::sync::CancellationToken;

use super::Node;

const FILE: &str = "traffic.json";
/// Other nodes must know of an arrival before the visitor can add to the cart.
const UPDATE_EVERY: Duration = Duration::from_millis(250);
const SAVE_EVERY: Duration = Duration::from_secs(60);

/// Starts counting. Awaiting the result stops it, and saves the counters.
pub fn start(node: &Node, app: &App) -> impl Future<Output = ()> + use<> {
    let file = node.directory.root().join(FILE);
    let stop = CancellationToken::new();
    if !node.config.marketing.count_traffic {
        app.traffic.switch_off();
    }
    if let Err(error) = load(&app.traffic, &file) {
        let is_kept = std::fs::rename(&file, file.with_extension("json.damaged")).is_ok();
        tracing::warn!(%error, is_kept, "cannot read {FILE}: this node counts its traffic from zero");
    }
    node.replica.peers.set_traffic(app.traffic.clone());
    let task = tokio::spawn(run(app.clone(), file, stop.clone()));
    let stop = stop.drop_guard();
    async move {
        drop(stop);
        let _ = task.await;
    }
}

async fn run(app: App, file: PathBuf, stop: CancellationToken) {
    let mut saved_at = Instant::now();
    let mut seen = 0;
    let mut is_last = false;
    // A node that no longer counts still has to expire what it has stored.
    let pause = if app.traffic.is_on() { UPDATE_EVERY } else { SAVE_EVERY };
    while !is_last {
        is_last = tokio::time::timeout(pause, stop.cancelled()).await.is_ok();
        let saves = is_last || saved_at.elapsed() >= SAVE_EVERY;
        let applied = app.core.applied();
        if (saves || applied != seen || app.traffic.has_hits()) && update(&app).await.is_ok() {
            seen = applied;
        }
        if saves {
            saved_at = Instant::now();
            let traffic = app.traffic.clone();
            let file = file.clone();
            if let Ok(Err(error)) = tokio::task::spawn_blocking(move || save(&traffic, &file)).await {
                tracing::warn!(%error, "cannot save the traffic counters");
            }
        }
    }
}

fn load(traffic: &Traffic, file: &Path) -> Result<()> {
    match std::fs::read(file) {
        Err(error) if error.kind() == ErrorKind::NotFound => {}
        read => *traffic.counters() = serde_json::from_slice(&read?)?,
    }
    Ok(())
}

fn save(traffic: &Traffic, file: &Path) -> Result<()> {
    if !std::mem::take(&mut traffic.counters().is_unsaved) {
        return Ok(());
    }
    let bytes = serde_json::to_vec(&*traffic.counters())?;
    Ok(write_private(file, &bytes).inspect_err(|_| traffic.counters().is_unsaved = true)?)
}
