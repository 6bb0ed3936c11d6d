//! A member of staff joins at one node, works at all, stays signed in when one dies, and loses access everywhere at once.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::authenticator::Authenticator;
use shopnode_tests::{Answer, Api, Dev, api, staff, wait};

const EMAIL: &str = "ada@example.com";
const ORIGIN: &str = "https://shop.example";

/// Sends a read of staff with this session until the answer has this status: the nodes may have to elect a leader first.
async fn reads(node: &Api, session: &str, path: &str, status: u16) -> Result<()> {
    let node = node.with_token(Some(session));
    wait::until(&format!("{status} for {path}"), Duration::from_secs(30), || async {
        node.get(path).await.ok().filter(|answer| answer.status == status)
    })
    .await
    .map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_works_at_every_node_until_the_shop_says_no() -> Result<()> {
    let mut dev = Dev::cluster(3, &[]).await?;
    let nodes: Vec<Api> = (0..3).map(|place| dev.admin_at(place)).collect();
    let wanted = json!({"email": EMAIL, "role": "support"});
    let invited = nodes[0].post("/admin/v1/staff", &wanted).await?.expect(201)?;
    let ada = staff::join(&nodes[1], &invited).await?;
    let again = staff::join(&nodes[2], &invited).await;
    ensure!(again.is_err(), "an invitation is good once");

    // The session is good at once. A node that has not applied it yet catches up first.
    for place in [2, 0, 1] {
        let orders = nodes[place].with_token(Some(&ada.session)).get("/admin/v1/orders").await?;
        ensure!(orders.status == 200, "node {place}: {orders:?}");
        let forbidden = nodes[place].with_token(Some(&ada.session)).get("/admin/v1/clients").await?;
        ensure!(forbidden.status == 403, "node {place}: {forbidden:?}");
    }
    // The app's code is used, so a recovery code signs in, once.
    let typed = staff::sign_in(EMAIL, &ada.recovery_codes[0]);
    let guest = nodes[2].with_token(None);
    let second = guest.post("/admin/v1/session", &typed).await?.expect(201)?;
    let second = second["session_token"].as_str().context("a token")?.to_owned();
    let used = guest.post("/admin/v1/session", &typed).await?;
    ensure!((used.status, used.code().as_str()) == (422, "sign_in_failed"), "{used:?}");

    dev.kill(0).await?;
    for (node, session) in [(&nodes[1], &second), (&nodes[2], &ada.session)] {
        reads(node, session, "/admin/v1/orders", 200).await?;
    }

    let path = format!("/admin/v1/staff/{}/disable", ada.id);
    let disabled = nodes[1].post(&path, &json!({})).await?;
    ensure!(disabled.status == 204, "{disabled:?}");
    let index = disabled.header("Shopnode-Index").context("an index")?;
    for node in &nodes[1..] {
        for session in [&ada.session, &second] {
            let request = node.with_token(Some(session)).request(Method::GET, "/admin/v1/orders");
            let refused = api::answer(request.header("Shopnode-Min-Index", index)).await?;
            ensure!(refused.status == 401, "a disabled member still reads orders: {refused:?}");
        }
        let typed = staff::sign_in(EMAIL, &ada.recovery_codes[1]);
        let refused = node.with_token(None).post("/admin/v1/session", &typed).await?;
        ensure!(refused.status == 422, "a disabled member signs in: {refused:?}");
    }
    Ok(())
}

/// Sends a request from a page of the shop, in a browser with this cookie.
async fn from_page(node: &Api, method: Method, path: &str, cookie: &str, body: &Value) -> Result<Answer> {
    let request = node.with_token(None).request(method, path).header("Sec-Fetch-Site", "same-origin");
    api::answer(request.header("Cookie", cookie).json(body)).await
}

/// Returns the first cookie that an answer sets.
fn cookie(answer: &Answer) -> Result<String> {
    let field = answer.header("Set-Cookie").context("a cookie")?;
    Ok(field.split(';').next().unwrap_or_default().to_owned())
}

/// Signs in with a passkey: one node makes the challenge, and another gets the answer.
async fn by_passkey(nodes: [&Api; 2], authenticator: &Authenticator) -> Result<Answer> {
    let path = "/admin/v1/session/passkey";
    let asked = from_page(nodes[0], Method::POST, &format!("{path}/options"), "a=b", &json!({})).await?;
    let browser = cookie(&asked)?;
    let body = json!({"credential": authenticator.get(&asked.expect(200)?)?});
    from_page(nodes[1], Method::POST, path, &browser, &body).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_passkey_is_all_that_a_member_needs_at_any_node() -> Result<()> {
    // All nodes are behind one address, as in a real cluster.
    let mut dev = Dev::cluster(3, &[("SHOPNODE_HTTP__PUBLIC_URL", ORIGIN)]).await?;
    let nodes: Vec<Api> = (0..3).map(|place| dev.admin_at(place)).collect();
    let wanted = json!({"email": EMAIL, "role": "support"});
    let invited = nodes[0].post("/admin/v1/staff", &wanted).await?.expect(201)?;
    let link = invited["url"].as_str().context("a link")?;
    let (_, invitation) = link.split_once("#c=").context("a code in the link")?;
    let asked = json!({"invitation": invitation});
    let shown = nodes[1].with_token(None).post("/admin/v1/staff/invitation", &asked).await?.expect(200)?;
    let mut authenticator = Authenticator::new(ORIGIN)?;
    let accepted = json!({"invitation": invitation, "credential": authenticator.create(&shown["passkey"])?});
    let path = "/admin/v1/staff/invitation/passkey";
    let joined = from_page(&nodes[2], Method::PUT, path, "a=b", &accepted).await?;
    let session = cookie(&joined)?;
    let joined = joined.expect(201)?;
    let read = nodes[0].with_token(None).request(Method::GET, "/admin/v1/orders").header("Cookie", &session);
    ensure!(api::answer(read).await?.status == 200, "the first session is good at every node");

    dev.kill(0).await?;
    let opened = wait::until("a sign-in without the first node", Duration::from_secs(30), || async {
        let answer = by_passkey([&nodes[1], &nodes[2]], &authenticator).await.ok()?;
        // Until another node leads, the answer is 503.
        (answer.status != 503).then_some(answer)
    });
    opened.await?.expect(201)?;
    let id = joined["session"]["staff_id"].as_str().context("an id")?;
    let disabled = nodes[1].post(&format!("/admin/v1/staff/{id}/disable"), &json!({})).await?;
    ensure!(disabled.status == 204, "{disabled:?}");
    for pair in [[&nodes[1], &nodes[2]], [&nodes[2], &nodes[1]]] {
        let refused = by_passkey(pair, &authenticator).await?;
        ensure!((refused.status, refused.code().as_str()) == (422, "passkey_refused"), "{refused:?}");
    }
    Ok(())
}
