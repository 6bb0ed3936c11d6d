//! Publishes the callers' usage of their rate limits to all peers. The gateway writes and reads the messages.

use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use tokio::time::Instant;

use super::{Peers, kind};

/// The time after which a message is too old to matter.
const DEADLINE: Duration = Duration::from_millis(500);

impl Peers {
    /// Sets the function that handles the messages of other nodes. Only the first call has an effect.
    pub fn on_usage(&self, handle: impl Fn(Bytes) + Send + Sync + 'static) {
        // An error means that the function is already set.
        let _ = self.0.on_usage.set(Box::new(handle));
    }

    /// Sends a message to every other member. It is not repeated for a member that misses it.
    pub async fn publish_usage(&self, message: Bytes) {
        let own = self.node();
        let deadline = Instant::now() + DEADLINE;
        let members = self.0.host.status().members;
        let told = members.iter().filter(|member| member.id != own).map(|member| {
            let message = message.clone();
            async move {
                if let Err(error) = self.call(member.id, kind::USAGE, message, deadline).await {
                    tracing::debug!(peer = member.id, %error, "a peer did not receive the callers' usage");
                }
            }
        });
        join_all(told).await;
    }
}
