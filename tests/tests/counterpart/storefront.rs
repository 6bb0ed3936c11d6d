//! Shoppers buy in a real browser, Chromium, and outside checkers judge the pages.

use anyhow::{Context, Result, ensure};
use shopnode_tests::browser::Site;
use shopnode_tests::node::{counterpart, python};
use shopnode_tests::{Dev, turn};
use tokio::process::Command;

#[tokio::test]
async fn shoppers_find_a_product_and_pay_for_it() -> Result<()> {
    let mut site = Site::start(&[]).await?;
    let token = site.dev.file.admin_token.clone();
    site.visit("storefront_check.py", &[&token]).await
}

#[tokio::test]
async fn checkers_find_no_fault_in_the_demo() -> Result<()> {
    turn::busy()?;
    // The link checker opens pages faster than one address may.
    let dev = Dev::demo_with(&[("SHOPNODE_RATE_LIMIT__ENABLED", "false")]).await?;
    dev.seeded().await?;
    let shop = &dev.file.nodes.first().context("a node")?.http;
    let mut judges = Command::new(python()?);
    judges.arg("-B").arg(counterpart("storefront_judges.py")).args([shop, &dev.file.mail]).kill_on_drop(true);
    let status = tokio::time::timeout(std::time::Duration::from_secs(600), judges.status()).await??;
    ensure!(status.success(), "storefront_judges.py failed");
    Ok(())
}
