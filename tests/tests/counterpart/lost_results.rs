//! One order in Chromium: a pickup point, PayPal, a label and a refund. Each call's result is lost with the leader.
//!
//! The fakes run in this process and send no webhooks, which would deliver the results that are to be lost.

use std::fs;
use std::future::ready;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use shopnode_fakes::harness::{Fault, Server};
use shopnode_fakes::{paypal, sendcloud};
use shopnode_tests::browser::Script;
use shopnode_tests::front::Front;
use shopnode_tests::ports::free_port;
use shopnode_tests::{Dev, turn, wait};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio::time::timeout;

const LIMIT: Duration = Duration::from_secs(120);

struct Call<'a> {
    fake: &'a Server,
    request: &'static str,
    /// Where the order shows the result, and its value.
    result: (&'static str, &'static str),
}

#[tokio::test]
async fn nothing_is_paid_bought_or_refunded_twice_when_the_leader_dies_with_each_result() -> Result<()> {
    turn::busy()?;
    let paypal = paypal::serve(TcpListener::bind("127.0.0.1:0").await?, Vec::new())?;
    let carrier = sendcloud::serve(TcpListener::bind("127.0.0.1:0").await?)?;
    let port = free_port()?;
    let urls = [format!("http://127.0.0.1:{port}"), paypal.server.base_url(), carrier.server.base_url()];
    let environment = [
        ("SHOPNODE_HTTP__PUBLIC_URL", urls[0].as_str()),
        ("SHOPNODE_PAYMENTS__PAYPAL__BASE_URL", &urls[1]),
        ("SHOPNODE_SHIPPING__SENDCLOUD_BASE_URL", &urls[2]),
        ("SHOPNODE_RATE_LIMIT__ENABLED", "false"),
    ];
    let mut dev = Dev::cluster(3, &environment).await?;
    let nodes = dev.file.nodes.iter().map(|node| node.http.replace("http://", ""));
    let front = Front::listen(port, nodes.collect()).await?;
    let mut script = Script::new("lost_results_check.py")?;
    let mut child = script
        .command
        .args([&front.url, &dev.file.mail])
        .arg(dev.home().join("dev.json"))
        .args([
            paypal::CLIENT_ID,
            paypal::SECRET,
            sendcloud::PUBLIC_KEY,
            sendcloud::SECRET_KEY,
            sendcloud::TO_POINT,
        ])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    let (mut input, output) = child.stdin.take().zip(child.stdout.take()).context("pipes")?;
    let mut asked = BufReader::new(output).lines();

    let calls = [
        Call {
            fake: &paypal.server,
            request: "POST /checkout/orders",
            result: ("/payment_attempt/status", "requires_action"),
        },
        Call { fake: &paypal.server, request: "POST /orders/ /capture", result: ("/payment_status", "paid") },
        Call {
            fake: &carrier.server,
            request: "POST /announce",
            result: ("/fulfilment_status", "fulfilled"),
        },
        Call { fake: &paypal.server, request: "POST /refund", result: ("/refunds/0/status", "succeeded") },
    ];
    calls[0].fake.inject(calls[0].request, Fault::Hold);
    for (position, call) in calls.iter().enumerate() {
        timeout(LIMIT, asked.next_line())
            .await??
            .with_context(|| format!("the script ended before {}", call.request))?;
        let killed =
            lose_result(&mut dev, call).await.with_context(|| format!("{}\n{}", dev.log(), call.request))?;
        if let Some(next) = calls.get(position + 1) {
            dev.run(killed).await?;
            next.fake.inject(next.request, Fault::Hold);
        }
        input.write_all(b"done\n").await?;
    }
    ensure!(timeout(LIMIT, child.wait()).await??.success(), "the script failed");

    let payments = paypal.ledger();
    let money = Vec::from_iter(payments.iter().map(|it| (it.captured(), it.refunds.len(), it.refunded())));
    // The refund is partial, so PayPal would accept a second one.
    assert_eq!(money, [(2_890, 1, 1_200)]);
    let parcels = carrier.parcels();
    assert!(
        matches!(&parcels[..], [it] if it.is_bought() && !it.request["to_service_point"].is_null()),
        "{parcels:?}"
    );
    Ok(())
}

/// Makes the node that waits for the response the leader, and kills it. Returns its place once the others have the result.
async fn lose_result(dev: &mut Dev, call: &Call<'_>) -> Result<usize> {
    let port =
        wait::until("the fake to execute the call", LIMIT, || ready(call.fake.held_client())).await?.port();
    let caller = connected_node(dev, port, call.fake).context("no node waits for the response")?;
    let admin = dev.admin_at(caller);
    let survivor = dev.admin_at((caller + 1) % 3);
    let id = dev.file.nodes[caller].id;
    wait::until("the caller to lead", LIMIT, || async {
        admin.post("/admin/v1/cluster/leader/transfer", &json!({"to": id})).await.ok()?;
        (admin.get("/admin/v1/cluster").await.ok()?.expect(200).ok()?["leader"] == id).then_some(())
    })
    .await?;
    let has_result = |order: &Value| order.pointer(call.result.0).is_some_and(|value| value == call.result.1);
    ensure!(
        !has_result(&admin.get("/admin/v1/orders/1001").await?.expect(200)?),
        "the shop already has the result"
    );
    ensure!(connected_node(dev, port, call.fake) == Some(caller), "the caller no longer waits");
    dev.kill(caller).await?;
    call.fake.release();
    wait::until("the others to find the result", LIMIT, || async {
        // Each read costs the nodes CPU time, and they take seconds to notice the loss.
        tokio::time::sleep(Duration::from_millis(250)).await;
        survivor.get("/admin/v1/orders/1001").await.ok()?.expect(200).ok().filter(has_result)
    })
    .await?;
    Ok(caller)
}

/// Returns the place of the node that has a connection from this port to the fake (proc(5)).
fn connected_node(dev: &Dev, port: u16, fake: &Server) -> Option<usize> {
    let ends = format!(": 0100007F:{port:04X} 0100007F:{:04X} ", fake.address().port());
    let sockets = fs::read_to_string("/proc/net/tcp").ok()?;
    let inode = sockets.lines().find(|line| line.contains(&ends))?.split_whitespace().nth(9)?;
    let socket = format!("socket:[{inode}]");
    dev.pids()[1..].iter().position(|pid| {
        let mut files = fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
        files.any(|file| fs::read_link(file.path()).is_ok_and(|target| target == Path::new(&socket)))
    })
}
