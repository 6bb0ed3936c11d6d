//! Waits until a condition holds, within a bound.

use std::future::{Future, ready};
use std::process::{Child, ExitStatus};
use std::time::{Duration, Instant};

/// Polls until `probe` returns a value. After `limit` it fails with the name of the condition.
pub async fn until<T, F: Future<Output = Option<T>>>(
    what: &str,
    limit: Duration,
    probe: impl FnMut() -> F,
) -> anyhow::Result<T> {
    while_progressing(what, limit, || 0, probe).await
}

/// As [`until`], for work whose duration depends on the machine: `limit` starts again whenever `progress` grows. The
/// caller bounds that number.
pub async fn while_progressing<T, F: Future<Output = Option<T>>>(
    what: &str,
    limit: Duration,
    mut progress: impl FnMut() -> usize,
    mut probe: impl FnMut() -> F,
) -> anyhow::Result<T> {
    let mut reached = progress();
    let mut since = Instant::now();
    loop {
        let probed = Instant::now();
        if let Some(value) = probe().await {
            return Ok(value);
        }
        let now = progress();
        if now > reached {
            reached = now;
            since = Instant::now();
        } else if since.elapsed() > limit {
            anyhow::bail!("timed out after {limit:?} waiting for: {what}");
        }
        // An expensive probe must not take the CPU time from what it waits for.
        let pause = (3 * probed.elapsed()).clamp(Duration::from_millis(20), Duration::from_millis(250));
        tokio::time::sleep(pause).await;
    }
}

/// Waits until a process exits. After `limit` it kills the process and fails.
pub async fn exit(process: &mut Child, limit: Duration) -> anyhow::Result<ExitStatus> {
    let exited = until("the process to exit", limit, || ready(process.try_wait().transpose())).await;
    if exited.is_err() {
        process.kill()?;
        process.wait()?;
    }
    Ok(exited??)
}

/// Returns whether measured times must meet the promised bounds, instead of only being printed. It is off by
/// default, because most machines have other work to do.
pub fn bounds_are_wanted() -> bool {
    std::env::var("SHOPNODE_TEST_BOUNDS").is_ok_and(|value| value == "1")
}
