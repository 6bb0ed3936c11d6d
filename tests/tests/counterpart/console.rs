//! Staff use the console in a real browser, Chromium. axe checks each page for barriers.

use anyhow::Result;
use shopnode_tests::browser::{Content, Site, visit};

#[tokio::test]
async fn staff_see_what_happens_in_a_browser() -> Result<()> {
    // With this filter, the line of each request has what its order names.
    let mut site =
        Site::start(&[("SHOPNODE_TELEMETRY__LOG_FILTER", "info,shopnode::gateway::steps::observe=debug")])
            .await?;
    let (invitation, described) = (site.invite("owner").await?, site.dev.home().join("dev.json"));
    site.visit("console_check.py", &[&invitation, &described.to_string_lossy()]).await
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
    visit("console_first_sale_check.py", Content::Empty, &[]).await
}
