//! Customers use the pages in a real browser, Chromium. axe checks each page for barriers.

use anyhow::Result;
use shopnode_tests::browser::Site;
use shopnode_tests::orders;

#[tokio::test]
async fn customers_manage_their_account_in_a_browser() -> Result<()> {
    let mut site = Site::start(&[]).await?;
    orders::sell(&site.dev.admin(), "TEA-1", 5).await?;
    let order = orders::order("TEA-1", 1, "sandbox", "card_ok");
    site.dev.guest().post("/store/v1/orders", &order).await?.expect(201)?;
    site.visit("pages_check.py", &[]).await
}
