//! Destinations with more than one timeline: those of earlier restores, and those of other shops.

use std::process::Command;

use anyhow::{Result, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::backups::{Destination, Restored, archived, findings, mark};
use shopnode_tests::shopctl::{Ran, shopctl};
use shopnode_tests::{Api, Dev, api, dev, orders};

use crate::archive::{buy_and_pay, has_finding, text};

async fn send(shop: &Api, method: Method, path: &str, body: Value) -> Result<Value> {
    let (name, value) = if method == Method::PATCH {
        ("If-Match", "*".to_owned())
    } else {
        ("Idempotency-Key", api::fresh_key())
    };
    let request = shop.request(method, &format!("/admin/v1/{path}")).header(name, value);
    let response = api::answer(if body.is_null() { request } else { request.json(&body) }).await?;
    ensure!(response.status < 300, "{path}: {}", response.text);
    Ok(response.json())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_any_later_timeline_took_away_stays_away() -> Result<()> {
    let destination = Destination::new()?;
    let dev = Dev::empty_with(
        &[&destination.environment()[..], &[("SHOPNODE_OUTBOUND__ENABLED", "true")]].concat(),
    )
    .await?;
    let old = dev.admin();
    orders::sell(&old, "TEA-1", 100).await?;
    let create = async |path: &str, body| text(&send(&old, Method::POST, path, body).await?["id"]);
    let hook = || json!({"url": format!("http://{}/healthz", dev.node().http.trim_start_matches("http://")), "events": ["dispute.*"]});
    let deleted = create("webhooks", hook()).await?;
    let rotated = create("webhooks", hook()).await?;
    let ada = create("customers", json!({"email": "ada@example.com"})).await?;
    let eve = create("customers", json!({"email": "eve@example.com"})).await?;
    let ada = format!("customers/{ada}");
    let consent = |email| json!({"internal": {"marketing": {"email": email}}});
    send(&old, Method::PATCH, &ada, consent(true)).await?;
    send(&old, Method::PUT, "roles/packer", json!({"scopes": ["orders:read", "orders:write"]})).await?;
    let scopes = json!({"name": "partner", "scopes": ["catalog:read"]});
    let client = text(&send(&old, Method::POST, "clients", scopes.clone()).await?["client_id"])?;
    let key = send(&old, Method::POST, &format!("clients/{client}/keys"), scopes).await?;
    let order = buy_and_pay(&old).await?;
    let order_path = format!("orders/{}", text(&order["id"])?);
    let leak = json!({"name": "leak", "code": "LEAK", "kind": "order_percentage", "percent": "90"});
    send(&old, Method::PUT, "promotions/leak", leak).await?;
    let notes = format!("{order_path}/notes");
    send(&old, Method::POST, &notes, json!({"text": "indiscreet"})).await?;
    send(&old, Method::PATCH, &ada, json!({"phone": "+4915112345678"})).await?;
    send(&old, Method::PATCH, &ada, json!({"terms": {"group": "trade"}})).await?;
    let purchase = orders::order("TEA-1", 1, "sandbox", "card_ok");
    let mistyped = old.with_token(None).post("/store/v1/orders", &purchase).await?.json();
    let corrected = text(&mistyped["id"])?;
    let token = text(&mistyped["order_token"])?;
    orders::settled(&old, &corrected, "open", "paid").await?;
    let follow_link = async |shop: &Api| {
        let request = shop.with_token(None).request(Method::GET, &format!("/store/v1/orders/{corrected}"));
        api::answer(request.header("Shopnode-Order-Token", &token)).await
    };
    follow_link(&old).await?.expect(200)?;
    archived(&old, 1).await?;
    let point = mark(&old).await?.to_string();

    send(&old, Method::DELETE, &format!("webhooks/{deleted}"), Value::Null).await?;
    send(&old, Method::POST, &format!("webhooks/{rotated}/secret/rotate"), json!({})).await?;
    send(&old, Method::PATCH, &ada, consent(false)).await?;
    send(&old, Method::PUT, "roles/packer", json!({"scopes": ["orders:read", "staff:write"]})).await?;
    send(&old, Method::POST, &format!("{order_path}/fulfilments"), json!({})).await?;
    let returned =
        create(&format!("{order_path}/returns"), json!({"lines": [{"line": 0, "quantity": 1}]})).await?;
    send(&old, Method::DELETE, "promotions/leak", Value::Null).await?;
    send(&old, Method::DELETE, &format!("{notes}/1"), Value::Null).await?;
    send(&old, Method::PATCH, &ada, json!({"phone": null})).await?;
    let declaration =
        json!({"name": "Ada", "email": order["email"], "contract": order["number"].to_string()});
    ensure!(old.post("/store/v1/withdrawals", &declaration).await?.status < 300);
    send(&old, Method::PATCH, &ada, json!({"terms": {"group": "retail"}})).await?;
    send(&old, Method::PATCH, &format!("orders/{corrected}/contact"), json!({"email": "right@example.com"}))
        .await?;
    let hidden =
        json!({"hidden_from_public": "prices", "wholesale_groups": ["trade"], "store_name": "Mistake"});
    send(&old, Method::PATCH, "settings", hidden).await?;
    archived(&old, mark(&old).await?).await?;

    // The old cluster keeps running.
    let mut first = Restored::from(&destination.arguments(), &[])?;
    let new = first.start(&dev, &destination.environment()).await?;
    archived(&new, 1).await?;
    send(&new, Method::POST, &format!("customers/{eve}/erase"), json!({})).await?;
    send(&new, Method::DELETE, &format!("keys/{}", text(&key["id"])?), Value::Null).await?;
    for shop in [&old, &new] {
        archived(shop, mark(shop).await?).await?;
    }
    for shop in [&old, &new] {
        findings(shop, "the other cluster", |found| has_finding(found, "shop_runs_twice")).await?;
    }
    drop(first);

    let mut second = Restored::from(&destination.arguments(), &["--until-index", &point])?;
    let shop = second.start(&dev, &[]).await?;
    let get = async |path| send(&shop, Method::GET, path, Value::Null).await;
    shop.with_token(key["key"].as_str()).get("/admin/v1/products").await?.expect(401)?;
    ensure!(!get("customers").await?.to_string().contains("eve@"), "an erasure is undone");
    ensure!(get(&ada).await?["internal"]["marketing"]["email"] == false);
    let hooks = get("webhooks").await?["data"].take();
    ensure!(hooks[0]["id"] == rotated && hooks[0]["revision"] == 2 && hooks[1].is_null(), "{hooks:#}");
    let roles = get("roles").await?["data"].take();
    let role = roles.as_array().into_iter().flatten().find(|role| role["name"] == "packer");
    ensure!(role.is_some_and(|role| role["scopes"] == json!(["orders:read"])), "{roles:#}");
    ensure!(get("promotions/leak").await?.to_string().contains(r#""paused":true"#));
    ensure!(get(&ada).await?["phone"].is_null());
    ensure!(get(&ada).await?["terms"]["group"].is_null());
    ensure!(get("settings").await?["hidden_from_public"] == "prices");
    follow_link(&shop).await?.expect(404)?;
    let noted = get(&notes).await?.to_string();
    ensure!(!noted.contains("indiscreet") && noted.contains("A restore discarded"), "{noted}");
    let report = text(&get("backups/last-restore").await?["report"])?;
    for named in ["declared for #", "--rehearse", &returned, &deleted, &eve, "role packer", "shipped 1"] {
        ensure!(report.contains(named) && !report.contains("could not"), "{named}:\n{report}");
    }
    for words in [
        "shop: store name",
        "changed the shop's settings: 1",
        "(hidden from public",
        "left the group trade",
        "membership of the group retail",
        "settings: last changed at",
    ] {
        ensure!(report.contains(words), "{words}:\n{report}");
    }
    let page = shop.get("/console/restore").await?.text;
    ensure!(page.contains(&returned) && !page.contains("Long lists"), "{page}");
    ensure!(shop.get("/console").await?.text.contains("The shop was restored"));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_passphrase_is_enough_to_find_and_restore_one_of_two_shops() -> Result<()> {
    let destination = Destination::new()?;
    let environment = [&destination.environment()[..], &[("SHOPNODE_BACKUP__KEEP", "1")]].concat();
    let back_up =
        |dev: &Dev| shopctl(&[("SHOPNODE_DEV_JSON", &dev.home())], &["backup", "create"], "")?.done();
    let mut dev = Dev::empty_with(&environment).await?;
    let old = dev.admin();
    orders::sell(&old, "TEA-1", 100).await?;
    back_up(&dev)?;
    let file = destination.only_backup()?;
    let former = Destination::new()?;
    let first = findings(&old, "a backup", |found| found["archive"]["backup_at"].is_string()).await?;
    let order = text(&buy_and_pay(&old).await?["id"])?;
    std::fs::write(&destination.passphrase, "correct horse batery staple")?;
    findings(&old, "a new backup", |found| {
        found["archive"]["backup_at"].as_str() > first["archive"]["backup_at"].as_str()
    })
    .await?;
    let mistake = mark(&old).await?;
    archived(&old, mistake).await?;
    dev.kill_node().await?;
    let from = ["--from", &destination.directory, "--passphrase-file", &former.passphrase];
    let refused = Restored::try_from(&from, &[])?.ran;
    ensure!(refused.code == 1 && refused.stderr.contains("newest passphrase"), "{}", refused.stderr);
    let timeline = Restored::from(&destination.arguments(), &[])?.word_after("of timeline")?.to_owned();

    let empty = Dev::empty_with(&environment).await?;
    ensure!(back_up(&empty)?.contains("another shop's: 1") && file.exists());
    findings(&empty.admin(), "the other shop", |found| has_finding(found, "backup_destination_shared"))
        .await?;
    drop(empty);
    let Ran { code, stderr, .. } = Restored::try_from(&destination.arguments(), &[])?.ran;
    ensure!(
        code == 1 && ["orders: 1,", "orders: 0,", &timeline].iter().all(|part| stderr.contains(part)),
        "{stderr}"
    );
    let archive = |verb| {
        let mut command = Command::new(dev::binary("shopnode")?);
        Ran::of(
            command
                .args(["archive", verb, "--timeline", &timeline])
                .args(destination.arguments())
                .output()?,
        )?
        .done()
    };
    let changes = archive("audit")?;
    ensure!(changes.lines().nth(1).is_some_and(|line| line.contains(&format!(" {mistake} "))), "{changes}");
    ensure!(archive("config")?.contains("\nbackup.keep = 1\n"));
    let mut restored =
        Restored::from(&destination.arguments(), &["--timeline", &timeline, "--new-admin-key"])?;
    let shop = restored.start(&dev, &[]).await?.with_token(Some(restored.ran.stdout.trim()));
    orders::settled(&shop, &order, "open", "paid").await.map(drop)
}
