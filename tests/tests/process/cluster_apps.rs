//! A customer signs in for an app at one node, and the app uses another. No answer that got lost, and no node that died, signs the
//! customer out. A stolen refresh token ends its grant at every node, and the customer gets a mail.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use shopnode_tests::apps::{App, sign_in};
use shopnode_tests::{Api, Dev, ports, wait};

fn text<'a>(tokens: &'a Value, name: &str) -> Result<&'a str> {
    tokens[name].as_str().with_context(|| format!("no {name}: {tokens}"))
}

async fn me(node: &Api, tokens: &Value) -> Result<u16> {
    Ok(node.with_token(Some(text(tokens, "access_token")?)).get("/store/v1/me").await?.status)
}

/// A thief uses a refresh token that the app has already exchanged.
async fn steal(dev: &Dev, app: &App, nodes: &[Api], session: &str) -> Result<()> {
    let code = app.code(&dev.file.nodes[0].http, session, "openid account offline_access").await?;
    let mut tokens = vec![app.redeem(&nodes[0], &code).await?.expect(200)?];
    for node in &nodes[1..] {
        let newest = text(&tokens[tokens.len() - 1], "refresh_token")?.to_owned();
        tokens.push(app.refresh(node, &newest).await?.expect(200)?);
    }
    let newest = &tokens[tokens.len() - 1];
    for (place, node) in nodes.iter().enumerate() {
        ensure!(me(node, newest).await? == 200, "node {place} does not take the newest token");
    }

    let stolen = app.refresh(&nodes[1], text(&tokens[0], "refresh_token")?).await?;
    ensure!((stolen.status, &stolen.json()["error"]) == (400, &"invalid_grant".into()), "{stolen:?}");
    for (place, node) in nodes.iter().enumerate() {
        // This read is linearizable, so the node has then applied the revocation.
        node.get("/admin/v1/settings").await?.expect(200)?;
        ensure!(me(node, newest).await? == 401, "node {place} takes the token after the theft");
    }
    let refused = app.refresh(&nodes[2], text(newest, "refresh_token")?).await?;
    ensure!(refused.status == 400, "the newest refresh token survives the theft: {refused:?}");
    wait::until("a mail to the owner", Duration::from_secs(20), || async {
        let mails = dev.mail().get("/mail").await.ok()?.json();
        let is_told = |mail: &Value| {
            let subject = mail["subject"].as_str().unwrap_or_default();
            mail["to"][0] == "ada@example.com" && subject.contains("an app was signed out")
        };
        mails["data"].as_array()?.iter().any(is_told).then_some(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_app_stays_signed_in_at_every_node_until_its_token_is_stolen() -> Result<()> {
    // Tokens name their issuer, which has to be the same for all nodes.
    let issuer = format!("http://127.0.0.1:{}", ports::free_port()?);
    // The test refreshes more often in a minute than an app.
    let environment =
        [("SHOPNODE_HTTP__PUBLIC_URL", issuer.as_str()), ("SHOPNODE_RATE_LIMIT__ENABLED", "false")];
    let mut dev = Dev::cluster(3, &environment).await?;
    let nodes: Vec<Api> = (0..3).map(|place| dev.admin_at(place)).collect();
    let session = sign_in(&dev, &nodes[0].with_token(None), "ada@example.com").await?;
    let app = App::register(&nodes[1]).await?;
    steal(&dev, &app, &nodes, &session).await?;

    let at = |place: usize| dev.file.nodes[place].http.clone();
    let code = app.code(&at(0), &session, "openid account offline_access").await?;
    let first = app.redeem(&nodes[1], &code).await?.expect(200)?;
    for (place, node) in nodes.iter().enumerate() {
        ensure!(me(node, &first).await? == 200, "node {place} does not take a new token");
    }

    // Two tabs refresh at once, at two nodes.
    let shown = text(&first, "refresh_token")?;
    let (one, other) = tokio::try_join!(app.refresh(&nodes[0], shown), app.refresh(&nodes[2], shown))?;
    let one = one.expect(200)?;
    let other = other.expect(200)?;
    ensure!(one["refresh_token"] == other["refresh_token"], "the family has forked");

    // The answer of a node that dies is lost, and the app repeats its request at another node.
    let shown = text(&one, "refresh_token")?.to_owned();
    let lost = app.refresh(&nodes[0], &shown).await?.expect(200)?;
    dev.kill(0).await?;
    let repeated = wait::until("another node to refresh", Duration::from_secs(30), || async {
        app.refresh(&nodes[1], &shown).await.ok().filter(|answer| answer.status == 200)
    })
    .await?
    .json();
    ensure!(repeated["refresh_token"] == lost["refresh_token"], "a lost answer has another successor");
    ensure!(me(&nodes[2], &repeated).await? == 200, "a token of node 1 is not good at node 2");
    Ok(())
}
