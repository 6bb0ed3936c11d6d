//! Runs scripts that drive a browser: in one node, or in three behind one address, whose leader a script can have killed.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::json;
use tempfile::NamedTempFile;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::process::Command;

use crate::front::Front;
use crate::node::{counterpart, python};
use crate::{Dev, ports, turn, wait};

/// The line by which `counterparts/browser.py` asks for it.
const KILL: &str = "kill the leader";
const SCRIPT_LIMIT: Duration = Duration::from_secs(600);
/// A script opens more pages in a minute than a person.
pub const UNLIMITED: (&str, &str) = ("SHOPNODE_RATE_LIMIT__ENABLED", "false");

/// What a shop has when a script begins.
#[derive(Clone, Copy)]
pub enum Content {
    Empty,
    /// For scripts that need the demo's emails, or its payments at the card processor.
    NewDemo,
    /// See [`Dev::copy_of_demo`].
    CopiedDemo,
}

/// A script of `counterparts/`. Its standard error joins the output of its test, which the harness prints last if the test
/// fails. Otherwise a traceback would be lost among the lines of other tests.
pub struct Script {
    pub command: Command,
    errors: NamedTempFile,
}

impl Script {
    pub fn new(name: &str) -> Result<Script> {
        let errors = NamedTempFile::new()?;
        let mut command = Command::new(python()?);
        command.arg("-B").arg(counterpart(name)).stderr(errors.reopen()?).kill_on_drop(true);
        Ok(Script { command, errors })
    }
}

impl Drop for Script {
    fn drop(&mut self) {
        match std::fs::read(&self.errors) {
            Ok(errors) => eprint!("{}", String::from_utf8_lossy(&errors)),
            Err(error) => eprintln!("cannot read the script's standard error: {error}"),
        }
    }
}

/// Runs a script in a shop of one node, with the URLs of the shop and the mail catcher, the path of `dev.json`, and `arguments`.
pub async fn visit(script: &str, content: Content, arguments: &[&str]) -> Result<()> {
    turn::busy()?;
    let dev = match content {
        Content::Empty => Dev::empty_with(&[UNLIMITED]).await?,
        Content::NewDemo => Dev::demo_with(&[UNLIMITED]).await?,
        Content::CopiedDemo => Dev::copy_of_demo(&[UNLIMITED]).await?,
    };
    if !matches!(content, Content::Empty) {
        dev.seeded().await?;
    }
    visit_shop(&dev, script, arguments).await
}

/// As [`visit`], in a shop that the test has started.
pub async fn visit_shop(dev: &Dev, name: &str, arguments: &[&str]) -> Result<()> {
    let mut script = Script::new(name)?;
    script.command.args([&dev.node().http, &dev.file.mail]).arg(dev.home().join("dev.json")).args(arguments);
    let status = tokio::time::timeout(SCRIPT_LIMIT, script.command.status()).await;
    ensure!(status.context("the script takes too long")??.success(), "{name} failed");
    Ok(())
}

pub struct Site {
    pub dev: Dev,
    /// It has a name, because an IP address has no passkeys.
    pub url: String,
    _front: Front,
}

impl Site {
    pub async fn start(environment: &[(&str, &str)]) -> Result<Site> {
        turn::busy()?;
        let port = ports::free_port()?;
        let url = format!("http://localhost:{port}");
        let own = [("SHOPNODE_HTTP__PUBLIC_URL", url.as_str()), UNLIMITED];
        let dev = Dev::cluster(3, &[&own, environment].concat()).await?;
        let nodes = dev.file.nodes.iter().map(|node| node.http.trim_start_matches("http://").to_owned());
        let _front = Front::listen(port, nodes.collect()).await?;
        Ok(Site { dev, url, _front })
    }

    /// Invites grace@example.com to the staff, and returns the link.
    pub async fn invite(&self, role: &str) -> Result<String> {
        let wanted = json!({"email": "grace@example.com", "role": role});
        let invited = self.dev.admin().post("/admin/v1/staff", &wanted).await?.expect(201)?;
        Ok(invited["url"].as_str().context("a link")?.to_owned())
    }

    /// Runs a script with the URLs of the shop and the mail catcher, and these arguments. It must have the leader killed
    /// once, and succeed.
    pub async fn visit(&mut self, script: &str, arguments: &[&str]) -> Result<()> {
        let visited = tokio::time::timeout(SCRIPT_LIMIT, self.run(script, arguments)).await;
        visited.context("the script takes too long").flatten().with_context(|| self.dev.output())
    }

    async fn run(&mut self, name: &str, arguments: &[&str]) -> Result<()> {
        let mut script = Script::new(name)?;
        let mut child = script
            .command
            .args([&self.url, &self.dev.file.mail])
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let (mut input, output) = child.stdin.take().zip(child.stdout.take()).context("pipes")?;
        let asked = BufReader::new(output).lines().next_line().await?;
        ensure!(asked.as_deref() == Some(KILL), "{name} ended before it had a node killed");
        self.kill_leader().await?;
        input.write_all(b"done\n").await?;
        ensure!(child.wait().await?.success(), "{name} failed after the leader was killed");
        Ok(())
    }

    /// Kills the leader, and waits until both other nodes have a new one.
    async fn kill_leader(&mut self) -> Result<()> {
        let leader = self.dev.leader().await?;
        self.dev.kill(leader).await?;
        for admin in (0..3).filter(|place| *place != leader).map(|place| self.dev.admin_at(place)) {
            wait::until("the others to go on", Duration::from_secs(30), || async {
                admin.get("/store/v1/orders?limit=1").await.ok().filter(|answer| answer.status == 200)
            })
            .await?;
        }
        Ok(())
    }
}
