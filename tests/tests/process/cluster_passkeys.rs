//! A passkey that is added at one node signs in at every other one, also after a node is gone. Each challenge opens one session.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::authenticator::Authenticator;
use shopnode_tests::{Answer, Api, Dev, api, wait};

const ORIGIN: &str = "https://shop.example";

/// Signs up with a mailed code, as an app. Returns a client with the session.
async fn signed_up(dev: &Dev) -> Result<Api> {
    let guest = dev.guest();
    let asked =
        guest.post("/store/v1/session/code", &json!({"email": "ada@example.com"})).await?.expect(202)?;
    let code = wait::until("a code", Duration::from_secs(20), || async {
        let mails = dev.mail().get("/mail").await.ok()?.json();
        let subject = mails["data"].as_array()?.last()?["subject"].as_str()?.to_owned();
        Some(subject.split(' ').next()?.to_owned())
    })
    .await?;
    let body = json!({"code": code, "device_token": asked["device_token"]});
    let session = guest.post("/store/v1/session", &body).await?.expect(201)?;
    Ok(guest.with_token(Some(session["session_token"].as_str().context("a token")?)))
}

/// Sends a request from a page of the shop.
async fn from_page(node: &Api, path: &str, cookie: &str, body: &Value) -> Result<Answer> {
    let request = node.with_token(None).request(Method::POST, path).header("Sec-Fetch-Site", "same-origin");
    api::answer(request.header("Cookie", cookie).json(body)).await
}

fn cookie(answer: &Answer) -> Result<String> {
    let field = answer.header("Set-Cookie").context("a cookie")?;
    Ok(field.split(';').next().unwrap_or_default().to_owned())
}

/// Returns a signed challenge of a node, and the cookie of the browser that asked.
async fn signed(node: &Api, authenticator: &Authenticator) -> Result<(Value, String)> {
    let asked = from_page(node, "/store/v1/session/passkey/options", "a=b", &json!({})).await?;
    let browser = cookie(&asked)?;
    Ok((json!({"credential": authenticator.get(&asked.expect(200)?)?}), browser))
}

async fn sign_in(node: &Api, browser: &str, body: &Value) -> Result<Answer> {
    from_page(node, "/store/v1/session/passkey", browser, body).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_passkey_of_one_node_signs_in_at_the_others() -> Result<()> {
    // All nodes are behind one address, as in a real cluster.
    let mut dev = Dev::cluster(3, &[("SHOPNODE_HTTP__PUBLIC_URL", ORIGIN)]).await?;
    let nodes: Vec<Api> = (0..3).map(|place| dev.admin_at(place)).collect();
    let ada = signed_up(&dev).await?;
    let mut authenticator = Authenticator::new(ORIGIN)?;
    let options = ada.post("/store/v1/me/passkeys/options", &json!({})).await?.expect(200)?;
    let made = json!({"name": "Phone", "credential": authenticator.create(&options)?});
    ada.post("/store/v1/me/passkeys", &made).await?.expect(201)?;

    // The challenge is of one node, and the answer goes to the others.
    let (body, browser) = signed(&nodes[1], &authenticator).await?;
    let first = sign_in(&nodes[2], &browser, &body).await?;
    let session = cookie(&first)?;
    let first = first.expect(201)?;
    let again = sign_in(&nodes[0], &browser, &body).await?.expect(201)?;
    ensure!(again["session_id"] == first["session_id"], "one assertion opened two sessions");
    let me = nodes[1].with_token(None).request(Method::GET, "/store/v1/me").header("Cookie", &session);
    ensure!(api::answer(me).await?.json()["email"] == "ada@example.com");

    let (body, browser) = signed(&nodes[0], &authenticator).await?;
    dev.kill(0).await?;
    let opened = wait::until("a sign-in without the first node", Duration::from_secs(30), || async {
        let answer = sign_in(&nodes[2], &browser, &body).await.ok()?;
        // Until another node leads, the answer is 503.
        (answer.status != 503).then_some(answer)
    });
    let second = opened.await?.expect(201)?;
    ensure!(second["session_id"] != first["session_id"]);
    let again = sign_in(&nodes[1], &browser, &body).await?.expect(201)?;
    ensure!(again["session_id"] == second["session_id"], "a retry opened another session");
    Ok(())
}
