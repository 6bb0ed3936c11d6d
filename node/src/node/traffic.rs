//! Runs this node's traffic counters, keeps them in a file, and commits them.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Result;
use shop::version::TRAFFIC_SINCE;
use shopnode_app::traffic::{commit, update};
use shopnode_base::data_dir::write_private;
use shopnode_gateway::App;
use shopnode_telemetry::traffic::{Counters, Traffic};
use tokio_util::sync::CancellationToken;

use super::Node;

const FILE: &str = "traffic.json";
/// Other nodes must know of an arrival before the visitor can add to the cart.
const UPDATE_EVERY: Duration = Duration::from_millis(250);
const SAVE_EVERY: Duration = Duration::from_secs(60);
const COMMIT_EVERY: Duration = Duration::from_secs(5 * 60);
const CHECK_VERSION_EVERY: Duration = Duration::from_secs(1);
/// The cluster may be stopping too. The next start commits what is left.
const LAST_COMMIT_LIMIT: Duration = Duration::from_secs(2);

/// Starts counting. Awaiting the result stops it, and saves and commits the counters.
pub fn start(node: &Node, app: &App) -> impl Future<Output = ()> + use<> {
    let file = node.directory.root().join(FILE);
    let stop = CancellationToken::new();
    if !node.config.marketing.count_traffic {
        app.traffic.switch_off();
    }
    *app.traffic.counters() = load(&file, app.node).unwrap_or_else(|error| {
        let is_kept = std::fs::rename(&file, file.with_extension("json.damaged")).is_ok();
        tracing::warn!(%error, is_kept, "cannot read {FILE}: this node counts its traffic from zero");
        Counters::fresh()
    });
    node.replica.peers.set_traffic(app.traffic.clone());
    let task = tokio::spawn(run(app.clone(), file, stop.clone()));
    let stop = stop.drop_guard();
    async move {
        drop(stop);
        let _ = task.await;
    }
}

async fn run(app: App, file: PathBuf, stop: CancellationToken) {
    tokio::join!(count(&app, &file, &stop), stop.run_until_cancelled(commit_regularly(&app)));
    let _ = tokio::time::timeout(LAST_COMMIT_LIMIT, commit(&app)).await;
}

async fn commit_regularly(app: &App) {
    while app.health.active_version() < TRAFFIC_SINCE {
        tokio::time::sleep(CHECK_VERSION_EVERY).await;
    }
    loop {
        if let Err(problem) = commit(app).await {
            tracing::debug!(detail = %problem.detail(), "the traffic counters were not committed");
        }
        tokio::time::sleep(COMMIT_EVERY).await;
    }
}

async fn count(app: &App, file: &Path, stop: &CancellationToken) {
    let mut saved_at = Instant::now();
    let mut seen = 0;
    let mut is_last = false;
    // A node that no longer counts still has to expire what it has stored.
    let pause = if app.traffic.is_on() { UPDATE_EVERY } else { SAVE_EVERY };
    while !is_last {
        is_last = tokio::time::timeout(pause, stop.cancelled()).await.is_ok();
        let saves = is_last || saved_at.elapsed() >= SAVE_EVERY;
        let applied = app.core.applied();
        if (saves || applied != seen || app.traffic.has_hits()) && update(app).await.is_ok() {
            seen = applied;
        }
        if saves {
            saved_at = Instant::now();
            let traffic = app.traffic.clone();
            let file = file.to_owned();
            if let Ok(Err(error)) = tokio::task::spawn_blocking(move || save(&traffic, &file)).await {
                tracing::warn!(%error, "cannot save the traffic counters");
            }
        }
    }
}

fn load(file: &Path, node: u64) -> Result<Counters> {
    let mut counters: Counters = match std::fs::read(file) {
        Err(error) if error.kind() == ErrorKind::NotFound => Counters::fresh(),
        read => serde_json::from_slice(&read?)?,
    };
    if counters.id == 0 {
        // A random id would count these days twice if the node stopped before it had saved the id.
        counters.id = node;
        counters.is_unsaved = true;
    }
    Ok(counters)
}

fn save(traffic: &Traffic, file: &Path) -> Result<()> {
    if !std::mem::take(&mut traffic.counters().is_unsaved) {
        return Ok(());
    }
    let bytes = serde_json::to_vec(&*traffic.counters())?;
    Ok(write_private(file, &bytes).inspect_err(|_| traffic.counters().is_unsaved = true)?)
}

#[cfg(test)]
mod tests {
    use super::{FILE, Traffic, load, save};

    #[test]
    fn counts_keep_their_id_and_new_counters_get_another() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join(FILE);
        assert_ne!(load(&file, 2).unwrap().id, load(&file, 2).unwrap().id);

        std::fs::write(&file, r#"{"days": {"2026-11-22": {"ad": [3, 0, 0, 0]}}}"#).unwrap();
        let traffic = Traffic::default();
        *traffic.counters() = load(&file, 2).unwrap();
        save(&traffic, &file).unwrap();
        let rejoined = load(&file, 5).unwrap();
        assert_eq!((rejoined.id, rejoined.days().count()), (2, 1));
    }
}
