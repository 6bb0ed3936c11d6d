//! A session that one node opens is valid on every node. Signing out ends it on every node that has applied the command.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::{Answer, Api, Dev, api, wait};

/// Returns the newest code that was mailed to an address. The mail catcher lists the oldest mail first.
async fn mailed(dev: &Dev, email: &str) -> Result<String> {
    wait::until(&format!("a code for {email}"), Duration::from_secs(20), || async {
        let mails = dev.mail().get("/mail").await.ok()?.json();
        let ours = |mail: &&Value| mail["to"][0] == email;
        let subject = mails["data"].as_array()?.iter().rfind(ours)?["subject"].as_str()?.to_owned();
        Some(subject.split(' ').next()?.to_owned())
    })
    .await
}

/// Signs in as an app that requests the code from one node and sends it to another.
pub async fn sign_in(dev: &Dev, email: &str, asked: usize, typed: usize) -> Result<Value> {
    let guest = |place| dev.admin_at(place).with_token(None);
    let told = guest(asked).post("/store/v1/session/code", &json!({"email": email})).await?.expect(202)?;
    let code = mailed(dev, email).await?;
    let wrong = if code == "00000000" { "00000001" } else { "00000000" };
    let body = |code: &str| json!({"code": code, "device_token": told["device_token"]});
    let refused = guest(typed).post("/store/v1/session", &body(wrong)).await?;
    ensure!((refused.status, refused.code().as_str()) == (422, "sign_in_code_invalid"), "{refused:?}");
    guest(typed).post("/store/v1/session", &body(&code)).await?.expect(201)
}

async fn me(node: &Api, session: &str, index: Option<&str>) -> Result<Answer> {
    let request = node.with_token(Some(session)).request(Method::GET, "/store/v1/me");
    api::answer(match index {
        Some(index) => request.header("Shopnode-Min-Index", index),
        None => request,
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_session_is_good_at_every_node_until_it_ends_at_all_of_them() -> Result<()> {
    let dev = Dev::cluster(3, &[]).await?;
    let nodes: Vec<Api> = (0..3).map(|place| dev.admin_at(place)).collect();
    let signed_in = sign_in(&dev, "ada@example.com", 0, 1).await?;
    let session = signed_in["session_token"].as_str().context("a token")?.to_owned();
    // The session is valid at once. A node that has not applied it yet catches up first.
    for place in [2, 0, 1] {
        let seen = me(&nodes[place], &session, None).await?;
        ensure!(seen.json()["email"] == "ada@example.com", "node {place}: {seen:?}");
    }
    let out = nodes[2].with_token(Some(&session)).request(Method::DELETE, "/store/v1/session");
    let out = api::answer(out).await?;
    ensure!(out.status == 204, "{out:?}");
    let index = out.header("Shopnode-Index").context("an index")?;
    for (place, node) in nodes.iter().enumerate() {
        let refused = me(node, &session, Some(index)).await?;
        ensure!(refused.status == 401, "node {place} takes a session that has ended: {refused:?}");
    }
    Ok(())
}
