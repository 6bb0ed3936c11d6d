//! Runs the real `shopctl` against a real shop, as an operator does.

use std::io::Write;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use anyhow::{Context, Result};
use serde_json::Value;
use tokio::io::AsyncWriteExt;

use crate::dev::binary;

/// The exit code and the output of one run.
#[derive(Debug)]
pub struct Ran {
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
}

impl Ran {
    /// Reads the output of a program that ended by itself.
    pub fn of(output: Output) -> Result<Ran> {
        Ok(Ran {
            code: output.status.code().context("it was ended by a signal")?,
            stdout: String::from_utf8(output.stdout)?,
            stderr: String::from_utf8(output.stderr)?,
        })
    }

    /// Returns stdout after a success, else an error with the messages.
    pub fn done(self) -> Result<String> {
        self.ended(0).map(|ran| ran.stdout)
    }

    /// As [`Ran::done`], for JSON.
    pub fn json(self) -> Result<Value> {
        let text = self.done()?;
        serde_json::from_str(&text).with_context(|| format!("no JSON: {text}"))
    }

    /// Returns the run if it ended with this exit code.
    pub fn ended(self, code: i32) -> Result<Self> {
        anyhow::ensure!(self.code == code, "expected exit code {code}: {self:#?}");
        Ok(self)
    }
}

/// Runs `shopctl` with only `environment` as its environment, and with `stdin` as its input.
pub fn shopctl(environment: &[(&str, &Path)], arguments: &[&str], stdin: &str) -> Result<Ran> {
    run(Command::new(binary("shopctl")?).args(arguments), environment, stdin)
}

/// As [`shopctl`] without an environment, for a command that waits for the test. Dropping the future kills it, so that a
/// test that has failed can end.
pub async fn shopctl_beside_test(arguments: &[&str], stdin: &str) -> Result<Ran> {
    let mut command = Command::new(binary("shopctl")?);
    isolate(command.args(arguments), &[]);
    let mut child = tokio::process::Command::from(command)
        .kill_on_drop(true)
        .spawn()
        .context("shopctl does not start")?;
    if let Some(mut pipe) = child.stdin.take() {
        pipe.write_all(stdin.as_bytes()).await?;
    }
    Ran::of(child.wait_with_output().await?)
}

/// As [`shopctl`], at a terminal on which `stdin` is typed. `stdout` then has all output, as a screen would.
pub fn at_a_terminal(environment: &[(&str, &Path)], arguments: &[&str], stdin: &str) -> Result<Ran> {
    let program = binary("shopctl")?;
    let line = [&[program.to_str().context("its path is no text")?], arguments].concat().join(" ");
    run(Command::new("/usr/bin/script").args(["-q", "-e", "-c", &line, "/dev/null"]), environment, stdin)
}

fn isolate(command: &mut Command, environment: &[(&str, &Path)]) {
    command.env_clear().envs(environment.iter().copied());
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
}

fn run(command: &mut Command, environment: &[(&str, &Path)], stdin: &str) -> Result<Ran> {
    isolate(command, environment);
    let mut child = command.spawn().context("shopctl does not start")?;
    if let Some(mut pipe) = child.stdin.take() {
        // A program that reads no input may have ended already.
        let _ = pipe.write_all(stdin.as_bytes());
    }
    Ran::of(child.wait_with_output()?)
}
