//! Keeps a sample of this node's metrics every 10 seconds, and a rollup of these every 5 minutes.

use std::sync::Arc;
use std::time::{Duration, Instant};

use shopnode_app::backlog::count_backlog;
use shopnode_base::clock::wall_us;
use shopnode_gateway::App;
use shopnode_telemetry::samples::{Reading, Rollup, SAMPLE_US};
use shopnode_telemetry::store::Store;
use shopnode_workers::backlog::for_samples;

use super::Node;

/// Runs until it is aborted.
pub async fn run(node: Arc<Node>, app: App, store: Arc<Store>) {
    let mut earlier = Reading::of(&node.metrics);
    let mut read_at = Instant::now();
    let mut rollup = Rollup::default();
    loop {
        // All nodes sample at the same times. The margin keeps a sample from being taken twice, or over no time.
        let now_us = wall_us();
        let time_us = (now_us + SAMPLE_US / 10).next_multiple_of(SAMPLE_US);
        tokio::time::sleep(Duration::from_micros(time_us - now_us)).await;
        if let Ok(backlog) = count_backlog(&app, for_samples).await {
            node.metrics.shop.sample_queues(&backlog);
        }
        node.replica.sample(&node.metrics);
        let reading = Reading::of(&node.metrics);
        let sample = reading.since(&earlier, read_at.elapsed().as_secs_f64());
        earlier = reading;
        read_at = Instant::now();
        rollup.keep(&store, time_us, sample);
    }
}
