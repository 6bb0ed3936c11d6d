//! A merchant sells and a shopper buys in each browser engine: first as the README says, and then over HTTPS.

use anyhow::Result;
use serde_json::json;
use shopnode_tests::browser::{UNLIMITED, visit_shop};
use shopnode_tests::dev::Https;
use shopnode_tests::{Dev, staff, turn};

const SCRIPT: &str = "journey_check.py";
const OWNER: &str = "owner@example.com";

#[tokio::test]
async fn people_sell_and_buy_in_chromium() -> Result<()> {
    journey("chromium").await
}

#[tokio::test]
async fn people_sell_and_buy_in_firefox() -> Result<()> {
    journey("firefox").await
}

#[tokio::test]
async fn people_sell_and_buy_in_webkit() -> Result<()> {
    journey("webkit").await
}

async fn journey(engine: &str) -> Result<()> {
    turn::busy()?;
    let mut dev = Dev::copy_of_demo(&[UNLIMITED]).await?;
    dev.seeded().await?;
    visit_shop(&dev, SCRIPT, &[engine]).await?;

    // The console link of `dev` works only without HTTPS.
    let owner = json!({"email": OWNER, "role": "owner"});
    let invited = dev.admin().post("/admin/v1/staff", &owner).await?.expect(201)?;
    let joined = staff::join(&dev.admin(), &invited).await?;
    let Https { url, pem_file } = dev.restart_with_https().await?;
    let arguments = [engine, &url, &pem_file, OWNER, staff::PASSWORD, &joined.recovery_codes[0]];
    visit_shop(&dev, SCRIPT, &arguments).await
}
