//! Customers and staff sign in with accounts at an outside provider: `oidc-provider`, in Chromium.

use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use anyhow::{Context, Result};
use shopnode_tests::browser::Site;
use shopnode_tests::node::{Peer, counterpart};
use shopnode_tests::ports;

const SECRET: &str = "a-secret-of_the.shop";

/// Starts the provider. It exits with the test.
async fn provider(port: u16, shop: &str) -> Result<Peer> {
    let modules = std::env::var("SHOPNODE_TEST_NODE_MODULES")
        .context("run `./tests/run counterpart`: it installs the counterparts")?;
    // Node.js finds packages only above the program.
    let home = std::path::Path::new(&modules).parent().context("a folder with node_modules")?;
    let program = home.join("outside_provider.mjs");
    std::fs::copy(counterpart("outside_provider.mjs"), &program)?;
    let back = ["/login/provider/back", "/console/login/provider/back"].map(|path| format!("{shop}{path}"));
    let child = Command::new("node")
        .arg(program)
        .args([port.to_string().as_str(), "shop", SECRET])
        .args(back)
        .spawn();
    Peer::on_port(child.context("node does not start")?, port).await
}

#[tokio::test]
async fn people_sign_in_with_an_account_elsewhere() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let secret = directory.path().join("secret");
    std::fs::write(&secret, SECRET)?;
    std::fs::set_permissions(&secret, std::fs::Permissions::from_mode(0o600))?;
    let port = ports::free_port()?;
    let issuer = format!("http://127.0.0.1:{port}");
    let secret = secret.to_string_lossy().into_owned();
    let mut site = Site::start(&[
        ("SHOPNODE_SIGN_IN__ISSUER", issuer.as_str()),
        ("SHOPNODE_SIGN_IN__NAME", "Example"),
        ("SHOPNODE_SIGN_IN__CLIENT_ID", "shop"),
        ("SHOPNODE_SIGN_IN__CLIENT_SECRET_FILE", secret.as_str()),
        ("SHOPNODE_STAFF_SIGN_IN__ISSUER", issuer.as_str()),
        ("SHOPNODE_STAFF_SIGN_IN__NAME", "Example"),
        ("SHOPNODE_STAFF_SIGN_IN__CLIENT_ID", "shop"),
        ("SHOPNODE_STAFF_SIGN_IN__CLIENT_SECRET_FILE", secret.as_str()),
    ])
    .await?;
    let _provider = provider(port, &site.url).await?;
    let invitation = site.invite("support").await?;
    site.visit("outside_check.py", &[&invitation]).await
}
