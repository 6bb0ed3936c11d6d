//! Private files on real nodes: a large download that moves to another node, replication, removal, and backups.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use reqwest::{Method, Url};
use serde_json::json;
use shopnode_tests::backups::{Destination, Restored, archived, files_in, findings, mark};
use shopnode_tests::shopctl::shopctl;
use shopnode_tests::{Dev, api, orders, turn, wait};

use crate::archive::text;

const FILE_BYTES: u64 = 200_000_000;
const PIECES: usize = 48;
const MAX_GROWTH_BYTES: u64 = 50_000_000;
const WITHIN: Duration = Duration::from_secs(120);

fn ctl(dev: &Dev, arguments: &[&str]) -> Result<String> {
    shopctl(&[("SHOPNODE_DEV_JSON", &dev.home())], arguments, "")?.done()
}

fn peak_memory(pid: u32) -> Result<u64> {
    let status = fs::read_to_string(format!("/proc/{pid}/status"))?;
    let peak = status.lines().find_map(|line| line.strip_circumfix("VmHWM:", "kB"));
    Ok(peak.context("no VmHWM")?.trim().parse::<u64>()? * 1024)
}

/// Checks how far the memory of these processes rises during `work`.
fn in_little_memory(what: &str, pids: &[u32], work: impl FnOnce() -> Result<()>) -> Result<()> {
    let mut before = Vec::new();
    for pid in pids {
        // Resets the peak to the current size: see proc(5).
        fs::write(format!("/proc/{pid}/clear_refs"), "5")?;
        before.push(peak_memory(*pid)?);
    }
    work()?;
    for (pid, before) in pids.iter().zip(before) {
        let growth = peak_memory(*pid)?.saturating_sub(before);
        println!("{what}: process {pid} grew by {} MB", growth / 1_000_000);
        ensure!(growth < MAX_GROWTH_BYTES, "{what}: a node grew by {growth} bytes");
    }
    Ok(())
}

async fn all_nodes_hold(dev: &Dev, pieces: usize) -> Result<()> {
    let holds = |data: &Path| data.join("files").read_dir().is_ok_and(|files| files.count() == pieces);
    let held = wait::until("all nodes to hold the same pieces", WITHIN, || async {
        dev.file.nodes.iter().all(|node| holds(&node.data)).then_some(())
    });
    held.await.with_context(|| dev.output())
}

/// Sells the file `film`, and returns the path of its buyer's link.
async fn buy(dev: &Dev) -> Result<String> {
    let admin = dev.admin();
    orders::sell(&admin, "FILM", 1).await?;
    ctl(dev, &["product", "variant", "FILM", "--downloads", "film"])?;
    let order = orders::order("FILM", 1, "sandbox", "card_ok");
    let order = dev.guest().post("/store/v1/orders", &order).await?.expect(201)?;
    let id = text(&order["id"])?;
    let token = text(&order["order_token"])?;
    orders::settled(&admin, &id, "open", "paid").await?;
    let request = dev.guest().request(Method::GET, &format!("/store/v1/orders/{id}/downloads"));
    let downloads = api::answer(request.header("Shopnode-Order-Token", token)).await?.expect(200)?;
    Ok(Url::parse(&text(&downloads["data"][0]["files"][0]["url"])?)?.path().to_owned())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_large_download_is_resumed_on_a_node_that_missed_the_upload() -> Result<()> {
    turn::busy()?;
    let mut dev = Dev::cluster(3, &[]).await?;
    let original = dev.home().join("film");
    let copy = dev.home().join("copy");
    io::copy(&mut File::open("/dev/urandom")?.take(FILE_BYTES), &mut File::create(&original)?)?;
    // The buyer gets a first edition, so that the payment needs no worker of the node that will be down.
    put(&dev, "trailer").await?;
    let link = buy(&dev).await?;
    dev.kill(2).await?;
    dev.admin().served("/admin/v1/locations", Some(&json!({"name": "After the election"}))).await?;
    in_little_memory("upload", &dev.pids()[1..3], || {
        ctl(&dev, &["file", "upload", &original.to_string_lossy(), "--replace"]).map(drop)
    })?;

    let curl = |dev: &Dev, place: usize| {
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--fail", "--noproxy", "*", "--max-time", "120"]);
        curl.arg(format!("{}{link}", dev.file.nodes[place].http));
        curl
    };
    in_little_memory("first part", &dev.pids()[1..2], || {
        let mut first = curl(&dev, 0).stdout(Stdio::piped()).spawn()?;
        let mut half = first.stdout.take().context("no output")?.take(FILE_BYTES / 2);
        let received = io::copy(&mut half, &mut File::create(&copy)?)?;
        first.kill()?;
        first.wait()?;
        ensure!(received == FILE_BYTES / 2, "curl received {received} bytes");
        Ok(())
    })?;
    dev.run(2).await?;
    dev.admin_at(2).served("/admin/v1/files", None).await?;
    let file = dev.admin_at(2).get("/admin/v1/files/film").await?.expect(200)?;
    let version = format!("If-Range: {}", file["checksum"]);
    in_little_memory("rest", &dev.pids()[1..], || {
        let rest = curl(&dev, 2)
            .args(["-H", version.as_str()])
            .args(["-C", "-", "-w", "%{http_code} %{size_download}", "-o"])
            .arg(&copy)
            .output()?;
        ensure!(rest.stdout == b"206 100000000", "{rest:?}");
        Ok(())
    })?;
    ensure!(Command::new("cmp").arg(&original).arg(&copy).status()?.success(), "the copy differs");

    all_nodes_hold(&dev, PIECES).await?;
    ctl(&dev, &["product", "variant", "FILM", "--downloads", ""])?;
    ctl(&dev, &["file", "delete", "film", "--revoke-access"])?;
    all_nodes_hold(&dev, 0).await
}

async fn put(dev: &Dev, content: &'static str) -> Result<()> {
    let request = dev.admin().request(Method::PUT, "/admin/v1/files/film?name=film");
    api::answer(request.body(content)).await?.expect(200).map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_that_is_replaced_while_the_destination_is_down_reaches_the_archive() -> Result<()> {
    let destination = Destination::new()?;
    let mut dev = Dev::empty_with(&destination.environment()).await?;
    archived(&dev.admin(), mark(&dev.admin()).await?).await?;
    dev.kill_node().await?;
    let aside = format!("{}-aside", destination.directory);
    fs::rename(&destination.directory, &aside)?;
    fs::write(&destination.directory, "no directory")?;
    dev.run_node().await?;
    put(&dev, "first").await?;
    let index = mark(&dev.admin()).await?.to_string();
    put(&dev, "second").await?;
    // A node looks for unused pieces each second.
    tokio::time::sleep(Duration::from_secs(3)).await;

    dev.kill_node().await?;
    fs::remove_file(&destination.directory)?;
    fs::rename(&aside, &destination.directory)?;
    dev.run_node().await?;
    let admin = dev.admin();
    archived(&admin, mark(&admin).await?).await?;
    findings(&admin, "the files to be archived", |found| found["archive"]["unsaved_since"].is_null()).await?;
    let restored = Restored::from(&destination.arguments(), &["--until-index", &index])?;
    let pieces = files_in(&restored.data.join("files"))?;
    ensure!(pieces.len() == 1 && fs::read_to_string(&pieces[0])? == "first", "{}", restored.ran.stderr);
    all_nodes_hold(&dev, 1).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_has_the_files_of_its_moment() -> Result<()> {
    let destination = Destination::new()?;
    let dev = Dev::empty_with(&destination.environment()).await?;
    let mut indexes = Vec::new();
    archived(&dev.admin(), 1).await?;
    for content in ["first", "second"] {
        put(&dev, content).await?;
        let index = mark(&dev.admin()).await?;
        archived(&dev.admin(), index).await?;
        indexes.push(index.to_string());
        wait::until("the file to be archived", WITHIN, || async {
            let mut pieces = destination.files().ok()?;
            pieces.retain(|path| {
                path.extension().is_none() && path.parent().is_some_and(|folder| folder.ends_with("files"))
            });
            (pieces.len() == indexes.len()).then_some(())
        })
        .await?;
    }
    let restores = |from: &[&str], more: &[&str], content: &str| -> Result<()> {
        let restored = Restored::from(from, more)?;
        let pieces = files_in(&restored.data.join("files"))?;
        ensure!(pieces.len() == 1 && fs::read_to_string(&pieces[0])? == content, "{pieces:?}");
        ensure!(files_in(&restored.data.join("blobs"))?.is_empty(), "a private file has become public");
        Ok(())
    };
    restores(&destination.arguments(), &["--rehearse", "--until-index", &indexes[0]], "first")?;
    ctl(&dev, &["backup", "test"])?;
    ctl(&dev, &["backup", "create"])?;
    let backup = destination.only_backup()?;
    ctl(&dev, &["backup", "verify", &backup.file_stem().context("no name")?.to_string_lossy()])?;
    let from = ["--from", &backup.to_string_lossy(), "--passphrase-file", &destination.passphrase];
    restores(&from, &["--rehearse"], "second")
}
