//! Staff use the console in a real browser, Chromium. axe checks each page for barriers.

use anyhow::Result;
use shopnode_tests::browser::Site;

#[tokio::test]
async fn staff_see_what_happens_in_a_browser() -> Result<()> {
    // With this filter, the line of each request has what its order names.
    let mut site =
        Site::start(&[("SHOPNODE_TELEMETRY__LOG_FILTER", "info,shopnode::gateway::steps::observe=debug")])
            .await?;
    let (invitation, described) = (site.invite("owner").await?, site.dev.home().join("dev.json"));
    site.visit("console_check.py", &[&invitation, &described.to_string_lossy()]).await
}
