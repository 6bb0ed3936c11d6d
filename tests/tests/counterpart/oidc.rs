//! Checks that real clients of OpenID Connect sign a customer in, against three nodes behind one address, also after one of them
//! has died.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures::future::try_join_all;
use shopnode_tests::apps::{App, sign_in};
use shopnode_tests::front::Front;
use shopnode_tests::node::{counterpart, python};
use shopnode_tests::{Dev, ports, turn, wait};

/// Returns the clients. Each is a program that signs the customer in and prints a refresh token, or nothing if it needs none.
fn clients() -> Result<Vec<Command>> {
    let modules = std::env::var("SHOPNODE_TEST_NODE_MODULES")
        .context("run `./tests/run counterpart`: it installs the counterparts")?;
    // Node.js finds packages only above the program.
    let home = std::path::Path::new(&modules).parent().context("a folder with node_modules")?;
    let mut clients = Vec::new();
    for name in ["oidc_client.mjs", "oidc_client_ts.mjs"] {
        let program = home.join(name);
        std::fs::copy(counterpart(name), &program)?;
        let mut command = Command::new("node");
        command.arg(program);
        clients.push(command);
    }
    for name in ["oidc_authlib.py", "oidc_agent.py", "oidc_apache.py"] {
        let mut command = Command::new(python()?);
        command.arg(counterpart(name));
        clients.push(command);
    }
    Ok(clients)
}

/// Runs all clients at once, each with the refresh token that it printed before. Returns the new ones.
async fn run(arguments: &[String], kept: &[String]) -> Result<Vec<String>> {
    let running = clients()?.into_iter().enumerate().map(|(place, mut client)| async move {
        client.args(arguments).args(kept.get(place));
        // The front of the nodes runs in this process, so this thread must not wait.
        let output = tokio::task::spawn_blocking(move || client.output()).await??;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok::<_, anyhow::Error>(String::from_utf8(output.stdout)?.trim().to_owned())
    });
    try_join_all(running).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn real_clients_sign_a_customer_in_and_go_on_when_a_node_dies() -> Result<()> {
    turn::busy()?;
    let port = ports::free_port()?;
    let issuer = format!("http://127.0.0.1:{port}");
    let environment =
        [("SHOPNODE_HTTP__PUBLIC_URL", issuer.as_str()), ("SHOPNODE_RATE_LIMIT__ENABLED", "false")];
    let mut dev = Dev::cluster(3, &environment).await?;
    let nodes = dev.file.nodes.iter().map(|node| node.http.trim_start_matches("http://").to_owned());
    let front = Front::listen(port, nodes.collect()).await?;
    let admin = dev.admin().to(&front.url, Some(&dev.file.admin_token));
    let session = sign_in(&dev, &admin.with_token(None), "ada@example.com").await?;
    let app = App::register(&admin).await?;
    let arguments = [issuer, app.id, app.secret, session];

    let kept = run(&arguments, &[]).await?;
    dev.kill(0).await?;
    wait::until("the others to go on", Duration::from_secs(30), || async {
        admin.get("/store/v1/orders?limit=1").await.ok().filter(|answer| answer.status == 200)
    })
    .await?;
    run(&arguments, &kept).await.with_context(|| dev.output()).map(drop)
}
