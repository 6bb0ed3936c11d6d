//! Shoppers buy in real browsers, and outside checkers judge the pages.

use anyhow::Result;
use shopnode_tests::browser::{Content, Site, visit, visit_shop};
use shopnode_tests::{Dev, turn};

#[tokio::test]
async fn shoppers_find_a_product_and_pay_for_it() -> Result<()> {
    let mut site = Site::start(&[]).await?;
    let file = site.dev.file.clone();
    site.visit("storefront_check.py", &[&file.admin_token, &file.sandbox]).await
}

#[tokio::test]
async fn shoppers_buy_with_slow_fingers_and_old_browsers() -> Result<()> {
    visit("storefront_input_check.py", Content::Empty, &[]).await
}

#[tokio::test]
async fn third_parties_get_nothing_without_consent_and_never_a_token() -> Result<()> {
    turn::busy()?;
    visit_shop(&Dev::with_console_host().await?, "tags_check.py", &[]).await
}

#[tokio::test]
async fn a_shopper_meets_only_the_language_that_was_added() -> Result<()> {
    let mut site = Site::start(&[]).await?;
    let token = site.dev.file.admin_token.clone();
    site.visit("languages_check.py", &[&token]).await
}

#[tokio::test]
async fn checkers_find_no_fault_in_the_demo() -> Result<()> {
    visit("storefront_judges.py", Content::CopiedDemo, &[]).await
}
