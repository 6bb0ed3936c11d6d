//! Other systems' clients follow a shop: webhook receivers, Kafka consumers and PostgreSQL. Extensions serve one.

mod extensions;
mod guide;
mod kafka;
mod postgres;
mod webhooks;

use std::collections::BTreeSet;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::Value;
use shopnode_tests::api::fresh_key;
use shopnode_tests::{Api, Dev, dev, orders, wait};
use tempfile::NamedTempFile;

const UNLIMITED: (&str, &str) = ("SHOPNODE_RATE_LIMIT__ENABLED", "false");
/// These tests name no host but loopback.
const OUTBOUND: (&str, &str) = ("SHOPNODE_OUTBOUND__ENABLED", "true");
const PATIENCE: Duration = Duration::from_secs(120);

/// A program in the background. Dropping it ends its process group.
struct Program {
    child: Child,
    output: NamedTempFile,
    errors: NamedTempFile,
}

impl Program {
    fn start(command: &mut Command) -> Result<Program> {
        let output = NamedTempFile::new()?;
        let errors = NamedTempFile::new()?;
        let command =
            command.stdin(Stdio::null()).stdout(output.reopen()?).stderr(errors.reopen()?).process_group(0);
        Ok(Program {
            child: command.spawn().with_context(|| format!("{:?}", command.get_program()))?,
            output,
            errors,
        })
    }

    fn output(&self) -> String {
        std::fs::read_to_string(&self.output).unwrap_or_default()
    }

    fn errors(&self) -> String {
        std::fs::read_to_string(&self.errors).unwrap_or_default()
    }

    /// Returns the ids of the events that it has printed.
    fn events(&self) -> BTreeSet<String> {
        self.output()
            .split(|c: char| !c.is_alphanumeric() && c != '_')
            .filter(|word| word.starts_with("evt_"))
            .map(str::to_owned)
            .collect()
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let _ = dev::signal(-(self.child.id() as i32), libc::SIGKILL);
        let _ = self.child.wait();
    }
}

/// Returns the ids of the events at a path of the feed.
async fn feed(admin: &Api, path: &str) -> Result<Vec<String>> {
    let mut ids = Vec::new();
    let mut after = Value::from(0);
    loop {
        let mut page = admin.get(&format!("{path}?after={after}&limit=100")).await?.expect(200)?;
        ids.extend(
            page["data"]
                .as_array()
                .into_iter()
                .flatten()
                .filter_map(|event| event["id"].as_str().map(str::to_owned)),
        );
        after = page["next_after"].take();
        if page["more"] != true {
            return Ok(ids);
        }
    }
}

/// Repeats a request until the cluster has accepted it.
async fn insist(admin: &Api, path: &str, body: &Value) -> Result<Value> {
    let key = fresh_key();
    let response = wait::until(path, PATIENCE, || async {
        admin
            .post_with_key(path, body, &key)
            .await
            .ok()
            .filter(|response| response.status < 500 && response.status != 409)
    });
    let response = response.await?;
    anyhow::ensure!(response.status < 300, "{path}: {response:?}");
    Ok(response.json())
}

/// Places orders, and waits until they are paid.
async fn buy(admin: &Api, count: usize) -> Result<()> {
    let mut placed = Vec::new();
    for _ in 0..count {
        placed.push(
            insist(admin, "/store/v1/orders", &orders::order("TEA-01-1", 1, "sandbox", "card_ok")).await?,
        );
    }
    for order in placed {
        let path = format!("/admin/v1/orders/{}", order["id"].as_str().context("an id")?);
        wait::until("a payment", PATIENCE, || async {
            (admin.get(&path).await.ok()?.json()["payment_status"] == "paid").then_some(())
        })
        .await?;
    }
    Ok(())
}

/// Waits until a series of a metric is above 0.
async fn lags(admin: &Api, metric: &str) -> Result<()> {
    wait::until(metric, PATIENCE, || async {
        let text = admin.get("/metrics").await.ok()?.text;
        text.lines().any(|line| line.starts_with(metric) && !line.ends_with(" 0")).then_some(())
    })
    .await
}

/// Kills the leader. Returns its position, and a client of another node.
async fn kill_leader(dev: &mut Dev) -> Result<(usize, Api)> {
    let leader = dev.leader().await?;
    dev.kill(leader).await?;
    Ok((leader, dev.admin_at((leader + 1) % 3)))
}
