//! Any node finds the logs, traces and samples of all, and says whose part is missing. Operators get one mail about a
//! lost node, and one when it is over.

use std::collections::BTreeSet;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::dev::binary;
use shopnode_tests::shopctl::{Ran, shopctl};
use shopnode_tests::{Api, Dev, api, orders, wait};
use tokio::io::{AsyncBufReadExt, BufReader};

const WITHIN: Duration = Duration::from_secs(90);
const OPERATOR: &str = "ops@example.com";
const VERBOSE: (&str, &str) =
    ("SHOPNODE_TELEMETRY__LOG_FILTER", "info,shopnode::gateway::steps::observe=debug");

fn run(dev: &Dev, place: usize, arguments: &[&str]) -> Result<Ran> {
    let arguments = [&["--server", &dev.file.nodes[place].http], arguments].concat();
    shopctl(&[("SHOPNODE_DEV_JSON", &dev.home().join("dev.json"))], &arguments, "")
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Asks until the answer is as expected.
async fn until(api: &Api, path: &str, is_expected: impl Fn(&Value) -> bool) -> Result<Value> {
    let asked = || async { api.get(path).await.ok()?.expect(200).ok().filter(&is_expected) };
    match wait::until(path, WITHIN, asked).await {
        Err(error) => bail!("{error}: {:#}", api.get(path).await?.json()),
        found => found,
    }
}

/// Returns the position of the node that recorded a span.
fn place_of(trace: &Value, title: &str) -> Option<usize> {
    let span = items(&trace["spans"]).find(|span| span["name"] == title)?;
    Some(span["node"].as_u64()? as usize - 1)
}

/// Places orders until a follower takes one, another node charges it, and the third one mails. Returns its number, and the
/// positions of these nodes.
async fn order_through_all_nodes(dev: &Dev) -> Result<(String, [usize; 3])> {
    for turn in 0..90 {
        let placing = (dev.leader().await? + 1 + turn % 2) % 3;
        let admin = dev.admin_at(placing);
        let placed = admin
            .post("/store/v1/orders", &orders::order("TEA-1", 1, "sandbox", "card_ok"))
            .await?
            .expect(201)?;
        let places =
            |trace: &Value| Some([placing, place_of(trace, "payment")?, place_of(trace, "notification")?]);
        let number = placed["number"].to_string();
        let trace =
            until(&admin, &format!("/admin/v1/traces/{number}"), |trace| places(trace).is_some()).await?;
        if let Some(places) = places(&trace).filter(|places| BTreeSet::from(*places).len() == 3) {
            return Ok((number, places));
        }
    }
    bail!("no order went through three nodes")
}

fn is_connected(trace: &Value) -> bool {
    items(&trace["spans"]).filter(|span| span["depth"] == 0).count() == 1
}

#[tokio::test]
async fn one_order_is_one_trace_also_when_a_node_is_gone_for_good() -> Result<()> {
    let mut dev = Dev::cluster(3, &[VERBOSE]).await?;
    orders::sell(&dev.admin(), "TEA-1", 100).await?;
    let (number, [placing, charging, mailing]) = order_through_all_nodes(&dev).await?;
    let admin = dev.admin_at(mailing);
    let path = format!("/admin/v1/traces/{number}");
    let trace = until(&admin, &path, |trace| {
        let applied = items(&trace["spans"]).filter(|span| span["title"] == "apply order.place");
        applied.count() == 3
            && items(&trace["spans"]).all(|span| span["node"].is_u64())
            && trace["missing"] == json!([])
    });
    let trace = trace.await?;
    ensure!(is_connected(&trace) && trace["spans"][0]["title"] == "POST /store/v1/orders 201", "{trace:#}");

    let [order, request] =
        ["order", "request_id"].map(|name| trace["spans"][0]["fields"][name].as_str().unwrap_or_default());
    let timeline = until(&admin, &format!("/admin/v1/orders/{order}/timeline"), |_| true).await?;
    let first = &timeline["data"][0];
    ensure!(first["trace_id"] == trace["trace_id"], "{timeline:#}");
    ensure!(items(&trace["spans"]).any(|span| span["fields"]["index"] == first["index"]), "{trace:#}");
    for id in [order, request, trace["trace_id"].as_str().context("an id")?] {
        until(&admin, &format!("/admin/v1/traces/{id}"), |found| found["trace_id"] == trace["trace_id"])
            .await?;
    }
    for kind in ["logs", "traces"] {
        for filter in [
            format!("request_id={request}"),
            format!("order={number}"),
            "sku=TEA-1".into(),
            "text=tea-1".into(),
        ] {
            let is_placing =
                |found: &Value| found["node"] == placing + 1 && found["fields"]["request_id"] == request;
            until(&admin, &format!("/admin/v1/{kind}?{filter}"), |found| {
                items(&found["data"]).any(is_placing)
            })
            .await?;
        }
        for other in ["sku=TEA", "created_at[lt]=1h", "text=coffee", &format!("node={}", mailing + 1)] {
            let found =
                admin.get(&format!("/admin/v1/{kind}?request_id={request}&{other}")).await?.expect(200)?;
            ensure!(found["data"] == json!([]), "{kind} {other}: {found:#}");
        }
    }
    until(&admin, "/admin/v1/metrics/range", |range| {
        let has_orders = |points: &Value| {
            items(points).any(|point| point["values"]["orders_per_minute"].as_f64() > Some(0.0))
        };
        has_orders(&range["cluster"]) && has_orders(&range["nodes"][(placing + 1).to_string()])
    })
    .await?;

    let gone = charging + 1;
    let names_the_gap = |dev: &Dev, why: &str| {
        let shown = run(dev, mailing, &["trace", &number])?.ended(0)?;
        let parts =
            ["POST /store/v1/orders 201", "· missing: parent of", "· · apply payment.", "· · mail_send"];
        ensure!(parts.iter().all(|part| shown.stdout.contains(part)), "{shown:#?}");
        ensure!(shown.stderr.contains(&format!("node {gone} {why}")), "{shown:#?}");
        Ok(())
    };
    dev.kill(charging).await?;
    names_the_gap(&dev, "does not respond")?;
    until(&admin, "/store/v1/orders?limit=1", |_| true).await?;
    run(&dev, mailing, &["member", "remove", &gone.to_string()])?.done()?;
    ensure!(is_connected(
        &until(&admin, &path, |trace| trace["missing"].to_string().contains("removed")).await?
    ));
    names_the_gap(&dev, "was removed")
}

#[tokio::test]
async fn a_finding_is_mailed_once_and_its_end_too_whichever_node_sends() -> Result<()> {
    let notify = [("SHOPNODE_TELEMETRY__NOTIFY", OPERATOR), ("SHOPNODE_TELEMETRY__NOTIFY_AFTER_S", "4")];
    let mut dev = Dev::cluster(3, &notify).await?;
    orders::sell(&dev.admin(), "TEA-1", 100).await?;
    // So one node reports the loss, and the one that is back reports its end.
    let (_, [.., mailing]) = order_through_all_nodes(&dev).await?;
    let finding = format!("node_unreachable (node {})", mailing + 1);
    let subjects = |mails: &Value| -> Vec<String> {
        let ours = items(&mails["data"]).filter(|mail| mail["to"] == json!([OPERATOR]));
        ours.map(|mail| mail["subject"].to_string()).filter(|subject| subject.contains(&finding)).collect()
    };
    // On a slow machine, the node was already reported between its join and its first start.
    let is_resolved = |mails: &Value| subjects(mails).last().is_none_or(|it| it.contains("resolved"));
    let earlier = subjects(&until(&dev.mail(), "/mail", is_resolved).await?).len();
    let subjects = |mails: &Value| subjects(mails).split_off(earlier);
    dev.kill(mailing).await?;
    until(&dev.mail(), "/mail", |mails| !subjects(mails).is_empty()).await?;
    // Long enough for a second mail.
    tokio::time::sleep(Duration::from_secs(10)).await;
    dev.run(mailing).await?;
    let mails =
        until(&dev.mail(), "/mail", |mails| subjects(mails).iter().any(|it| it.contains("resolved"))).await?;
    ensure!(subjects(&mails).len() == 2, "{mails:#}");
    // The node has kept what it wrote before it was killed.
    let starts = format!("/admin/v1/logs?node={}&text=serving", mailing + 1);
    until(&dev.admin(), &starts, |lines| {
        items(&lines["data"]).filter(|it| it["message"] == "serving").count() == 2
    })
    .await?;
    a_survivor_reports_the_lost_quorum(&mut dev).await
}

async fn a_survivor_reports_the_lost_quorum(dev: &mut Dev) -> Result<()> {
    let count = |mails: &Value, word: &str| {
        let parts =
            items(&mails["data"]).filter_map(|mail| mail["subject"].as_str()).flat_map(|it| it.split(';'));
        parts.filter(|part| part.contains(word) && part.contains("quorum_lost")).count()
    };
    dev.kill(0).await?;
    dev.kill(1).await?;
    until(&dev.mail(), "/mail", |mails| count(mails, "attention") > 0).await?;
    dev.run(0).await?;
    let mails = until(&dev.mail(), "/mail", |mails| count(mails, "resolved") > 0).await?;
    ensure!(count(&mails, "attention") == 1, "{mails:#}");
    Ok(())
}

/// Prints the longest time. `SHOPNODE_TEST_BOUNDS=1` checks it against the promise, on a machine without other work.
#[tokio::test]
async fn a_line_of_any_node_is_found_from_any_other() -> Result<()> {
    let dev = Dev::cluster(3, &[VERBOSE]).await?;
    let mut longest = Duration::ZERO;
    for (writing, asking) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)] {
        let began = Instant::now();
        let answer = dev.admin_at(writing).get("/errors/not_found").await?;
        let id = answer.header("shopnode-request-id").context("an id")?;
        let is_there = |lines: &Value| lines["data"][0]["node"] == writing + 1;
        until(&dev.admin_at(asking), &format!("/admin/v1/logs?request_id={id}"), is_there).await?;
        longest = longest.max(began.elapsed());
    }
    println!("a line is found after at most {longest:?}");
    ensure!(!wait::bounds_are_wanted() || longest < Duration::from_secs(2));
    Ok(())
}

#[tokio::test]
async fn a_node_that_keeps_nothing_sells_and_says_that_its_part_is_missing() -> Result<()> {
    let dev = Dev::empty_with(&[("SHOPNODE_TELEMETRY__KEEP_MB", "0")]).await?;
    orders::sell(&dev.admin(), "TEA-1", 1).await?;
    dev.admin()
        .post("/store/v1/orders", &orders::order("TEA-1", 1, "sandbox", "card_ok"))
        .await?
        .expect(201)?;
    for kind in ["logs", "traces"] {
        let found = dev.admin().get(&format!("/admin/v1/{kind}")).await?.expect(200)?;
        ensure!(found["data"] == json!([]) && found["missing"][0]["node"] == 1, "{found:#}");
    }
    Ok(())
}

#[tokio::test]
async fn following_prints_each_line_once_and_pages_lose_none() -> Result<()> {
    let dev = Dev::cluster(2, &[VERBOSE]).await?;
    let ask = async |place| {
        let answer = dev.admin_at(place).get("/errors/not_found").await?;
        answer.header("shopnode-request-id").map(Value::from).context("an id")
    };
    let mut following = tokio::process::Command::new(binary("shopctl")?)
        .args(["logs", "--follow", "--text", "/errors/", "-o", "json"])
        .env("SHOPNODE_DEV_JSON", dev.home().join("dev.json"))
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()?;
    let mut lines = BufReader::new(following.stdout.take().context("a pipe")?).lines();
    let mut ids = Vec::new();
    for turn in 0..5 {
        ids.insert(0, ask(turn % 2).await?);
        let line = tokio::time::timeout(WITHIN, lines.next_line()).await??.context("shopctl has ended")?;
        ensure!(serde_json::from_str::<Value>(&line)?["fields"]["request_id"] == ids[0], "{line}");
    }
    let mut paged = Vec::new();
    let mut cursor = Some(u64::MAX.to_string());
    while let Some(last) = cursor.filter(|_| paged.len() <= ids.len()) {
        let path = format!("/admin/v1/logs?text=/errors/&limit=2&cursor={last}");
        let page = until(&dev.admin(), &path, |page| page["missing"] == json!([])).await?;
        paged.extend(items(&page["data"]).map(|line| line["fields"]["request_id"].clone()));
        cursor = page["next_cursor"].as_str().map(str::to_owned);
    }
    ensure!(paged == ids, "{paged:?}");
    ensure!(run(&dev, 0, &["logs", "--text", "/errors/", "--level", "info"])?.done()?.is_empty());
    for (name, wrong) in
        [("since", "yesterday"), ("level", "loud"), ("node", "9"), ("order", "77"), ("limit", "0")]
    {
        let refused = run(&dev, 0, &["logs", &format!("--{name}"), wrong])?.ended(1)?;
        ensure!(refused.stderr.contains(&format!("{name}: ")), "{refused:#?}");
    }
    wait::until("a row for each node and for all", WITHIN, || async {
        let shown = run(&dev, 1, &["top"]).ok()?.stdout;
        ["NODE", "1", "2", "all"]
            .iter()
            .all(|row| shown.lines().any(|line| line.starts_with(row)))
            .then_some(())
    })
    .await
}

#[tokio::test]
async fn a_tracestate_reaches_the_events_that_a_worker_causes_after_a_restart() -> Result<()> {
    let mut dev = Dev::empty_with(&[("SHOPNODE_WORKERS__ENABLED", "false")]).await?;
    orders::sell(&dev.admin(), "TEA-1", 1).await?;
    let placing = dev
        .guest()
        .request(Method::POST, "/store/v1/orders")
        .header("Idempotency-Key", api::fresh_key())
        .header("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")
        .header("tracestate", "rojo=1")
        .json(&orders::order("TEA-1", 1, "sandbox", "card_ok"));
    let placed = api::answer(placing).await?.expect(201)?;
    dev.kill_node().await?;
    dev.set_environment("SHOPNODE_WORKERS__ENABLED", "true");
    dev.run_node().await?;
    let id = placed["id"].as_str().context("an id")?;
    orders::settled(&dev.admin(), id, "open", "paid").await?;
    let timeline = dev.admin().get(&format!("/admin/v1/orders/{id}/timeline")).await?.expect(200)?;
    ensure!(items(&timeline["data"]).any(|step| step["actor"] == "worker"), "{timeline:#}");
    // A webhook is a request of its own.
    let ours = items(&timeline["data"]).filter(|step| step["actor"] != "provider");
    ensure!(
        ours.flat_map(|step| items(&step["events"])).all(|event| event["tracestate"] == "rojo=1"),
        "{timeline:#}"
    );
    Ok(())
}
