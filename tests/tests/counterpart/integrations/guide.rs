//! Runs the examples of `docs/integrations.md`.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use shopnode_tests::{Dev, dev, node, orders, ports, turn, wait};

use super::postgres::Postgres;
use super::{OUTBOUND, PATIENCE, Program, UNLIMITED, buy};

const GUIDE: &str = include_str!("../../../../docs/integrations.md");

/// Writes the examples that begin with the name of a file, and returns the shell's.
pub fn write_examples(home: &Path) -> Result<String> {
    let mut script = String::new();
    for block in GUIDE.split("```").skip(1).step_by(2) {
        match block.split_once('\n').context("an empty example")? {
            ("sh", commands) => script += commands,
            (_, text) => {
                let name = text.lines().next().and_then(|comment| comment.split(' ').nth(1));
                std::fs::write(home.join(name.context("an example has no file name")?), text)?;
            }
        }
    }
    Ok(script)
}

/// Counts the orders that the receiver has printed. kcat writes to the same file in blocks, so the receiver's line may
/// begin in the middle of another. An event may come twice.
fn placed(output: &str) -> usize {
    let lines = output.lines().filter_map(|line| line.split_once("received evt_"));
    BTreeSet::from_iter(lines.map(|(_, event)| event).filter(|event| event.ends_with("order.placed.v1")))
        .len()
}

#[tokio::test]
async fn the_examples_of_the_guide_work() -> Result<()> {
    turn::busy()?;
    let home = tempfile::tempdir()?;
    let database = Postgres::start().await?;
    let dev = Dev::with_kafka(1, &[OUTBOUND, UNLIMITED, database.setting()]).await?;
    orders::sell(&dev.admin(), "TEA-01-1", 100).await?;
    buy(&dev.admin(), 3).await?;
    database.has("SELECT count(*) = 3 FROM shop.orders").await?;
    std::os::unix::fs::symlink(
        std::env::var("SHOPNODE_TEST_NODE_MODULES")?,
        home.path().join("node_modules"),
    )?;
    let python = node::python()?;
    let shopctl = dev::binary("shopctl")?;
    let tools = [Path::new(&python), &shopctl].map(|tool| tool.with_file_name("").display().to_string());
    let mut shell = Program::start(
        Command::new("bash")
            .args(["-euc", &write_examples(home.path())?.replace(" && ", "\n")])
            .current_dir(&home)
            .env("PATH", format!("{}:{}", tools.join(":"), std::env::var("PATH")?))
            .envs([
                ("SHOP", &dev.node().http),
                ("KEY", &dev.file.admin_token),
                ("KAFKA", &dev.file.kafka),
                ("DATABASE", &database.url),
            ])
            .env("SHOPNODE_DEV_JSON", dev.home().join("dev.json"))
            .env("PORT", ports::free_port()?.to_string()),
    )?;
    let status = wait::exit(&mut shell.child, 5 * PATIENCE).await?;
    ensure!(status.success(), "{}\n{}", shell.output(), shell.errors());
    let count = |start: &str| shell.output().lines().filter(|line| line.starts_with(start)).count();
    ensure!(
        [count("placed "), count("listed ")] == [2, 4 + 5] && count("consumed ord_") >= 5,
        "{}",
        shell.output()
    );
    wait::until("the replayed orders", PATIENCE, || async { (placed(&shell.output()) >= 5).then_some(()) })
        .await
        .with_context(|| format!("{}\n{}", shell.errors(), shell.output()))?;
    ensure!(
        database.sql("SELECT count(*), count(email), count(name) FROM shop.orders")?.ends_with("|0|0"),
        "the copy has personal data"
    );
    Ok(())
}
