//! The shutdown of the process: signals, announcement and start.

use std::io;
use std::time::{Duration, Instant};

use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

/// Signals within this time count as one. Wrappers such as timeout(1) signal the process, and then its whole group.
const ONE_SIGNAL: Duration = Duration::from_secs(1);

/// Tells all tasks to take no more work and to finish their current one. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct Shutdown {
    announced: CancellationToken,
    stopping: CancellationToken,
}

impl Shutdown {
    pub fn new() -> Shutdown {
        Shutdown::default()
    }

    /// Starts the shutdown. Repeating it does nothing.
    pub fn begin(&self) {
        self.stopping.cancel();
    }

    pub fn has_begun(&self) -> bool {
        self.stopping.is_cancelled()
    }

    /// Returns whether the shutdown has started or was announced. After the announcement, load balancers send no new
    /// requests, and the node still answers those that arrive.
    pub fn is_announced(&self) -> bool {
        self.announced.is_cancelled() || self.has_begun()
    }

    /// Waits until the shutdown starts.
    pub async fn begun(&self) {
        self.stopping.cancelled().await;
    }

    /// Starts the shutdown `delay` after SIGTERM, or immediately on SIGINT. Another signal, at least a second later,
    /// ends the process at once. That loses no data: acknowledged commands are on disk.
    ///
    /// # Errors
    /// When the handlers cannot be installed.
    pub fn on_signals(&self, delay: Duration) -> io::Result<()> {
        let mut terminate = signal(SignalKind::terminate())?;
        let mut interrupt = signal(SignalKind::interrupt())?;
        let shutdown = self.clone();
        tokio::spawn(async move {
            let mut first: Option<Instant> = None;
            loop {
                let name = tokio::select! {
                    _ = terminate.recv() => "SIGTERM",
                    _ = interrupt.recv() => "SIGINT",
                };
                match first {
                    None => {
                        tracing::info!(signal = name, "shutting down");
                        first = Some(Instant::now());
                        // SIGINT comes from a terminal, where no load balancer needs the delay.
                        shutdown.begin_after(if name == "SIGTERM" { delay } else { Duration::ZERO });
                    }
                    Some(at) if at.elapsed() < ONE_SIGNAL => {}
                    Some(_) => {
                        tracing::warn!(signal = name, "received another signal, exiting immediately");
                        exit_at_once();
                    }
                }
            }
        });
        Ok(())
    }
}

impl Shutdown {
    fn begin_after(&self, delay: Duration) {
        self.announced.cancel();
        if delay.is_zero() {
            return self.begin();
        }
        let shutdown = self.clone();
        tokio::spawn(async move {
            tokio::time::sleep(delay).await;
            shutdown.begin();
        });
    }
}

#[expect(clippy::disallowed_methods, reason = "an operator who signals twice asks for no drain and no flush")]
fn exit_at_once() -> ! {
    std::process::exit(1)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::Shutdown;

    #[tokio::test]
    async fn it_is_announced_before_it_begins() {
        let shutdown = Shutdown::new();
        shutdown.begin_after(Duration::from_millis(20));
        assert!(shutdown.is_announced() && !shutdown.has_begun());
        shutdown.begun().await;
        let at_once = Shutdown::new();
        at_once.begin_after(Duration::ZERO);
        assert!(at_once.has_begun());
    }

    #[tokio::test]
    async fn everybody_hears_it_also_who_asks_later() {
        let shutdown = Shutdown::new();
        assert!(!shutdown.has_begun());
        let waiting = tokio::spawn({
            let shutdown = shutdown.clone();
            async move { shutdown.begun().await }
        });
        shutdown.begin();
        shutdown.begin();
        waiting.await.unwrap();
        shutdown.begun().await;
        assert!(shutdown.has_begun());
    }
}
