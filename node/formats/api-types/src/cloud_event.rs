//! Events for clients: CloudEvents 1.0, JSON format.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use shop::broker::queries::Recorded;
use shop::command::Trace;
use shop::ids::EventId;
use shop::time::Timestamp;
use utoipa::ToSchema;

/// One event. `seq`, `index`, `topic`, `traceparent` and `tracestate` are extension attributes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CloudEvent {
    /// Always `1.0`.
    #[schema(example = "1.0")]
    pub specversion: String,
    pub id: EventId,
    /// The store: `/stores/1`.
    #[schema(example = "/stores/1")]
    pub source: String,
    #[serde(rename = "type")]
    #[schema(example = "shopnode.order.placed.v1")]
    pub kind: String,
    /// The id of the object that the event is about. It also determines the partition.
    pub subject: String,
    pub time: Timestamp,
    /// Always `application/json`.
    #[schema(example = "application/json")]
    pub datacontenttype: String,
    /// Any JSON value (section 3.1 of the JSON Event Format for CloudEvents 1.0). For built-in topics it is
    /// an object. For other topics it is the value that the publisher sent.
    pub data: Value,
    /// The event's sequence number in the feed. Numbers start at 1 and have no gaps, except at a restore.
    pub seq: u64,
    /// The index of the log entry that caused the event.
    pub index: u64,
    pub topic: String,
    /// The W3C Trace Context of the request that caused the event.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub traceparent: Option<String>,
    /// The `tracestate` of that request, if it had one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tracestate: Option<String>,
}

impl CloudEvent {
    /// Makes the view of one event of a store's feed.
    pub fn of(store: u32, recorded: &Recorded) -> Self {
        let described = recorded.event.describe();
        Self {
            specversion: "1.0".into(),
            id: EventId::of(recorded.at, recorded.seq),
            source: format!("/stores/{store}"),
            kind: described.kind(),
            subject: described.key(),
            time: recorded.at,
            datacontenttype: "application/json".into(),
            data: crate::event_data::data(&recorded.event),
            seq: recorded.seq,
            index: recorded.index,
            topic: described.topic().to_owned(),
            traceparent: recorded.trace.map(traceparent),
            tracestate: recorded.tracestate.clone(),
        }
    }
}

/// Returns the `traceparent` header of a trace context, version 00.
fn traceparent(trace: Trace) -> String {
    let hex = |bytes: &[u8]| bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
    format!("00-{}-{}-{:02x}", hex(&trace.trace_id), hex(&trace.span_id), trace.flags)
}

#[cfg(test)]
mod tests {
    use shop::command::Trace;

    use super::traceparent;

    #[test]
    fn traceparent_is_that_of_the_standard() {
        let trace = Trace { trace_id: [0x4b; 16], span_id: [1; 8], flags: 1 };
        assert_eq!(traceparent(trace), format!("00-{}-{}-01", "4b".repeat(16), "01".repeat(8)));
    }
}
