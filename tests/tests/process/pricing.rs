//! Prices with real nodes: a code's limit and a gift card in a rush, and a merchant's files through `shopctl`.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::shopctl::shopctl;
use shopnode_tests::{Api, Dev, api, orders, turn, wait};

const BUYERS: usize = 1_000;
const USES: usize = 100;
const WITHIN: Duration = Duration::from_secs(240);
const PROMOTION: &str = "/admin/v1/promotions/rush";

/// Grows to about 16 seconds, and differs between buyers. A thousand who ask every few seconds leave a slow machine no
/// time for payments, so they would wait for ever.
fn pause(turn: usize) -> Duration {
    static PAUSES: AtomicU64 = AtomicU64::new(0);
    let percent = 50 + PAUSES.fetch_add(1, Ordering::Relaxed) % 100;
    Duration::from_millis((500 << (2 * turn).min(5)) * percent / 100)
}

/// Sends a request to one node after the other until it has an answer that waiting would not change.
async fn ask(nodes: &[Api], path: &str, body: Option<&Value>) -> api::Answer {
    let key = api::fresh_key();
    let mut turn = 0;
    loop {
        let node = &nodes[turn % nodes.len()];
        let answer = match body {
            Some(body) => node.post_with_key(path, body, &key).await,
            None => node.get(path).await,
        };
        match answer {
            Ok(answer)
                if answer.status < 500
                    && answer.header("Retry-After").is_none()
                    && answer.code() != "coupon_held" =>
            {
                return answer;
            }
            _ => tokio::time::sleep(pause(turn)).await,
        }
        turn += 1;
    }
}

/// Returns whether the buyer has paid an order with the code. Every third card is declined: half of those buyers give
/// up, and half pay the same order with another card.
async fn buy(nodes: Vec<Api>, number: usize) -> Result<bool> {
    let card = if number.is_multiple_of(3) { "card_declined" } else { "card_ok" };
    let mut order = orders::order("TEA-1", 1, "sandbox", card);
    order["codes"] = json!(["rush"]);
    let answer = ask(&nodes, "/store/v1/orders", Some(&order)).await;
    if answer.code() == "coupon_exhausted" {
        let uses = ask(&nodes, PROMOTION, None).await.expect(200)?["uses"].take();
        ensure!(uses == json!({"held": 0, "used": USES}), "refused for good at {uses}");
        return Ok(false);
    }
    let path = format!("/store/v1/orders/{}", answer.expect(201)?["id"].as_str().context("an id")?);
    loop {
        let order = ask(&nodes, &path, None).await.expect(200)?;
        if order["payment_status"] == "paid" {
            return Ok(true);
        } else if order["payment_attempt"]["status"] != "declined" {
            tokio::time::sleep(Duration::from_millis(500)).await;
        } else if number.is_multiple_of(2) {
            ask(&nodes, &format!("{path}/cancel"), Some(&json!({}))).await.expect(200)?;
            return Ok(false);
        } else {
            let card = json!({"provider": "sandbox", "method": "card_ok"});
            ask(&nodes, &format!("{path}/payment-attempts"), Some(&card)).await.expect(201)?;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_thousand_buyers_want_a_code_with_a_hundred_uses() -> Result<()> {
    turn::busy()?;
    let mut dev = Dev::cluster(
        3,
        &[("SHOPNODE_RATE_LIMIT__ENABLED", "false"), ("SHOPNODE_PAYMENTS__TIMEOUT_MS", "2000")],
    )
    .await?;
    orders::sell(&dev.admin(), "TEA-1", 10_000).await?;
    let promotion = json!({"name": "rush", "code": "RUSH", "kind": "order_percentage", "percent": "10", "max_uses": USES});
    ensure!(api::answer(dev.admin().request(Method::PUT, PROMOTION).json(&promotion)).await?.status == 204);
    let nodes_from = |first: usize| (0..3).map(|node| dev.admin_at((first + node) % 3)).collect();
    let buyers: tokio::task::JoinSet<_> =
        (0..BUYERS).map(|number| buy(nodes_from(number / 6), number)).collect();
    wait::until("a first payment", WITHIN, || async {
        orders::ledger(&dev).await.ok().filter(|ledger| !ledger.is_empty())
    })
    .await?;
    let leader = dev.leader().await?;
    dev.kill(leader).await?;
    let admin = dev.admin_at((leader + 1) % 3);

    let Ok(ended) = tokio::time::timeout(WITHIN, buyers.join_all()).await else {
        bail!("buyers still wait: {}", admin.get(PROMOTION).await?.text);
    };
    let paid = ended.into_iter().collect::<Result<Vec<_>>>()?.into_iter().filter(|paid| *paid).count();
    let mut charges = orders::ledger(&dev).await?;
    charges.retain(|entry| entry["kind"] == "capture" || entry["kind"] == "charge");
    ensure!((paid, charges.len()) == (USES, USES), "{paid} have paid, {} cards were charged", charges.len());
    ensure!(charges.iter().all(|charge| charge["amount"] == 899), "{charges:#?}");
    let canceled = admin.get("/admin/v1/orders?status=canceled").await?.expect(200)?;
    ensure!(canceled["data"][0].is_object(), "no use was given back");
    Ok(())
}

#[tokio::test]
async fn a_merchant_sets_up_prices_from_files() -> Result<()> {
    let dev = Dev::empty().await?;
    orders::sell(&dev.admin(), "TEA-1", 100).await?;
    orders::enable_manual(&dev.admin()).await?;
    let file = dev.home();
    let ctl = |line: &str, stdin: &str| {
        shopctl(&[("SHOPNODE_DEV_JSON", &file)], &line.split(' ').collect::<Vec<_>>(), stdin)
    };
    let total = || {
        anyhow::Ok(
            ctl("price quote tea-1=5 --to FR --code ten -o json", "")?.json()?["total"]["amount"].take(),
        )
    };
    dev.admin().post("/store/v1/orders", &orders::order("TEA-1", 2, "manual", "")).await?.expect(201)?;

    let promotions = "name,code,kind,percent\nwelcome,TEN,order_percentage,10\n";
    let said = ctl("promotion simulate - --from 2001-01-01", promotions)?.done()?;
    ensure!(said.starts_with("1 of 1 orders, 2.00 EUR less"), "{said}");
    ctl("tax set --one-stop-shop true", "")?.ended(2)?;
    ctl("tax set --home DE", "")?.done()?;
    ensure!(dev.admin().get("/admin/v1/tax").await?.expect(200)?["prices_include_tax"] == true);
    ctl("tax set --home DE --prices-include-tax false --one-stop-shop true", "")?.done()?;
    ctl("promotion import -", promotions)?.done()?;
    ctl("shipping import -", "name;zone;price\npost;DE | FR;4,00 EUR\n")?.done()?;
    ctl("price import -", "sku,list,price,min_quantity\nTEA-1,bulk,8 EUR,5\n")?.done()?;
    for noun in ["price", "promotion", "tax", "shipping"] {
        let exported = ctl(&format!("{noun} export"), "")?.done()?;
        ctl(&format!("{noun} import -"), &exported)?.done()?;
        ensure!(exported.lines().count() > 1 && ctl(&format!("{noun} export"), "")?.done()? == exported);
    }
    let refused = ctl("shipping import -", "name,zone,price\npost,DE,1 EUR\nboat,XX,1 EUR\n")?.ended(2)?;
    ensure!(refused.stderr.contains("row 3, column zone"), "{refused:?}");
    ensure!(total()? == 4800);
    ctl("promotion pause welcome", "")?.done()?;
    ctl("price delete bulk", "")?.done()?;
    ctl("tax delete", "")?.done()?;
    ensure!(total()? == 5395);
    Ok(())
}

fn eur(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

/// Returns the balance of a gift card.
async fn left_on(dev: &Dev, card: &Value) -> Result<Value> {
    let path = format!("/admin/v1/gift-cards/{}", card["id"].as_str().context("an id")?);
    let asked = dev.admin().request(Method::GET, &path).header("Consistency", "linearizable");
    Ok(api::answer(asked).await?.expect(200)?["balance"].take())
}

#[tokio::test]
async fn a_gift_card_pays_no_more_than_it_has_when_the_leader_dies() -> Result<()> {
    let mut dev = Dev::cluster(3, &[]).await?;
    orders::sell(&dev.admin(), "TEA-1", 1_000).await?;
    let card =
        dev.admin().post("/admin/v1/gift-cards", &json!({"amount": eur(40 * 999 + 5)})).await?.expect(201)?;
    let code = card["code"].as_str().context("a code")?;
    let mut buyers = tokio::task::JoinSet::new();
    for number in 0..100 {
        let nodes = [0, 1, 2].map(|step| dev.admin_at((number + step) % 3));
        let order = orders::order("TEA-1", 1, "gift_card", code);
        buyers.spawn(async move {
            tokio::time::sleep(Duration::from_millis(10 * number as u64)).await;
            ask(&nodes, "/store/v1/orders", Some(&order)).await
        });
    }
    let leader = dev.leader().await?;
    let first = buyers.join_next().await.context("a buyer")??;
    dev.kill(leader).await?;
    let mut paid = Vec::new();
    for answer in tokio::time::timeout(WITHIN, buyers.join_all()).await?.into_iter().chain([first]) {
        if answer.code() != "gift_card_not_usable" {
            paid.push(
                answer.expect(201)?["payment_attempt"]["captured"]["amount"].as_i64().context("an amount")?,
            );
        }
    }
    paid.sort_unstable();
    ensure!(paid == [vec![5], vec![999; 40]].concat(), "{paid:?}");
    ensure!(!dev.output().contains(code), "a log has the code");
    Ok(())
}

#[tokio::test]
async fn a_refund_goes_to_the_bank_card_first_and_then_to_the_gift_card() -> Result<()> {
    let dev = Dev::empty().await?;
    let admin = dev.admin();
    let run = |arguments: &[&str]| {
        shopctl(&[("SHOPNODE_DEV_JSON", &dev.home().join("dev.json"))], arguments, "")?.done()
    };
    let variant = json!({"sku": "POT-1", "prices": [eur(8_000)], "details": {"tracks_stock": false}});
    admin
        .post("/admin/v1/products", &json!({"title": "Pot", "status": "published", "variants": [variant]}))
        .await?
        .expect(201)?;
    let card: Value = serde_json::from_str(&run(&["gift-card", "issue", "50EUR", "-o", "json"])?)?;
    let body = orders::order("POT-1", 1, "gift_card", card["code"].as_str().context("a code")?);
    let placed = admin.post("/store/v1/orders", &body).await?.expect(201)?;
    ensure!(
        [&placed["status"], &placed["payment_status"]] == ["pending_payment", "partially_paid"],
        "{placed:#}"
    );
    let id = placed["id"].as_str().context("an id")?;
    let rest = json!({"provider": "sandbox", "method": "card_ok"});
    ensure!(
        admin.post(&format!("/store/v1/orders/{id}/payment-attempts"), &rest).await?.expect(201)?["amount"]
            == eur(3_000)
    );
    orders::settled(&admin, id, "open", "paid").await?;
    ensure!(left_on(&dev, &card).await? == eur(0));

    run(&["order", "refund", id, "--amount", "40EUR"])?;
    let order = wait::until("both refunds", WITHIN, || async {
        let order = admin.get(&format!("/admin/v1/orders/{id}")).await.ok()?.json();
        order["refunds"].as_array()?.iter().all(|refund| refund["status"] == "succeeded").then_some(order)
    });
    let attempts = order.await?["payment_attempts"].take();
    ensure!(
        [&attempts[0]["refunded"], &attempts[1]["refunded"]] == [&eur(1_000), &eur(3_000)],
        "{attempts:#}"
    );
    ensure!(left_on(&dev, &card).await? == eur(1_000));
    let card = card["id"].as_str().context("an id")?;
    ensure!(run(&["gift-card", "get", card])?.contains(id) && run(&["gift-card", "list"])?.contains("10.00"));
    run(&["gift-card", "disable", card])?;
    ensure!(admin.post("/store/v1/orders", &body).await?.text.contains("disabled"));
    let renewed: Value = serde_json::from_str(&run(&["gift-card", "renew", card, "-o", "json"])?)?;
    ensure!(admin.post("/store/v1/orders", &body).await?.text.contains("no gift card has this code"));
    let body = orders::order("POT-1", 1, "gift_card", renewed["code"].as_str().context("a code")?);
    ensure!(
        admin.post("/store/v1/orders", &body).await?.expect(201)?["payment_attempt"]["captured"]
            == eur(1_000)
    );
    wait::until("a mail that names the gift card", WITHIN, || async {
        let mails = dev.mail().get("/mail").await.ok()?.json();
        for number in mails["data"].as_array()?.iter().map(|mail| &mail["number"]) {
            if dev.mail().get(&format!("/mail/{number}")).await.ok()?.text.contains("back on your gift card")
            {
                return Some(());
            }
        }
        None
    })
    .await?;
    Ok(())
}
