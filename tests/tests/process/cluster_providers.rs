//! A Stripe key and a mail server that are entered at one node work on all of them, without a restart.

use std::time::Duration;

use anyhow::{Context, Result};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::{Dev, api, orders, wait};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn entered_providers_charge_and_mail_on_every_node() -> Result<()> {
    // An entered server counts as outbound. This shop has no other address to call than its own mail catcher.
    let without_mail = [
        ("SHOPNODE_MAIL__SMTP_URL", ""),
        ("SHOPNODE_OUTBOUND__ENABLED", "true"),
        ("SHOPNODE_OUTBOUND__ALLOWED_NETWORKS", "127.0.0.1/32"),
    ];
    let dev = Dev::cluster(3, &without_mail).await?;
    let admin = dev.admin();
    let config = std::fs::read_to_string(dev.node().data.join("config.toml"))?;
    let port = config.split("smtp_url = \"smtp://127.0.0.1:").nth(1).and_then(|rest| rest.split('"').next());
    let port: u16 = port.context("the mail catcher's port")?.parse()?;
    let key = dev.secret("sandbox-key")?;
    admin.post("/admin/v1/email/test", &json!({"to": "eve@example.com"})).await?.expect(409)?;
    for (method, path, body) in [
        (Method::PATCH, "providers/stripe", json!({"secret_key": key})),
        (Method::PUT, "providers/smtp", json!({"host": "127.0.0.1", "port": port, "security": "none"})),
        (Method::PATCH, "email", json!({"texts": {"confirmed": {"en": {"subject": "Thanks for {number}"}}}})),
    ] {
        let request = admin.request(method, &format!("/admin/v1/{path}")).header("If-Match", "*");
        api::answer(request.json(&body)).await?.expect(200)?;
    }
    orders::sell(&admin, "TEA-1", 10).await?;
    for node in (0..3).map(|place| dev.admin_at(place)) {
        node.post("/admin/v1/providers/stripe/check", &json!({})).await?.expect(200)?;
        let tested =
            node.post("/admin/v1/email/test", &json!({"to": "eve@example.com"})).await?.expect(200)?;
        assert_eq!(tested["is_sent"], true, "{tested}");
        let order = node
            .post("/store/v1/orders", &orders::order("TEA-1", 1, "stripe", "card_ok"))
            .await?
            .expect(201)?;
        orders::settled(&node, order["id"].as_str().context("an id")?, "open", "paid").await?;
        let subject = format!("Thanks for {}", order["number"]);
        wait::until(&subject, Duration::from_secs(60), || async {
            let mails = dev.mail().get("/mail").await.ok()?.json();
            mails["data"].as_array()?.iter().any(|mail: &Value| mail["subject"] == subject).then_some(())
        })
        .await?;
    }
    assert!(!dev.log().contains(&key));
    Ok(())
}
