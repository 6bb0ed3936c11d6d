//! Serves the requests that other nodes relay.

use std::time::Duration;

use anyhow::Result;
use bytes::Bytes;
use futures::future::BoxFuture;
use net::Channel;
use shopnode_cluster::peers::Peers;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::MAX_IN_FLIGHT;
use super::wire::{self, RequestHead, ResponseHead};
use crate::Pipeline;
use crate::state::app::App;

/// A request that a partition has held up for longer is dropped. Its client may have been told that it failed.
const HEAD_LIMIT: Duration = Duration::from_secs(2);

/// Marks a request that another node has relayed.
#[derive(Debug, Clone, Copy)]
pub(super) struct Relayed;

/// Serves relayed requests whenever this node is ready, until dropped.
pub fn serve_relayed(app: App, peers: &Peers) -> BoxFuture<'static, ()> {
    let mut channels = peers.accept_relays();
    Box::pin(async move {
        let mut requests = JoinSet::new();
        // Its routes take memory, and most nodes never get a relayed request.
        let mut pipeline = None;
        while let Some(channel) = channels.recv().await {
            while requests.try_join_next().is_some() {}
            if requests.len() >= MAX_IN_FLIGHT || !app.health.unready().is_empty() {
                continue;
            }
            let pipeline = pipeline.get_or_insert_with(|| Pipeline::new(app.clone())).clone();
            requests.spawn(async move {
                if let Err(error) = serve(&pipeline, channel).await {
                    tracing::debug!(%error, "a relayed request ended early");
                }
            });
        }
    })
}

async fn serve(pipeline: &Pipeline, Channel { mut sender, mut receiver }: Channel) -> Result<()> {
    timeout(HEAD_LIMIT, sender.send(Bytes::from_static(wire::GREETING))).await??;
    let head: RequestHead = wire::receive_head(&mut *receiver, HEAD_LIMIT).await?;
    let mut request = head.into_request(wire::receive_body(receiver, None))?;
    request.extensions_mut().insert(Relayed);
    let mut response = pipeline.answer(request).await;
    let head = storage::encode(&ResponseHead::new(&mut response))?;
    wire::send(sender, head, response.into_body()).await
}
