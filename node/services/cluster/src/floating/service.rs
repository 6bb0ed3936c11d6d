//! The exchange between a node and the address service of its machine, over a Unix socket.
//!
//! ```text
//! service  version u8 = 1
//! node     for how many ms to hold the addresses, u16 BE; 0 removes them
//! service  its report as JSON, up to the end of the stream
//! ```
//!
//! The node computes the time after the first byte, and the service counts it from before that byte. So a pause of
//! either process cannot extend a lease.

use std::io;
use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixStream;
use tokio::time::{Instant, timeout};

use super::lease::HOLD;

const VERSION: u8 = 1;
const EXCHANGE_LIMIT: Duration = Duration::from_millis(750);
const MAX_REPORT_BYTES: u64 = 4_096;

/// The state of the machine after a request.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    /// Whether the addresses are certainly off the interfaces.
    pub is_released: bool,
    /// Why the machine cannot hold the addresses.
    pub problem: Option<String>,
    /// Why `floating.command` has recently failed.
    pub command_error: Option<String>,
}

/// Asks the service to hold the addresses until a time, or to remove them.
pub(super) async fn request(socket: &Path, until: Option<Instant>) -> io::Result<Report> {
    let exchange = async {
        let mut stream = UnixStream::connect(socket).await?;
        if stream.read_u8().await? != VERSION {
            return Err(io::Error::other("it runs another release"));
        }
        let remaining = until.map_or(Duration::ZERO, |until| until.saturating_duration_since(Instant::now()));
        stream.write_u16(remaining.as_millis() as u16).await?;
        let mut report = Vec::new();
        stream.take(MAX_REPORT_BYTES).read_to_end(&mut report).await?;
        Ok(serde_json::from_slice(&report)?)
    };
    timeout(EXCHANGE_LIMIT, exchange).await?
}

/// Serves one request. `hold_until` gets a past time if the addresses are to be removed.
///
/// # Errors
/// When the node disconnects or is too slow.
pub async fn respond(mut stream: UnixStream, hold_until: impl FnOnce(Instant) -> Report) -> io::Result<()> {
    let exchange = async {
        let began = Instant::now();
        stream.write_u8(VERSION).await?;
        let remaining = Duration::from_millis(stream.read_u16().await?.into());
        let report = hold_until(began + remaining.min(HOLD));
        stream.write_all(&serde_json::to_vec(&report)?).await
    };
    timeout(EXCHANGE_LIMIT, exchange).await?
}
