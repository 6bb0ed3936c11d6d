//! Staff use the console in real browsers. axe checks each page for barriers.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::json;
use shopnode_tests::Node;
use shopnode_tests::browser::{Content, Script, Site, visit};
use shopnode_tests::front::Front;
use shopnode_tests::ports::free_port;

#[tokio::test]
async fn staff_see_what_happens_in_a_browser() -> Result<()> {
    // With this filter, the line of each request has what its order names.
    let mut site =
        Site::start(&[("SHOPNODE_TELEMETRY__LOG_FILTER", "info,shopnode::gateway::steps::observe=debug")])
            .await?;
    let invitation = site.invite("owner").await?;
    let described = site.dev.home().join("dev.json");
    site.visit("console_check.py", &[&invitation, &described.to_string_lossy()]).await
}

#[tokio::test]
async fn the_owner_of_a_shop_without_https_signs_in_through_a_tunnel() -> Result<()> {
    let node = Node::start(&[]).await?;
    let port = free_port()?;
    let _tunnel = Front::listen(port, vec![node.url.replace("http://", "")]).await?;
    let owner = json!({"email": "ada@example.com", "role": "owner"});
    let invited = node.api.post("/admin/v1/staff", &owner).await?.expect(201)?;
    let shop = format!("http://localhost:{port}");
    let link = invited["url"].as_str().context("a link")?;
    let link = link.replace(&node.url.replace("127.0.0.1", "localhost"), &shop);
    let mut script = Script::new("console_tunnel_check.py")?;
    script.command.args([&shop, "", &link]);
    let status = tokio::time::timeout(Duration::from_secs(300), script.command.status()).await??;
    ensure!(status.success(), "{}", node.output());
    Ok(())
}

#[tokio::test]
async fn the_console_loses_no_key_and_no_click() -> Result<()> {
    visit("console_input_check.py", Content::CopiedDemo, &[]).await
}

#[tokio::test]
async fn a_merchant_does_each_task_within_its_steps() -> Result<()> {
    visit("console_tasks_check.py", Content::NewDemo, &[]).await
}

#[tokio::test]
async fn axe_finds_no_fault_in_any_page_at_a_desk() -> Result<()> {
    visit("console_pages_check.py", Content::CopiedDemo, &["desk"]).await
}

#[tokio::test]
async fn axe_finds_no_fault_in_any_page_on_a_phone() -> Result<()> {
    visit("console_pages_check.py", Content::CopiedDemo, &["phone"]).await
}

#[tokio::test]
async fn no_role_sees_or_changes_more_than_through_the_api() -> Result<()> {
    visit("console_roles_check.py", Content::CopiedDemo, &[]).await
}

#[tokio::test]
async fn an_empty_shop_gets_to_a_paid_order_in_the_browser_alone() -> Result<()> {
    let is_long = std::env::var("SHOPNODE_TEST_LONG").is_ok_and(|value| value == "1");
    let further = ["AU", "NZ", "CH"].into_iter().filter(|_| is_long);
    for country in ["US", "DE", "FR", "GB", "CA"].into_iter().chain(further) {
        visit("console_first_sale_check.py", Content::Empty, &[country]).await?;
    }
    Ok(())
}
