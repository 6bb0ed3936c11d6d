//! A limited release on three nodes: four times as many signed-in buyers as units, one each, and the leader is killed.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures::future::try_join_all;
use futures::{StreamExt, TryStreamExt, stream};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::{Answer, Api, Dev, api, orders, soak, turn, wait};
use tokio::sync::Notify;

const PATIENCE: Duration = Duration::from_secs(120);
/// Buyers who order at the same time, each at all three nodes.
const AT_ONCE: usize = 16;
/// Buyers who sign in at the same time. The mail catcher keeps only the latest emails.
const BATCH: usize = 100;

struct Buyer {
    session: String,
    ticket: String,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_unit_of_a_limited_release_goes_to_another_buyer_although_the_leader_is_killed() -> Result<()> {
    turn::busy()?;
    let units: usize = soak::size(50, 500);
    let mut dev = Dev::cluster(3, &[("SHOPNODE_RATE_LIMIT__ENABLED", "false")]).await?;
    let nodes = Vec::from_iter((0..3).map(|place| dev.admin_at(place)));
    orders::sell(&nodes[0], "DROP", units.try_into()?).await?;
    orders::sell(&nodes[0], "OTHER", 10).await?;
    let mut sessions = Vec::new();
    for first in (0..4 * units).step_by(BATCH) {
        sessions.extend(sign_in(&dev, &nodes, first).await?);
    }
    let buyers = queue_up(&nodes, sessions).await?;

    let acknowledged = RefCell::new(BTreeMap::new());
    let halfway = Notify::new();
    let buy = async |(number, buyer): (usize, &Buyer)| {
        for answer in try_join_all((0..3).map(|node| order(&nodes, node, buyer, "DROP"))).await? {
            if !["customer_limit_exceeded", "out_of_stock"].contains(&answer.code().as_str()) {
                let earlier = acknowledged.borrow_mut().insert(number, text(&answer.expect(201)?["id"])?);
                ensure!(earlier.is_none(), "buyer {number} has two orders");
            }
        }
        if acknowledged.borrow().len() >= units / 3 {
            halfway.notify_one();
        }
        anyhow::Ok(())
    };
    let leader = dev.leader().await?;
    let failure = async {
        tokio::time::timeout(PATIENCE, halfway.notified()).await?;
        let sold = acknowledged.borrow().len();
        dev.kill(leader).await.map(|()| sold)
    };
    let sale = stream::iter(buyers.iter().enumerate()).map(Ok).try_for_each_concurrent(AT_ONCE, &buy);
    let (sold_before, ()) = tokio::try_join!(failure, sale)?;
    ensure!(sold_before + AT_ONCE < units, "the leader was killed too late: after {sold_before} orders");

    let acknowledged = acknowledged.into_inner();
    println!(
        "{} buyers, {} orders, {sold_before} before the leader was killed",
        buyers.len(),
        acknowledged.len()
    );
    ensure!(acknowledged.len() == units);
    dev.run(leader).await?;
    for node in &nodes {
        let stored = customers_by_order(node).await?;
        ensure!(stored.keys().eq(BTreeSet::from_iter(acknowledged.values())), "{stored:?} {acknowledged:?}");
        ensure!(BTreeSet::from_iter(stored.values()).len() == units, "{stored:?}");
        ensure!(orders::stock(node, "DROP").await?["available"] == 0);
    }

    // On every node, a ticket serves its buyer again, and nobody else.
    let number = *acknowledged.keys().next().context("a buyer")?;
    let friend = Buyer { session: buyers[number + 1].session.clone(), ticket: buyers[number].ticket.clone() };
    for node in 0..3 {
        let refused = order(&nodes, node, &friend, "OTHER").await?;
        ensure!(refused.code() == "in_waiting_room", "{refused:?}");
        order(&nodes, node, &buyers[number], "OTHER").await?.expect(201)?;
    }
    Ok(())
}

/// Returns the session tokens of a batch of new customers.
async fn sign_in(dev: &Dev, nodes: &[Api], first: usize) -> Result<Vec<String>> {
    let guest = nodes[first % 3].with_token(None);
    let post = async |path: &str, body: Value, status| guest.served(path, Some(&body)).await?.expect(status);
    let emails = Vec::from_iter((first..first + BATCH).map(|number| format!("buyer{number}@example.com")));
    let devices =
        try_join_all(emails.iter().map(|email| post("/store/v1/session/code", json!({"email": email}), 202)))
            .await?;
    let codes: Vec<String> = wait::until("the codes", PATIENCE, || async {
        tokio::time::sleep(Duration::from_millis(200)).await;
        let mails = dev.mail().get("/mail").await.ok()?.json();
        let code = |email: &String| {
            let mail = mails["data"].as_array()?.iter().rfind(|mail| mail["to"][0] == *email)?;
            Some(mail["subject"].as_str()?.split(' ').next()?.to_owned())
        };
        emails.iter().map(code).collect()
    })
    .await?;
    let typed = devices.iter().zip(codes).map(|(device, code)| {
        post("/store/v1/session", json!({"code": code, "device_token": device["device_token"]}), 201)
    });
    try_join_all(typed).await?.iter().map(|session| text(&session["session_token"])).collect()
}

/// Lets everybody wait for the release, and then brings it forward to now.
async fn queue_up(nodes: &[Api], sessions: Vec<String>) -> Result<Vec<Buyer>> {
    let release_at = async |at: &Value| {
        let details = json!({"details": {"max_per_customer": 1, "available_from": at}});
        orders::patch(&nodes[0], "/admin/v1/products/drop", &details).await?;
        let room = json!({"admitted_per_minute": 100_000, "starts_at": at, "random_order": true, "one_buyer_per_ticket": true});
        api::answer(nodes[0].request(Method::PUT, "/admin/v1/guard/waiting-room").json(&room))
            .await?
            .expect(204)?;
        // A node that shows the rules also uses them.
        try_join_all(nodes.iter().map(|node| node.served("/admin/v1/guard/rules", None))).await
    };
    release_at(&Value::Null).await?;
    // This ticket tells the shop's time now, and in 15 minutes.
    let clock = nodes[0].get("/store/v1/waiting-room").await?.expect(200)?;
    release_at(&clock["expires_at"]).await?;
    let buyers = stream::iter(sessions.into_iter().enumerate()).map(|(number, session)| async move {
        let place =
            nodes[number % 3].with_token(None).served("/store/v1/waiting-room", None).await?.expect(200)?;
        ensure!(place["awaits_draw"] == true, "{place}");
        Ok(Buyer { session, ticket: text(&place["ticket"])? })
    });
    let buyers: Vec<Buyer> = buyers.buffered(BATCH).try_collect().await?;
    release_at(&clock["admitted_at"]).await?;
    for buyer in &buyers[..10] {
        let mut times = BTreeSet::new();
        for node in nodes {
            let request =
                node.request(Method::GET, "/store/v1/waiting-room").header("Shopnode-Ticket", &buyer.ticket);
            times.insert(text(&api::answer(request).await?.expect(200)?["admitted_at"])?);
        }
        ensure!(times.len() == 1, "the nodes draw differently: {times:?}");
    }
    Ok(buyers)
}

/// Sends an order with one key to one node after the other, until a response is final.
async fn order(nodes: &[Api], mut node: usize, buyer: &Buyer, sku: &str) -> Result<Answer> {
    let key = api::fresh_key();
    let body = orders::order(sku, 1, "sandbox", "card_ok");
    wait::until("a final response to an order", PATIENCE, || {
        let request =
            nodes[node % 3].with_token(Some(&buyer.session)).request(Method::POST, "/store/v1/orders");
        let request =
            request.header("Idempotency-Key", &key).header("Shopnode-Ticket", &buyer.ticket).json(&body);
        node += 1;
        let is_final =
            |answer: &Answer| answer.header("Retry-After").is_none() || answer.text.contains("already used");
        async move { api::answer(request).await.ok().filter(is_final) }
    })
    .await
}

async fn customers_by_order(node: &Api) -> Result<BTreeMap<String, String>> {
    let mut found = BTreeMap::new();
    let mut cursor = String::new();
    loop {
        let page = node.served(&format!("/admin/v1/orders?limit=100{cursor}"), None).await?.expect(200)?;
        for order in page["data"].as_array().context("a list")? {
            found.insert(text(&order["id"])?, text(&order["customer_id"])?);
        }
        let Some(next) = page["next_cursor"].as_str() else { return Ok(found) };
        cursor = format!("&cursor={next}");
    }
}

fn text(value: &Value) -> Result<String> {
    value.as_str().map(str::to_owned).with_context(|| format!("{value} is no string"))
}
