//! A member of staff signs `shopctl` in, with a browser on the same machine and on another one, and signs it out.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use reqwest::Method;
use reqwest::redirect::Policy;
use serde_json::json;
use shopnode_tests::dev::binary;
use shopnode_tests::shopctl::shopctl;
use shopnode_tests::{Dev, api, staff};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::Command;

const WITHIN: Duration = Duration::from_secs(60);

/// Does what a line of `shopctl login` asks of a browser with this cookie, if it asks anything.
async fn follow(dev: &Dev, line: &str, cookie: &str) -> Result<()> {
    if let Some((_, code)) = line.split_once("enter the code ") {
        let request = dev.guest().request(Method::POST, "/device").header("Sec-Fetch-Site", "same-origin");
        let request = request.header("Cookie", cookie).form(&[("user_code", code), ("answer", "allow")]);
        let answer = api::answer(request).await?;
        ensure!(answer.status < 400, "{answer:?}");
    } else if line.starts_with("http") {
        let browser = reqwest::Client::builder().redirect(Policy::none()).no_proxy().build()?;
        let answer = api::answer(browser.get(line).header("Cookie", cookie)).await?;
        let back = answer.header("location").with_context(|| format!("{answer:?}"))?;
        let forged = api::answer(browser.get(back.replace("state=", "state=x"))).await?;
        ensure!(forged.status == 404, "{forged:?}");
        let page = api::answer(browser.get(back)).await?;
        ensure!(page.text.contains("You are signed in"), "{page:?}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shopctl_acts_as_the_member_from_login_to_logout() -> Result<()> {
    let dev = Dev::empty().await?;
    let wanted = json!({"email": "ada@example.com", "role": "support"});
    let invited = dev.admin().post("/admin/v1/staff", &wanted).await?.expect(201)?;
    let cookie = format!("__Host-staff={}", staff::join(&dev.admin(), &invited).await?.session);
    for way in [&[][..], &["--device"]] {
        let home = tempfile::tempdir()?;
        let mut login = Command::new(binary("shopctl")?);
        login.args(["login", "--server", &dev.node().http]).args(way).env_clear().env("HOME", home.path());
        let mut login = login.stdin(Stdio::null()).stderr(Stdio::piped()).kill_on_drop(true).spawn()?;
        let mut lines = BufReader::new(login.stderr.take().context("its messages")?).lines();
        let mut said = String::new();
        while let Some(line) = tokio::time::timeout(WITHIN, lines.next_line()).await?? {
            follow(&dev, &line, &cookie).await?;
            said += &line;
        }
        ensure!(login.wait().await?.success(), "{said}");

        let run = |arguments: &[&str]| shopctl(&[("HOME", home.path())], arguments, "");
        run(&["order", "list"])?.done()?;
        let beyond_the_role = run(&["client", "list"])?;
        ensure!(beyond_the_role.stderr.contains("lack the scope"), "{beyond_the_role:?}");
        run(&["logout"])?.done()?;
        ensure!(run(&["order", "list"])?.code != 0, "shopctl is still signed in");
    }
    Ok(())
}
