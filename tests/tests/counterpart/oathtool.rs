//! Signs staff in with the codes of another implementation of TOTP (RFC 6238): Debian's `oathtool`. A member joins at a node that
//! dies, and signs in at the others.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::json;
use shopnode_tests::{Api, Dev, staff, wait};

#[tokio::test]
async fn the_codes_of_oathtool_sign_in_once_and_for_a_while() -> Result<()> {
    let mut dev = Dev::cluster(3, &[("SHOPNODE_RATE_LIMIT__ENABLED", "false")]).await?;
    let email = "ada@example.com";
    let wanted = json!({"email": email, "role": "owner"});
    let invited = dev.admin().post("/admin/v1/staff", &wanted).await?.expect(201)?;
    // Joining uses the present code up.
    let ada = staff::join(&dev.admin(), &invited).await?;
    dev.kill(0).await?;
    let admin = dev.admin_at(1);
    wait::until("the others to go on", Duration::from_secs(30), || async {
        admin.get("/store/v1/orders?limit=1").await.ok().filter(|answer| answer.status == 200)
    })
    .await?;
    let one = admin.with_token(None);
    let other = dev.admin_at(2).with_token(None);
    let sign_in =
        async |node: &Api, code: &str| node.post("/admin/v1/session", &staff::sign_in(email, code)).await;
    for wrong in ["90 seconds ago", "now + 90 seconds"] {
        let refused = sign_in(&one, &staff::code_at(&ada.totp, wrong)?).await?;
        ensure!(refused.code() == "sign_in_failed", "{wrong}: {refused:?}");
    }
    // A phone's clock may be half a minute ahead.
    let code = staff::code_at(&ada.totp, "now + 30 seconds")?;
    let early = sign_in(&one, &code).await?;
    ensure!(early.status == 201, "{early:?}");
    let again = sign_in(&other, &code).await?;
    ensure!(again.code() == "sign_in_failed", "a code is good once: {again:?}");
    Ok(())
}
