//! Upgrades three nodes from the last release to this build while clients order. One node goes back, then all
//! are upgraded, and the cluster finalizes the upgrade by itself. After that the earlier program does not start any more.
//!
//! `./tests/earlier` builds the earlier program; without it these tests fail.

use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::api::answer;
use shopnode_tests::backups::{Destination, Restored, archived, mark};
use shopnode_tests::buyers::nothing_lost;
use shopnode_tests::dev::binary;
use shopnode_tests::network::with_network;
use shopnode_tests::shopctl::{Ran, shopctl_beside_test};
use shopnode_tests::{Buyers, Cluster, Program, Shopping, orders, turn, wait};

const SKUS: [&str; 3] = ["TEA-1", "TEA-2", "TEA-3"];
const STOCKED: u32 = 1_000_000;
const WITHIN: Duration = Duration::from_secs(60);

/// Returns the position of another node.
fn beside(cluster: &Cluster, place: usize) -> usize {
    (place + 1) % cluster.members.len()
}

/// Runs `shopctl ARGUMENTS` as the admin, against a node.
async fn ctl(cluster: &Cluster, at: usize, arguments: &[&str]) -> Result<Ran> {
    ctl_at(&[cluster.members[at].url()], cluster.admin_key(), arguments).await
}

async fn ctl_at(servers: &[String], key: &str, arguments: &[&str]) -> Result<Ran> {
    let mut all = arguments.to_vec();
    all.extend(servers.iter().flat_map(|server| ["--server", server.as_str()]));
    all.extend(["--token-file", "-"]);
    shopctl_beside_test(&all, key).await
}

/// Returns a node's view, as another node reports it.
async fn node(cluster: &Cluster, place: usize) -> Option<Value> {
    let view = cluster.admin(beside(cluster, place)).get("/admin/v1/cluster").await.ok()?.json();
    let mut node =
        view["nodes"].as_array()?.iter().find(|node| node["id"] == cluster.members[place].id)?.clone();
    node["leads"] = (view["leader"] == cluster.members[place].id).into();
    node["commit_index"] = view["commit_index"].clone();
    Some(node)
}

async fn stand(cluster: &Cluster, place: usize, verb: &str) -> Result<()> {
    let path = format!("/admin/v1/cluster/nodes/{}/{verb}", cluster.members[place].id);
    cluster.admin(beside(cluster, place)).post(&path, &json!({})).await?.expect(200)?;
    Ok(())
}

/// Waits until a node is drained and another one leads.
async fn drained(cluster: &Cluster, place: usize) -> Result<()> {
    wait::until("the node to be drained", WITHIN, || async {
        let node = node(cluster, place).await?;
        (node["state"] == "draining" && node["leads"] == false).then_some(())
    })
    .await
    .map_err(|error| cluster.explain(&error))
}

/// Waits until a restarted node has all entries that were committed at its start.
async fn caught_up(cluster: &Cluster, place: usize) -> Result<()> {
    wait::until("the node to catch up", WITHIN, || async {
        let node = node(cluster, place).await.filter(|node| node["state"] == "draining")?;
        (node["applied_index"].as_u64()? + 50 >= node["commit_index"].as_u64()?).then_some(())
    })
    .await
    .map_err(|error| cluster.explain(&error))
}

/// Replaces the program on one machine, as an admin does it by hand.
async fn swap(cluster: &mut Cluster, buyers: &Buyers, place: usize, program: Program) -> Result<()> {
    let rush = buyers.rush();
    stand(cluster, place, "drain").await?;
    drained(cluster, place).await?;
    cluster.stop(place).await?;
    drop(rush);
    cluster.install(place, program)?;
    cluster.start_again(place)?;
    caught_up(cluster, place).await?;
    stand(cluster, place, "undrain").await?;
    cluster.ready(place).await
}

/// Replaces the program on one machine with `shopctl upgrade node`. The test does what the command asks for.
async fn upgrade(cluster: &mut Cluster, buyers: &Buyers, place: usize, at: usize) -> Result<()> {
    // `shopctl` uses the other nodes when the first one does not answer.
    let id = cluster.members[place].id.to_string();
    let server = cluster.members[at].url();
    let key = cluster.admin_key().to_owned();
    let rush = buyers.rush();
    let told = tokio::spawn(async move { ctl_at(&[server], &key, &["upgrade", "node", &id]).await });
    drained(cluster, place).await?;
    cluster.stop(place).await?;
    drop(rush);
    cluster.install(place, Program::Current)?;
    cluster.start_again(place)?;
    let told = told.await??.ended(0)?;
    for sentence in ["out of service: install the new release", "is back in service"] {
        ensure!(told.stderr.contains(sentence), "{told:#?}");
    }
    cluster.ready(place).await
}

/// Installs the current program on all machines with one `shopctl upgrade all`. The command that it runs
/// after each drain waits for this test, as it would for a package manager.
async fn upgrade_all(cluster: &mut Cluster, buyers: &Buyers) -> Result<()> {
    let dir = tempfile::tempdir()?;
    // It also ends when a failed test removes the directory.
    let asks = format!(
        "cd '{}' && touch drained-$SHOPNODE_NODE && \
         while [ -e drained-$SHOPNODE_NODE ] && [ ! -e installed-$SHOPNODE_NODE ]; do sleep 0.1; done",
        dir.path().display()
    );
    let leader = cluster.members[cluster.leader().await?].id;
    let servers: Vec<String> = cluster.members.iter().map(|member| member.url()).collect();
    let key = cluster.admin_key().to_owned();
    let all = ["upgrade", "all", "--after-drain"];
    let told = tokio::spawn(async move { ctl_at(&servers, &key, &[&all[..], &[&asks]].concat()).await });
    let mut upgraded = Vec::new();
    while upgraded.len() < cluster.members.len() {
        let place = wait::until("the next node to be drained", WITHIN, || async {
            let is_asked_for = |id: u64| dir.path().join(format!("drained-{id}")).exists();
            let next = |id: u64| is_asked_for(id) && !upgraded.contains(&id);
            let place = cluster.members.iter().position(|member| next(member.id));
            // The command has ended: its output has the reason.
            place.map(Some).or(told.is_finished().then_some(None))
        })
        .await
        .map_err(|error| cluster.explain(&error))?;
        let Some(place) = place else { bail!("after {upgraded:?} it ended: {:#?}", told.await??) };
        let id = cluster.members[place].id;
        let others_serve = cluster.view().await?["nodes"]
            .as_array()
            .is_some_and(|nodes| nodes.iter().all(|node| node["id"] == id || node["state"] == "alive"));
        ensure!(others_serve, "node {id} was drained while another one was away");
        let rush = buyers.rush();
        buyers.more(16).await?;
        cluster.stop(place).await?;
        drop(rush);
        cluster.install(place, Program::Current)?;
        cluster.start_again(place)?;
        std::fs::write(dir.path().join(format!("installed-{id}")), "")?;
        upgraded.push(id);
        let is_next_drained = || {
            let mut waiting = cluster.members.iter().filter(|member| !upgraded.contains(&member.id));
            waiting.any(|member| dir.path().join(format!("drained-{}", member.id)).exists())
        };
        rebuilt(cluster, id, is_next_drained).await?;
    }
    told.await??.ended(0)?;
    ensure!(upgraded.last() == Some(&leader), "node {leader} led, and the order was {upgraded:?}");
    let view = cluster.view().await?;
    let alive = |node: &Value| node["state"] == "alive" && node["standing"] == "active";
    ensure!(view["nodes"].as_array().is_some_and(|nodes| nodes.iter().all(alive)), "{view:#}");
    Ok(())
}

/// Waits for a node's read model, and fails if the upgrade moves on before it is ready.
async fn rebuilt(cluster: &Cluster, id: u64, is_next_drained: impl Fn() -> bool) -> Result<()> {
    let percent = AtomicUsize::new(0);
    let look = || async {
        let has_moved_on = is_next_drained();
        let view = cluster.view().await.ok()?;
        let model = &view["nodes"].as_array()?.iter().find(|node| node["id"] == id)?["read_model"];
        percent.store(usize::try_from(model["percent_built"].as_u64()?).ok()?, Relaxed);
        let is_ready = model["state"] == "ready";
        (is_ready || has_moved_on).then_some(is_ready)
    };
    let waited = wait::while_progressing("the read model", WITHIN, || percent.load(Relaxed), look).await;
    ensure!(
        waited.map_err(|error| cluster.explain(&error))?,
        "the upgrade did not wait for node {id}'s read model"
    );
    Ok(())
}

async fn status(cluster: &Cluster, at: usize) -> Result<Value> {
    ctl(cluster, at, &["upgrade", "status", "-o", "json"]).await?.json()
}

/// Waits until the last node shows this status.
async fn shown(cluster: &Cluster, what: &str, is_wanted: impl Fn(&Value) -> bool) -> Result<()> {
    wait::until(what, WITHIN, || async {
        is_wanted(&cluster.admin(2).get("/admin/v1/cluster/upgrade").await.ok()?.json()).then_some(())
    })
    .await
    .map_err(|error| cluster.explain(&error))
}

/// Runs the command that the leader has left with its copy.
fn earlier_restores_the_copy(cluster: &Cluster, version: u64) -> Result<()> {
    let file = format!("before-upgrade/version-{version}/README");
    let readme =
        cluster.members.iter().find_map(|member| std::fs::read_to_string(member.data.join(&file)).ok());
    let readme = readme.context("no node has a copy")?;
    let (_, arguments) = readme.split_once("    shopnode ").context("the copy has no command")?;
    let home = tempfile::tempdir()?;
    let mut command = Command::new("sh");
    command.args(["-c", &format!("\"$0\" {arguments}")]).arg(binary("shopnode-earlier")?).current_dir(&home);
    let output = command.output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}

/// Starts the earlier program on the data of a cluster whose upgrade was finalized, and checks that it does
/// not serve.
async fn earlier_does_not_serve(cluster: &mut Cluster, place: usize) -> Result<()> {
    let before = cluster.members[place].log().len();
    cluster.install(place, Program::Earlier)?;
    cluster.start_again(place)?;
    let code = cluster.ends_by_itself(place).await?;
    let log = cluster.members[place].log().split_off(before);
    ensure!(code == 1, "it ended with {code}: {log}");
    println!("node {}, the earlier program: {}", cluster.members[place].id, log.lines().last().unwrap_or(""));
    // It stops at the raise in its log, or at its traces in the state: the record of it, or files that it
    // cannot read.
    let reasons = ["active_version_unsupported", "storage_unknown_format"];
    ensure!(reasons.iter().any(|reason| log.contains(reason)), "it does not say why: {log}");
    cluster.install(place, Program::Current)?;
    cluster.start_again(place)?;
    cluster.ready(place).await
}

#[test]
fn it_is_upgraded_put_back_upgraded_again_and_finished_while_it_sells() -> Result<()> {
    turn::busy()?;
    with_network(|network| async move {
        let mut cluster = Cluster::start_with(network, 3, &[], Program::Earlier).await?;
        let admin = cluster.admin(0);
        orders::enable_manual(&admin).await?;
        for sku in SKUS {
            orders::sell(&admin, sku, STOCKED).await?;
        }
        let once = Shopping { attempts: 2, pause: Duration::from_millis(100), ..Shopping::patient(&SKUS) };
        let nodes = (0..3).map(|place| cluster.admin(place)).collect();
        let buyers = Buyers::start(nodes, 16, once);
        buyers.more(100).await?;
        let before = status(&cluster, 0).await?;
        let earlier = before["active_version"].as_u64().context("no active version")?;
        ensure!(before["step"] == "none" && before["newest_version"] == earlier, "{before:#}");
        let current = earlier + 1;

        // Upgrade. The first node is upgraded by hand. Meanwhile both programs lead, follow and forward
        // requests to each other.
        swap(&mut cluster, &buyers, 0, Program::Current).await?;
        buyers.more(100).await?;
        let mixed = status(&cluster, 0).await?;
        ensure!(mixed["step"] == "upgrade_nodes" && mixed["active_version"] == earlier, "{mixed:#}");
        ensure!(mixed["newest_version"] == current, "{mixed:#}");
        let refused = ctl(&cluster, 0, &["upgrade", "finalize"]).await?.ended(1)?;
        let why = format!("nodes 2, 3 are older than version {current}");
        ensure!(refused.stderr.contains(&why), "{refused:#?}");
        change_settings(&cluster).await?;
        upgrade(&mut cluster, &buyers, 1, 0).await?;
        buyers.more(100).await?;
        cluster.converged().await?;

        // Go back, which is possible until the upgrade is finalized, also in the middle of it.
        swap(&mut cluster, &buyers, 0, Program::Earlier).await?;
        buyers.more(100).await?;
        cluster.converged().await?;
        upgrade(&mut cluster, &buyers, 0, 1).await?;
        upgrade(&mut cluster, &buyers, 2, 0).await?;
        let all = status(&cluster, 2).await?;
        ensure!(all["step"] == "finalize" && all["active_version"] == earlier, "{all:#}");
        for place in 0..3 {
            swap(&mut cluster, &buyers, place, Program::Earlier).await?;
            buyers.more(50).await?;
        }
        upgrade_all(&mut cluster, &buyers).await?;
        buyers.more(50).await?;

        // A hold outlasts a rollback, restarts and other leaders. The earlier program runs with it.
        shown(&cluster, "the time of the finalization", |status| status["finalizes_at"].is_string()).await?;
        ctl(&cluster, 0, &["upgrade", "hold"]).await?.ended(0)?;
        swap(&mut cluster, &buyers, 0, Program::Earlier).await?;
        for place in 0..3 {
            cluster.configure_one(place, &[("SHOPNODE_UPGRADE__FINALIZE_AFTER_S", "1")]);
            swap(&mut cluster, &buyers, place, Program::Current).await?;
            // The earlier program, which is started again below, rejects the key.
            cluster.configure_one(place, &[]);
        }
        buyers.more(100).await?;
        let held = status(&cluster, 1).await?;
        ensure!(held["is_held"] == true && held["active_version"] == earlier, "{held:#}");

        ctl(&cluster, 1, &["upgrade", "resume"]).await?.ended(0)?;
        shown(&cluster, "the finalization", |status| status["active_version"] == current).await?;
        // One node is killed just after the raise, the other is stopped long after it.
        cluster.kill(2)?;
        earlier_does_not_serve(&mut cluster, 2).await?;
        let ended = ctl(&cluster, 1, &["upgrade", "finalize", "-o", "json"]).await?.json()?;
        ensure!(ended["step"] == "none" && ended["active_version"] == current, "{ended:#}");
        change_settings(&cluster).await?;
        ctl(&cluster, 1, &["tax", "set", "--home", "DE", "--prices-include-tax", "true"]).await?.done()?;
        buyers.more(100).await?;
        cluster.stop(0).await?;
        earlier_does_not_serve(&mut cluster, 0).await?;
        cluster.program = Program::Earlier;
        let told = cluster.join_in_vain().await?;
        ensure!(told.contains("active_version_unsupported"), "{told}");
        buyers.more(100).await?;

        let memory = buyers.stop().await?;
        earlier_restores_the_copy(&cluster, earlier)?;
        println!("orders: {}, tried again for: {:?}", memory.acknowledged.len(), memory.hiccups);
        for place in 0..3 {
            nothing_lost(&cluster.admin(place), &memory, &SKUS, i64::from(STOCKED)).await?;
        }
        cluster.converged().await
    })
}

#[test]
fn a_new_program_joins_a_cluster_of_the_earlier_one_through_any_node() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start_with(network, 3, &[], Program::Earlier).await?;
        orders::enable_manual(&cluster.admin(0)).await?;
        orders::sell(&cluster.admin(0), SKUS[0], STOCKED).await?;
        cluster.program = Program::Current;
        let place = cluster.join().await?;
        let buyers = Buyers::start(vec![cluster.admin(place)], 4, Shopping::patient(&SKUS[..1]));
        buyers.more(50).await?;
        let memory = buyers.stop().await?;
        nothing_lost(&cluster.admin(0), &memory, &SKUS[..1], i64::from(STOCKED)).await?;
        let view = status(&cluster, place).await?;
        let newest = view["newest_version"].as_u64().context("no newest version")?;
        ensure!(view["active_version"] == newest - 1 && view["step"] == "upgrade_nodes", "{view:#}");
        cluster.converged().await
    })
}

#[test]
fn a_restore_replays_the_archive_across_the_upgrade() -> Result<()> {
    with_network(|network| async move {
        let destination = Destination::new()?;
        let mut cluster = Cluster::start_with(network, 1, &[], Program::Earlier).await?;
        let admin = cluster.admin(0);
        orders::enable_manual(&admin).await?;
        orders::sell(&admin, SKUS[0], STOCKED).await?;
        cluster.stop(0).await?;
        cluster.install(0, Program::Current)?;
        cluster.configure(&destination.environment());
        cluster.start_again(0)?;
        cluster.ready(0).await?;
        archived(&admin, 1).await?;
        let order = orders::order(SKUS[0], 1, "manual", "");
        admin.post("/store/v1/orders", &order).await?.expect(201)?;
        let before = mark(&admin).await?;
        // The restore would begin at a new backup, and replay little of the old version.
        let finalize = json!({"without_backup": true});
        admin.post("/admin/v1/cluster/upgrade/finalize", &finalize).await?.expect(200)?;
        change_settings(&cluster).await?;
        admin.post("/store/v1/orders", &order).await?.expect(201)?;
        let after = mark(&admin).await?;
        archived(&admin, after).await?;
        cluster.kill(0)?;

        let restored = Restored::from(&destination.arguments(), &[])?;
        let index = |words| anyhow::Ok(restored.word_after(words)?.parse::<u64>()?);
        let start = index("from the backup at index")?;
        let verified = index("matched the cluster's at index")?;
        ensure!(start < before && verified >= after, "{}", restored.ran.stderr);
        Restored::from(&destination.arguments(), &["--until-index", &before.to_string()]).map(drop)
    })
}

/// Sends commands of active versions 9, 10 and 11. The second names an endpoint that does not exist. Once version 12
/// has a command, send that one too: it must get `level_too_low` until the upgrade is finalized.
async fn change_settings(cluster: &Cluster) -> Result<()> {
    let settings = json!({"payment_instructions": "Transfer the total to our account."});
    let request = cluster.admin(0).request(Method::PATCH, "/admin/v1/settings").header("If-Match", "*");
    answer(request.json(&settings)).await?.expect(200)?;
    let path = "/admin/v1/webhooks/whk_00000000000000000000000000";
    let request = cluster.admin(0).request(Method::PATCH, path).header("If-Match", "*");
    let response = answer(request.json(&json!({"header": "X-Key: 1"}))).await?;
    ensure!(response.code() == "not_found", "{response:?}");
    let request = cluster.admin(0).request(Method::PUT, "/admin/v1/cluster/leader/preferred-zones");
    answer(request.json(&json!({"zones": ["default"]}))).await?.expect(200)?;
    Ok(())
}
