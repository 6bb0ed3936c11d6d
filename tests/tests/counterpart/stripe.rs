//! Checks that a real Stripe-compatible server and Stripe's own SDK agree with the shop about payments and
//! refunds.

use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use shopnode_tests::node::{Peer, counterpart, python};
use shopnode_tests::{Dev, Node, orders, ports, processor, wait};

fn sdk(base: &str, arguments: &[&str]) -> Result<String> {
    let output =
        Command::new(python()?).arg(counterpart("stripe_check.py")).arg(base).args(arguments).output()?;
    anyhow::ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?.trim().to_owned())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_is_charged_and_refunded_over_the_real_protocol() -> Result<()> {
    let port = ports::free_port()?;
    let child = Command::new(python()?)
        .args(["-m", "localstripe", "--port", &port.to_string(), "--from-scratch"])
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()?;
    let _processor = Peer::on_port(child, port).await?;
    let base = format!("http://127.0.0.1:{port}");

    let secrets = tempfile::tempdir()?;
    let secret = |name: &str, text: &str| -> Result<String> {
        let path = secrets.path().join(name);
        let mut file = std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(&path)?;
        file.write_all(text.as_bytes())?;
        Ok(path.display().to_string())
    };
    let node = Node::start(&[
        ("SHOPNODE_PAYMENTS__STRIPE__BASE_URL", base.clone()),
        ("SHOPNODE_PAYMENTS__STRIPE__KEY_FILE", secret("stripe.key", "sk_test_12345\n")?),
        ("SHOPNODE_PAYMENTS__STRIPE__WEBHOOK_SECRET_FILE", secret("stripe.webhook", "whsec_unused\n")?),
    ])
    .await?;
    let admin = &node.api;
    orders::sell(admin, "TEA-1", 5).await?;

    let method = sdk(&base, &["method"])?;
    let order =
        admin.post("/store/v1/orders", &orders::order("TEA-1", 2, "stripe", &method)).await?.expect(201)?;
    let id = order["id"].as_str().context("id")?;
    orders::settled(admin, id, "open", "paid").await.with_context(|| node.output())?;
    let intents: Vec<Value> = serde_json::from_str(&sdk(&base, &["list"])?)?;
    let ours: Vec<&Value> = intents.iter().filter(|intent| intent["metadata"]["order"] == id).collect();
    assert_eq!(ours.len(), 1, "{intents:#?}");
    assert_eq!((&ours[0]["amount"], &ours[0]["status"]), (&json!(1998), &json!("succeeded")));

    let payment = order["payment_attempt"]["id"].as_str().context("payment id")?;
    let refund = json!({"amount": {"amount": 1998, "currency": "EUR"}});
    let refunded = admin.post(&format!("/admin/v1/payments/{payment}/refunds"), &refund).await?;
    anyhow::ensure!(matches!(refunded.status, 201 | 202), "{}", refunded.text);
    orders::settled(admin, id, "open", "refunded").await.with_context(|| node.output())?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_sdk_reads_the_checkout_sessions_of_the_sandbox() -> Result<()> {
    let dev = Dev::empty().await?;
    let admin = dev.admin();
    orders::sell(&admin, "TEA-1", 5).await?;
    let mut attempts = Vec::new();
    for _ in 0..2 {
        let body = orders::order("TEA-1", 2, "sandbox", "checkout");
        let order = admin.post("/store/v1/orders", &body).await?.expect(201)?;
        let path = format!("/admin/v1/orders/{}", order["id"].as_str().context("id")?);
        let attempt = wait::until("the hosted page", Duration::from_secs(30), || async {
            let attempt = admin.get(&path).await.ok()?.json()["payment_attempt"].take();
            (attempt["status"] == "requires_action").then_some(attempt)
        });
        attempts.push(attempt.await?);
    }
    processor::press(&attempts[0], "pay").await?;

    let page = attempts[0]["next_action"]["url"].as_str().context("url")?;
    let (base, _) = page.split_once("/sandbox/").context("a page of the sandbox")?;
    let mut key = tempfile::NamedTempFile::new()?;
    key.write_all(dev.secret("sandbox-key")?.as_bytes())?;
    let sessions: Vec<Value> =
        serde_json::from_str(&sdk(base, &["sessions", &key.path().to_string_lossy()])?)?;
    let [open, paid] = &sessions[..] else { anyhow::bail!("{sessions:#?}") };
    assert_eq!((&open["url"], &open["payment_intent"]), (&attempts[1]["next_action"]["url"], &Value::Null));
    assert_eq!((&paid["status"], &paid["payment_status"]), (&json!("complete"), &json!("paid")));
    assert_eq!((&paid["amount_total"], &paid["customer_email"]), (&json!(1998), &json!("ada@example.com")));
    let metadata = json!({"attempt": attempts[0]["id"], "order": attempts[0]["order_id"]});
    assert_eq!((&paid["metadata"], &paid["payment_intent"]["metadata"]), (&metadata, &metadata));
    Ok(())
}
