//! Logs, traces and metrics: how they are recorded, stored on this node, and exported.
//!
//! Standard output is for data, so this crate never writes to it. Secrets and personal data do not reach it, because
//! they travel in [`Redacted`], which has no text form.

mod export;
mod journal;
mod json;
mod log;
pub mod metrics;
mod observer;
mod recorder;
mod redacted;
pub mod samples;
pub mod store;
mod target;
mod traceparent;
mod tracestate;
pub mod traffic;

pub use log::{Guard, LogError, OfNode, install};
pub use metrics::Metrics;
pub use recorder::{CommandSpan, adopt, current_trace, if_collected, mark_failed, mark_routine};
pub use redacted::Redacted;
pub use traceparent::{format_traceparent, parse_traceparent, trace_fields};
pub use tracestate::{remember_tracestate, trace_of_caller, tracestate_for_command};
