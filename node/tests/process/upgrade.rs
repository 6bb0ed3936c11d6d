//! Old data is copied and raised before it is served, and an upgrade is finalized by itself.

use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::mpsc::channel;
use std::time::Duration;

use bytes::Bytes;
use net::{BoxFuture, Channel, GroupId, Kind, NodeId, Service, Transport};
use serde_json::Value;
use shop::VERSIONS;
use shop::version::SERVED_FROM;
use shopnode_base::clock::SystemClock;
use shopnode_base::disk_space::FileSystem;

use crate::old_cluster::{HOUR_MS, OldCluster, OldNode, block_on};
use crate::shopnode::{Running, command, output, request, until};

const OLD: u32 = 9;
const UPGRADE: &str = "/admin/v1/cluster/upgrade";
const FINDINGS: &str = "/admin/v1/cluster/findings";

fn run(node: &OldNode) -> Command {
    command(&["run", "--data", node.data.to_str().unwrap()])
}

fn finalizing_soon(node: &OldNode) -> Command {
    let mut run = run(node);
    run.env("SHOPNODE_UPGRADE__FINALIZE_AFTER_S", "1");
    run
}

fn ready(run: Command) -> Running {
    let node = Running::spawn(run);
    node.until_ready();
    node
}

fn stop(node: Running) {
    let ended = node.end(libc::SIGTERM);
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
}

/// Waits until the first node's response is as wanted.
fn until_shown(cluster: &OldCluster, path: &str, is_wanted: impl Fn(&Value) -> bool) -> Value {
    until(path, || {
        let (status, body) = request(cluster.nodes[0].http, "GET", path, &cluster.admin, "");
        serde_json::from_str(&body).ok().filter(|shown| status == 200 && is_wanted(shown))
    })
}

fn until_found(cluster: &OldCluster, code: &str) -> String {
    until_shown(cluster, FINDINGS, |found| found.to_string().contains(code)).to_string()
}

fn active_version(cluster: &OldCluster) -> Value {
    until_shown(cluster, UPGRADE, |_| true)["active_version"].clone()
}

fn hold(cluster: &OldCluster, is_held: bool) {
    let body = format!(r#"{{"is_held": {is_held}}}"#);
    let (status, shown) =
        request(cluster.nodes[0].http, "PUT", &format!("{UPGRADE}/hold"), &cluster.admin, &body);
    assert_eq!(status, 200, "{shown}");
    assert_eq!(serde_json::from_str::<Value>(&shown).unwrap()["is_held"], is_held);
}

fn copy(node: &OldNode, version: u32) -> PathBuf {
    node.data.join(format!("before-upgrade/version-{version}"))
}

fn copies(node: &OldNode) -> Vec<PathBuf> {
    let entries = node.data.join("before-upgrade").read_dir().into_iter().flatten();
    entries.map(|entry| entry.unwrap().path()).collect()
}

fn stored_version(data: &Path) -> u32 {
    raft::active_version(&storage::Store::open_dir(&data.join("state"), 0).unwrap().view()).unwrap()
}

fn log(data: &Path) -> Vec<u8> {
    let mut files =
        Vec::from_iter(data.join("wal/log").read_dir().unwrap().map(|entry| entry.unwrap().path()));
    files.sort();
    Vec::from_iter(files.iter().map(|file| fs::read(file).unwrap())).concat()
}

/// Checks that the release that wrote a directory would find it as it was.
fn assert_unchanged(data: &Path, log_before: &[u8]) {
    assert_eq!(fs::read_to_string(data.join("FORMAT")).unwrap(), "1\n");
    assert_eq!(stored_version(data), OLD);
    assert!(log(data) == log_before, "the log has changed");
}

fn assert_private(path: &Path) {
    assert_eq!(path.metadata().unwrap().permissions().mode() & 0o077, 0, "{}", path.display());
    for entry in path.read_dir().into_iter().flatten() {
        assert_private(&entry.unwrap().path());
    }
}

/// Makes the state larger than the disk's free space, with a file that takes none.
fn inflate(node: &OldNode) -> PathBuf {
    let path = node.data.join("state/sparse");
    fs::File::create(&path).unwrap().set_len(FileSystem::of(&node.data).unwrap().total_bytes).unwrap();
    path
}

/// Kills the node when it logs the message. An earlier kill may have come late, so that this start skips the step.
fn kill_at(node: &OldNode, message: &'static str) {
    let mut child = run(node).stderr(Stdio::piped()).spawn().unwrap();
    let log = BufReader::new(child.stderr.take().unwrap());
    let (sender, found) = channel();
    let is_last = move |line: &str| line.contains(message) || line.contains(r#""serving""#);
    std::thread::spawn(move || sender.send(log.lines().any(|line| is_last(&line.unwrap()))));
    let found = found.recv_timeout(Duration::from_secs(30));
    child.kill().unwrap();
    child.wait().unwrap();
    assert_eq!(found, Ok(true), "{message}");
}

#[test]
fn a_node_that_is_killed_at_each_step_finishes_with_a_copy_of_its_old_data() {
    let cluster = OldCluster::new(1, OLD);
    let node = &cluster.nodes[0];
    let before = log(&node.data);
    kill_at(node, "upgrading old data");
    kill_at(node, "kept a copy");
    kill_at(node, "replaying its log");
    kill_at(node, "upgraded the old data");
    let running = ready(run(node));
    assert_eq!(active_version(&cluster), SERVED_FROM);
    stop(running);
    assert_eq!(copies(node), [copy(node, OLD)]);
    assert_private(&node.data.join("before-upgrade"));
    assert_eq!(fs::read_to_string(node.data.join("FORMAT")).unwrap(), "1\n");

    // Go back as the copy says.
    let readme = fs::read_to_string(copy(node, OLD).join("README")).unwrap();
    let commands = Vec::from_iter(readme.lines().filter(|line| line.starts_with("    "))).join("\n");
    let go_back = || Command::new("sh").args(["-c", &commands]).output().unwrap().status.success();
    let running = ready(run(node));
    assert!(!go_back(), "the node runs");
    stop(running);
    let aside = node.data.join("aside");
    fs::rename(copy(node, OLD), &aside).unwrap();
    assert!(!go_back() && !node.data.join("upgraded").exists(), "the copy is gone");
    fs::rename(&aside, copy(node, OLD)).unwrap();
    assert!(go_back());
    assert_unchanged(&node.data, &before);
    fs::create_dir(node.data.join("telemetry")).unwrap();
    assert!(!go_back() && node.data.join("telemetry").exists(), "a second run must change nothing");

    node.interrupt_raise_at(OLD + 1);
    let running = ready(run(node));
    assert_eq!(active_version(&cluster), SERVED_FROM);
    stop(running);
    assert_eq!(copies(node), [copy(node, OLD)]);
    assert_unchanged(&copy(node, OLD).join("data"), &before);
}

#[test]
fn a_node_that_was_off_for_years_is_raised_without_trusting_its_clock() {
    let cluster = OldCluster::stopped_for(3 * 365 * 24 * HOUR_MS, 1, OLD);
    let node = &cluster.nodes[0];
    let running = ready(run(node));
    assert_eq!(active_version(&cluster), SERVED_FROM);
    // A synchronized clock needs no confirmation.
    if !SystemClock::start().is_synchronized() {
        let (_, refused) = request(node.http, "POST", &format!("{UPGRADE}/finalize"), &cluster.admin, "");
        assert!(refused.contains("clock_ahead"), "{refused}");
    }
    let (status, shown) =
        request(node.http, "POST", "/admin/v1/cluster/nodes/1/confirm-clock", &cluster.admin, "");
    assert_eq!(status, 200, "{shown}");
    hold(&cluster, true);
    stop(running);
}

#[test]
fn old_data_stays_as_it_is_if_its_copy_does_not_fit() {
    let cluster = OldCluster::new(1, OLD);
    let node = &cluster.nodes[0];
    let before = log(&node.data);
    inflate(node);
    let ended = output(run(node));
    assert_eq!(ended.code, Some(1), "{}", ended.stderr);
    for part in ["MiB free", "free up space", "[upgrade_copy_no_room]"] {
        assert!(ended.stderr.contains(part), "{part:?} is not in: {}", ended.stderr);
    }
    let invited = output(command(&["invite", "--data", node.data.to_str().unwrap(), "ada@example.com"]));
    assert!(invited.stderr.contains("is not upgraded yet"), "{}", invited.stderr);
    assert_unchanged(&node.data, &before);
}

/// Reports its status in the format of the first release.
struct OlderRelease;

impl Service for OlderRelease {
    fn call(&self, _: NodeId, _: Kind, _: Bytes) -> BoxFuture<'_, Result<Bytes, String>> {
        Box::pin(async { Ok(Bytes::from_static(&[2])) })
    }

    fn channel(&self, _: NodeId, _: Kind, _: Channel) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }
}

#[test]
fn a_cluster_with_old_data_refuses_to_roll_and_is_raised_once_all_voters_run() {
    let cluster = OldCluster::new(3, OLD);
    let [first, second, third] = cluster.nodes.as_slice() else { panic!("there are three nodes") };
    let before = Vec::from_iter(cluster.nodes.iter().map(|node| log(&node.data)));
    let refused = block_on(async {
        let older = third.endpoint();
        older.serve(GroupId::NODE, Arc::new(OlderRelease));
        older.start().await.unwrap();
        let ended = output(run(first));
        older.stop().await;
        ended
    });
    assert_eq!(refused.code, Some(1), "{}", refused.stderr);
    for part in ["upgrade finalize", "stop all nodes", "[rolling_upgrade_unsupported]"] {
        assert!(refused.stderr.contains(part), "{part:?} is not in: {}", refused.stderr);
    }
    assert_unchanged(&first.data, &before[0]);
    assert!(copies(first).is_empty());

    // A majority is not enough.
    let start = |node: &OldNode| Running::spawn_until(finalizing_soon(node), "upgrading old data");
    let mut running = vec![start(first), start(second)];
    let get = |node: &OldNode, path| request(node.http, "GET", path, &cluster.admin, "");
    until("the reason to wait", || get(first, "/readyz").1.contains("other nodes (3)").then_some(()));
    assert_eq!(get(first, "/livez").0, 200);
    assert_eq!(get(first, "/store/v1/products").0, 503);
    assert!(log(&first.data) == before[0], "the log has changed");

    running.push(start(third));
    until_shown(&cluster, UPGRADE, |upgrade| upgrade["active_version"] == VERSIONS.most);
    running.into_iter().for_each(stop);
    for (node, before) in cluster.nodes.iter().zip(&before) {
        assert_unchanged(&copy(node, OLD).join("data"), before);
    }
    assert!(cluster.nodes.iter().any(|node| copy(node, SERVED_FROM).exists()));
}

#[test]
fn an_upgrade_is_finalized_once_it_is_not_held_and_its_copy_fits() {
    let cluster = OldCluster::new(1, SERVED_FROM);
    let node = &cluster.nodes[0];
    let running = ready(run(node));
    let planned = until_shown(&cluster, UPGRADE, |upgrade| upgrade["finalizes_at"].is_string());
    assert!(
        planned["advice"].as_str().unwrap().contains(planned["finalizes_at"].as_str().unwrap()),
        "{planned}"
    );
    assert!(!until_shown(&cluster, FINDINGS, |_| true).to_string().contains("active_version_behind"));
    hold(&cluster, true);
    stop(running);

    let running = ready(finalizing_soon(node));
    until_found(&cluster, "active_version_behind");
    // Twice the delay. On a slow machine the test proves less, and still passes.
    std::thread::sleep(Duration::from_secs(2));
    assert_eq!(active_version(&cluster), SERVED_FROM);
    assert!(copies(node).is_empty());

    let sparse = inflate(node);
    hold(&cluster, false);
    assert!(until_found(&cluster, "finalization_failed").contains("MiB free"));
    assert_eq!(active_version(&cluster), SERVED_FROM);

    fs::remove_file(sparse).unwrap();
    until_shown(&cluster, UPGRADE, |upgrade| upgrade["active_version"] == VERSIONS.most);
    assert_eq!(copies(node), [copy(node, SERVED_FROM)]);
    assert_private(&node.data.join("before-upgrade"));
    let late = request(node.http, "PUT", &format!("{UPGRADE}/hold"), &cluster.admin, r#"{"is_held": true}"#);
    assert_eq!(late.0, 409, "{late:?}");
    stop(running);
}

#[test]
fn a_requested_finalization_keeps_a_copy_too() {
    let cluster = OldCluster::new(1, SERVED_FROM);
    let node = &cluster.nodes[0];
    let running = ready(run(node));
    let finalize = || request(node.http, "POST", &format!("{UPGRADE}/finalize"), &cluster.admin, "{}");
    let sparse = inflate(node);
    let (status, body) = finalize();
    assert!(status == 409 && body.contains("--without-backup"), "{body}");
    assert_eq!(active_version(&cluster), SERVED_FROM);

    fs::remove_file(sparse).unwrap();
    until("the finalization", || (finalize().0 == 200).then_some(()));
    assert_eq!(active_version(&cluster), VERSIONS.most);
    assert_eq!(copies(node), [copy(node, SERVED_FROM)]);
    stop(running);
}

#[test]
fn an_upgrade_is_finalized_only_after_its_backup_has_succeeded() {
    let cluster = OldCluster::new(1, SERVED_FROM);
    let node = &cluster.nodes[0];
    let home = tempfile::tempdir().unwrap();
    let passphrase = home.path().join("passphrase");
    let destination = home.path().join("backups");
    shopnode_base::data_dir::write_private(&passphrase, b"a passphrase for tests").unwrap();
    fs::write(&destination, "not a directory").unwrap();
    let mut run = finalizing_soon(node);
    run.env("SHOPNODE_BACKUP__DIRECTORY", &destination).env("SHOPNODE_BACKUP__PASSPHRASE_FILE", &passphrase);
    let running = ready(run);
    assert!(until_found(&cluster, "finalization_failed").contains("the backup failed"));
    assert_eq!(active_version(&cluster), SERVED_FROM);

    fs::remove_file(&destination).unwrap();
    until_shown(&cluster, UPGRADE, |upgrade| upgrade["active_version"] == VERSIONS.most);
    until_shown(&cluster, "/admin/v1/backups", |backups| backups["data"][0]["manifest"].is_object());
    assert!(copies(node).is_empty());
    stop(running);
}
