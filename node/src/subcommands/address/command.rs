//! Runs `floating.command` on the new holder. The previous one may be dead, so nothing runs there.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use shopnode_base::config::Floating;
use tokio::process::{Child, Command};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

const RUN_LIMIT: Duration = Duration::from_secs(30);
const RETRY_AFTER: Duration = Duration::from_secs(5);
/// How long a failure is reported, and other nodes are preferred, unless a later run succeeds.
const FAILURE_LASTS: Duration = Duration::from_secs(300);

#[derive(Clone)]
pub(super) struct MoveCommand {
    words: Vec<String>,
    addresses: Vec<String>,
    failure: watch::Sender<Option<(Instant, String)>>,
}

impl MoveCommand {
    pub(super) fn new(settings: &Floating) -> MoveCommand {
        MoveCommand {
            words: settings.command.clone(),
            addresses: settings.addresses.iter().map(ToString::to_string).collect(),
            failure: watch::Sender::default(),
        }
    }

    /// Repeats the command until it succeeds. Dropping the handle kills it, so that it cannot undo a successor's work.
    pub(super) fn start(&self) -> AbortOnDropHandle<()> {
        let command = self.clone();
        AbortOnDropHandle::new(tokio::spawn(async move {
            while let Err(error) = command.run().await {
                let error = format!("floating.command has failed: {error:#}");
                tracing::error!("{error}");
                command.failure.send_replace(Some((Instant::now(), error)));
                sleep(RETRY_AFTER).await;
            }
            command.failure.send_replace(None);
        }))
    }

    pub(super) fn error(&self) -> Option<String> {
        self.failure.borrow().clone().filter(|(at, _)| at.elapsed() < FAILURE_LASTS).map(|(_, why)| why)
    }

    async fn run(&self) -> Result<()> {
        let Some((program, arguments)) = self.words.split_first() else { return Ok(()) };
        let child = Command::new(program)
            .args(arguments)
            .env("FLOATING_ADDRESSES", self.addresses.join(" "))
            .stdin(Stdio::null())
            .process_group(0)
            .spawn();
        let mut group = ProcessGroup(child.with_context(|| format!("cannot start {program}"))?);
        let ended = timeout(RUN_LIMIT, group.0.wait()).await.ok();
        let status = ended.with_context(|| format!("{program} ran for over {} s", RUN_LIMIT.as_secs()))??;
        ensure!(status.success(), "{program} ended with {status}");
        Ok(())
    }
}

/// Kills an unfinished script together with the programs that it has started.
struct ProcessGroup(Child);

impl Drop for ProcessGroup {
    #[expect(unsafe_code, reason = "killpg(2) has no safe wrapper in std")]
    fn drop(&mut self) {
        if let Some(leader) = self.0.id() {
            // SAFETY: killpg(2) takes integers. The child has not been reaped, so the id is still that of its group.
            unsafe { libc::killpg(leader as libc::pid_t, libc::SIGKILL) };
        }
    }
}
