//! Tells an open page when to load its live parts again, by server-sent events (HTML Standard, section 9.2).
//!
//! A stream has one event, and the browser then connects anew. So a session that has ended hears no more, and no stream
//! holds up a node that stops.

use std::convert::Infallible;
use std::time::Duration;

use axum::response::IntoResponse;
use axum::response::sse::{Event, Sse};
use shop::broker::queries::last_seq;
use shopnode_gateway::Call;
use tokio::time::{sleep, timeout};

/// Nodes, charts and logs change without an event of the shop.
const AT_LAST: Duration = Duration::from_secs(4);
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// In a busy shop a page loads no more often than this.
const RECONNECT_AFTER: Duration = Duration::from_secs(1);

pub async fn stream(call: Call) -> impl IntoResponse {
    Sse::new(futures::stream::once(async move {
        let newest = || call.app.read_now(|view| Ok(last_seq(view)?)).map_or(0, |seen| seen.value);
        let known = call.headers.get("last-event-id").and_then(|id| id.to_str().ok()?.parse().ok());
        let known = known.unwrap_or_else(newest);
        let has_news = async {
            while newest() <= known {
                sleep(LOOK_EVERY).await;
            }
        };
        let cause = if timeout(AT_LAST, has_news).await.is_ok() { "event" } else { "time" };
        Ok::<_, Infallible>(Event::default().id(newest().to_string()).retry(RECONNECT_AFTER).data(cause))
    }))
}
