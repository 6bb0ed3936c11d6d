//! A restored shop does not repeat charges or refunds that the old shop made after the backup. This holds
//! even when the processor has forgotten the keys of those calls. The processor's own ledger is the proof.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use shopnode_tests::backups::{Destination, Restored, findings};
use shopnode_tests::processor::{self, control, did};
use shopnode_tests::{Api, Dev, orders, wait};

use crate::archive::has_finding;

const WORKERS: &str = "SHOPNODE_WORKERS__ENABLED";

/// A shop that can make backups, with 20 units of TEA-1.
struct Old {
    dev: Dev,
    destination: Destination,
}

/// The shop that was restored from the backup, with the same processor.
struct New {
    api: Api,
    restored: Restored,
}

impl Old {
    async fn new() -> Result<Self> {
        let destination = Destination::new()?;
        let dev = Dev::empty_with(&destination.environment()).await?;
        orders::sell(&dev.admin(), "TEA-1", 20).await?;
        control(&dev, &json!({"webhooks": {"mode": "off"}})).await?;
        Ok(Self { dev, destination })
    }

    /// Places an order of two units, 19.98 EUR. Returns the ids of the order and its payment.
    async fn place(&self) -> Result<(String, String)> {
        let body = orders::order("TEA-1", 2, "sandbox", "card_ok");
        let placed = self.dev.admin().post("/store/v1/orders", &body).await?.expect(201)?;
        let text = |value: &Value| value.as_str().map(str::to_owned).context("an id");
        Ok((text(&placed["id"])?, text(&placed["payment_attempt"]["id"])?))
    }

    async fn dispute(&self, order: &str, status: &str) -> Result<()> {
        let ledger = orders::ledger(&self.dev).await?;
        let charge = ledger.iter().find(|entry| entry["metadata"]["order"] == order).context("a charge")?;
        let change = json!({"dispute": {"payment_intent": charge["payment_intent"], "status": status}});
        control(&self.dev, &change).await.map(drop)
    }

    async fn again(&mut self, workers: bool) -> Result<()> {
        self.dev.kill_node().await?;
        self.dev.set_environment(WORKERS, if workers { "true" } else { "false" });
        self.dev.run_node().await
    }

    async fn back_up(&self) -> Result<String> {
        let admin = self.dev.admin();
        let job = admin.post("/admin/v1/backups", &json!({})).await?.expect(202)?;
        let path = format!("/admin/v1/jobs/{}", job["id"].as_str().context("a job's id")?);
        let ended = wait::until("the backup to be made", Duration::from_secs(60), || async {
            admin.get(&path).await.ok().map(|answer| answer.json()).filter(|job| job["status"] != "running")
        });
        let ended = ended.await?;
        ensure!(ended["status"] == "completed", "{ended:#}");
        Ok(self.destination.lone_backup()?.display().to_string())
    }

    async fn restore(&self, backup: &str) -> Result<New> {
        let from = ["--from", backup, "--passphrase-file", &self.destination.passphrase];
        let mut restored = Restored::from(&from, &["--revive-revoked"])?;
        Ok(New { api: restored.start(&self.dev, &[]).await?, restored })
    }
}

impl New {
    async fn attempt_is(&self, order: &str, status: &str) -> Result<()> {
        let what = format!("a payment that is {status}");
        let path = format!("/admin/v1/orders/{order}");
        let seen = wait::until(&what, Duration::from_secs(60), || async {
            let view = self.api.get(&path).await.ok()?.json();
            (view["payment_attempt"]["status"] == status).then_some(())
        });
        seen.await.with_context(|| self.restored.log())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_was_done_after_the_backup_is_found_and_not_done_again() -> Result<()> {
    let mut old = Old::new().await?;
    let (paid, paid_payment) = old.place().await?;
    orders::settled(&old.dev.admin(), &paid, "open", "paid").await?;
    let (canceled, canceled_payment) = old.place().await?;
    orders::settled(&old.dev.admin(), &canceled, "open", "paid").await?;
    let (edited, _) = old.place().await?;
    orders::settled(&old.dev.admin(), &edited, "open", "paid").await?;
    // The backup has a payment and a refund that were not sent yet.
    old.again(false).await?;
    let (created, _) = old.place().await?;
    let refund = json!({"amount": {"amount": 500, "currency": "EUR"}});
    let path = format!("/admin/v1/payments/{paid_payment}/refunds");
    let asked = old.dev.admin().post(&path, &refund).await?;
    ensure!(matches!(asked.status, 201 | 202), "{}", asked.text);
    let backup = old.back_up().await?;
    old.again(true).await?;
    orders::settled(&old.dev.admin(), &created, "open", "paid").await?;
    processor::has_done(&old.dev, &paid, "refund").await?;
    // It has no trace of this order and this refund.
    let (lost, lost_payment) = old.place().await?;
    processor::has_done(&old.dev, &lost, "charge").await?;
    old.dev.admin().post(&format!("/admin/v1/payments/{canceled_payment}/refunds"), &refund).await?;
    processor::has_done(&old.dev, &canceled, "refund").await?;
    // Nor of this edit and its payment.
    let edits = format!("/admin/v1/orders/{edited}/edits");
    let edit = json!({"add": [{"sku": "TEA-1", "quantity": 1}]});
    old.dev.admin().post(&edits, &edit).await?.expect(200)?;
    let card = json!({"provider": "sandbox", "method": "card_ok"});
    old.dev.admin().post(&format!("/store/v1/orders/{edited}/payment-attempts"), &card).await?;
    orders::settled(&old.dev.admin(), &edited, "open", "paid").await?;
    old.dev.kill_node().await?;

    // Days later the processor has forgotten the keys. While it answers no look-up, the shop sends no call.
    let reads_fail =
        json!({"forget_keys": true, "faults": [{"fault": "error_before", "on": "read", "times": 10_000}]});
    control(&old.dev, &reads_fail).await?;
    let new = old.restore(&backup).await?;
    new.attempt_is(&created, "unknown").await?;
    did(&old.dev, &created, &["charge 1998"]).await?;

    new.api.post(&format!("/admin/v1/orders/{canceled}/cancel"), &json!({})).await?;
    findings(&new.api, "the comparison to wait", |found| has_finding(found, "payments_unreconciled")).await?;

    control(&old.dev, &json!({"clear_faults": true})).await?;
    new.attempt_is(&created, "captured").await?;
    orders::settled(&new.api, &created, "open", "paid").await?;
    orders::settled(&new.api, &paid, "open", "partially_refunded").await?;
    did(&old.dev, &created, &["charge 1998"]).await?;
    did(&old.dev, &paid, &["charge 1998", "refund 500"]).await?;
    orders::settled(&new.api, &canceled, "canceled", "refunded").await?;
    did(&old.dev, &canceled, &["charge 1998", "refund 500", "refund 1498"]).await?;
    findings(&new.api, "the lost charge", |found| {
        has_finding(found, "payment_unmatched") && !has_finding(found, "payments_unreconciled")
    })
    .await?;
    new.api.post(&edits, &edit).await?.expect(200)?;
    orders::settled(&new.api, &edited, "open", "paid").await?;
    did(&old.dev, &edited, &["charge 1998", "charge 999"]).await?;
    let unmatched = new.api.get("/admin/v1/payments/unmatched").await?.json()["data"].take();
    ensure!(unmatched[0]["payment_id"] == lost_payment && unmatched[1].is_null(), "{unmatched:#}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_was_never_sent_is_sent_once_and_disputes_catch_up() -> Result<()> {
    let mut old = Old::new().await?;
    let (won, _) = old.place().await?;
    let (disputed, _) = old.place().await?;
    for order in [&won, &disputed] {
        orders::settled(&old.dev.admin(), order, "open", "paid").await?;
    }
    control(&old.dev, &json!({"webhooks": {"mode": "deliver"}})).await?;
    old.dispute(&won, "needs_response").await?;
    orders::settled(&old.dev.admin(), &won, "open", "disputed").await?;
    control(&old.dev, &json!({"webhooks": {"mode": "off"}})).await?;
    old.again(false).await?;
    let (order, _) = old.place().await?;
    let backup = old.back_up().await?;
    old.dev.kill_node().await?;
    did(&old.dev, &order, &[]).await?;
    old.dispute(&won, "won").await?;
    old.dispute(&disputed, "needs_response").await?;
    let new = old.restore(&backup).await?;
    new.attempt_is(&order, "captured").await?;
    did(&old.dev, &order, &["charge 1998"]).await?;
    orders::settled(&new.api, &won, "open", "paid").await?;
    orders::settled(&new.api, &disputed, "open", "disputed").await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refund_in_the_dashboard_reaches_its_order_with_or_without_a_webhook() -> Result<()> {
    let shop = Old::new().await?;
    let dev = &shop.dev;
    let admin = shop.dev.admin();
    for (mode, status) in [("off", "paid"), ("deliver", "partially_refunded")] {
        control(dev, &json!({"webhooks": {"mode": mode}})).await?;
        let (order, _) = shop.place().await?;
        orders::settled(&admin, &order, "open", "paid").await?;
        let charge = orders::ledger(dev).await?.pop().context("a charge")?;
        let intent = charge["payment_intent"].as_str().context("an id")?;
        processor::call(dev, "/v1/refunds", &[("payment_intent", intent), ("amount", "500")]).await?;
        orders::settled(&admin, &order, "open", status).await?;
        admin.post(&format!("/admin/v1/orders/{order}/cancel"), &json!({})).await?;
        orders::settled(&admin, &order, "canceled", "refunded").await?;
        did(dev, &order, &["charge 1998", "refund 1498"]).await?;
    }
    Ok(())
}
