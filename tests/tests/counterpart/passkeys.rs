//! Customers and staff add a passkey in a real browser, Chromium with a virtual authenticator, and sign in with it.

use anyhow::Result;
use shopnode_tests::browser::Site;

#[tokio::test]
async fn a_passkey_replaces_code_and_password_in_a_browser() -> Result<()> {
    let mut site = Site::start(&[]).await?;
    let invitation = site.invite("support").await?;
    site.visit("passkeys_check.py", &[&invitation]).await
}
