//! The guide's receiver verifies deliveries with the official library.

use std::collections::BTreeSet;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use serde_json::json;
use shopnode_tests::api::{answer, fresh_key};
use shopnode_tests::{Api, Dev, browser, node, ports, turn, wait};

use super::{OUTBOUND, PATIENCE, Program, UNLIMITED, feed, guide, insist, kill_leader, lags};

/// Causes 1,000 events.
async fn import(admin: &Api, round: usize) -> Result<()> {
    let rows = (0..1_000).map(|number| format!("p-{round}-{number},Product,1.00\n"));
    let file = format!("Handle,Title,Price\n{}", rows.collect::<String>());
    let key = fresh_key();
    let job = wait::until("an import", PATIENCE, || async {
        let request = admin.request(Method::POST, "/admin/v1/imports").header("Idempotency-Key", &key);
        answer(request.header("Content-Type", "text/csv").body(file.clone())).await.ok()?.expect(202).ok()
    });
    let path = format!("/admin/v1/jobs/{}", job.await?["id"].as_str().context("an id")?);
    wait::until("its end", PATIENCE, || async {
        (admin.get(&path).await.ok()?.json()["status"] == "completed").then_some(())
    })
    .await
}

#[tokio::test]
async fn every_event_arrives_although_leaders_die_and_the_endpoint_is_down() -> Result<()> {
    turn::busy()?;
    let mut dev = Dev::cluster(3, &[OUTBOUND, UNLIMITED]).await?;
    let home = tempfile::tempdir()?;
    let port = ports::free_port()?;
    guide::write_examples(home.path())?;
    // It accepts connections, and never responds.
    let stalled = std::net::TcpListener::bind("127.0.0.1:0")?;
    let endpoint = |port: u16| json!({"url": format!("http://127.0.0.1:{port}/"), "events": ["*"]});
    insist(&dev.admin(), "/admin/v1/webhooks", &endpoint(stalled.local_addr()?.port())).await?;
    let created = insist(&dev.admin(), "/admin/v1/webhooks", &endpoint(port)).await?;
    let before = feed(&dev.admin(), "/admin/v1/events").await?.len();
    let secret = created["secret"].as_str().context("a secret")?;
    let python = node::python()?;
    let receive = || {
        Program::start(
            Command::new(&python)
                .arg(home.path().join("receiver.py"))
                .env("SECRET", secret)
                .env("PORT", port.to_string()),
        )
    };

    let first = receive()?;
    import(&dev.admin(), 0).await?;
    wait::until("some deliveries", PATIENCE, || async { (first.events().len() > 100).then_some(()) }).await?;
    let (killed, admin) = kill_leader(&mut dev).await?;
    import(&admin, 1).await?;
    dev.run(killed).await?;
    shopnode_tests::dev::signal(first.child.id() as i32, libc::SIGKILL)?;
    import(&admin, 2).await?;
    let path = format!("/admin/v1/webhooks/{}", created["id"].as_str().context("an id")?);
    wait::until("a failure", PATIENCE, || async {
        (admin.get(&path).await.ok()?.json()["status"] == "failing").then_some(())
    })
    .await?;
    lags(&admin, "shopnode_webhook_lag_seconds").await?;
    let second = receive()?;
    import(&admin, 3).await?;
    let (_, admin) = kill_leader(&mut dev).await?;
    import(&admin, 4).await?;

    let sent = BTreeSet::from_iter(feed(&admin, "/admin/v1/events").await?.split_off(before));
    ensure!(sent.len() >= 5_000, "only {} events", sent.len());
    let missing = || sent.difference(&(&first.events() | &second.events())).count();
    let arrived = wait::while_progressing(
        "all events",
        PATIENCE,
        || sent.len() - missing(),
        || async { (missing() == 0).then_some(()) },
    );
    arrived.await.with_context(|| format!("{} events are missing", missing()))?;
    ensure!(
        ![first, second].iter().any(|receiver| receiver.errors().contains("code 401")),
        "a signature was wrong"
    );
    Ok(())
}

#[tokio::test]
async fn a_merchant_moves_in_and_sets_up_an_endpoint_in_a_browser() -> Result<()> {
    turn::busy()?;
    browser::visit_shop(&Dev::empty_with(&[OUTBOUND, UNLIMITED]).await?, "console_integrations_check.py", &[])
        .await
}
