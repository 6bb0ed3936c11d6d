//! The example extensions work through the SDKs of Mollie and EasyPost, and `shopctl extension check` finds violations.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use shopnode_tests::node::{counterpart, python};
use shopnode_tests::{Dev, dev, turn, wait};

use super::{OUTBOUND, Program, UNLIMITED};

#[tokio::test]
async fn the_example_extensions_pass_the_checker_and_serve_a_shop() -> Result<()> {
    turn::busy()?;
    let dev = Dev::empty_with(&[OUTBOUND, UNLIMITED]).await?;
    let arguments = [counterpart("extensions/main.py"), dev::binary("shopctl")?, dev.home().join("dev.json")];
    let mut script = Program::start(Command::new(python()?).arg("-B").args(arguments))?;
    let status =
        wait::exit(&mut script.child, Duration::from_secs(300)).await.with_context(|| script.errors())?;
    ensure!(status.success(), "{}\n{}", script.errors(), dev.output());
    Ok(())
}
