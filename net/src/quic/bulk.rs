//! The connection that the bulk channels to one peer share.
//!
//! A connection for each channel would cost three round trips and a slow start, and many of them would crowd the
//! long-lived connection off a slow link.

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use quinn::Connection;
use tokio::{sync::Mutex, time::sleep};

use super::stream::OwnConnection;
use crate::error::NetError;

/// The connection closes after one or two such periods without a channel.
const LINGER: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub(super) struct BulkConnection(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    open: Weak<OwnConnection>,
    /// How often the long-lived connection had been restored when this one was dialled.
    reconnects: u64,
    was_used: bool,
}

impl BulkConnection {
    /// Returns the open connection, or the one from `dial`. Whatever has broken the long-lived connection has most
    /// likely broken this one too, so a change of `reconnects` replaces it.
    pub(super) async fn get(
        self: &Arc<Self>,
        reconnects: u64,
        dial: impl Future<Output = Result<Connection, NetError>>,
    ) -> Result<Arc<OwnConnection>, NetError> {
        let mut state = self.0.lock().await;
        state.was_used = true;
        if let Some(open) = state.open.upgrade()
            && open.0.close_reason().is_none()
            && state.reconnects == reconnects
        {
            return Ok(open);
        }
        let open = Arc::new(OwnConnection(dial.await?));
        state.open = Arc::downgrade(&open);
        state.reconnects = reconnects;
        tokio::spawn(self.clone().hold(open.clone()));
        Ok(open)
    }

    /// Keeps the connection open between channels.
    async fn hold(self: Arc<Self>, open: Arc<OwnConnection>) {
        loop {
            tokio::select! {
                biased;
                _ = open.0.closed() => return,
                () = sleep(LINGER) => {}
            }
            let mut state = self.0.lock().await;
            let is_used = Arc::strong_count(&open) > 1;
            if !std::mem::replace(&mut state.was_used, is_used) && !is_used {
                return;
            }
        }
    }
}
