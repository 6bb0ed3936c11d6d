//! `shopctl logs`, `trace` and `top`: what all nodes have recorded.

mod logs;
mod top;
mod trace;

use serde::{Deserialize, Serialize};

pub use self::{logs::Logs, top::Top, trace::Trace};
use crate::context::Context;
use crate::output::clean;

// What searches of logs and of traces share. The node reads the values.
#[derive(Debug, Clone, clap::Args, Serialize)]
struct Search {
    /// Start time: 2026-12-01, 2026-12-01T10:00:00Z, or relative to now: 90s, 15m, 2h, 7d
    #[arg(long, value_name = "TIME")]
    #[serde(rename = "created_at[gte]")]
    since: Option<String>,
    /// End time (exclusive)
    #[arg(long, value_name = "TIME")]
    #[serde(rename = "created_at[lt]")]
    until: Option<String>,
    /// Only records from this node
    #[arg(long, value_name = "ID|NAME")]
    node: Option<String>,
    /// Only this request, by the request id in its response
    #[arg(long = "request", value_name = "ID")]
    request_id: Option<String>,
    /// Only this order
    #[arg(long, value_name = "ID|NUMBER")]
    order: Option<String>,
    /// Only orders with this SKU
    #[arg(long)]
    sku: Option<String>,
    /// Only records that contain this text in any field
    #[arg(long)]
    text: Option<String>,
    /// Maximum number of results, 1 to 1000. The newest are returned
    #[arg(long, default_value_t = 100)]
    limit: u16,
}

/// A node whose part of a response is missing.
#[derive(Debug, Deserialize)]
struct Missing {
    node: u64,
    reason: String,
}

fn warn<'a>(context: &Context, missing: impl IntoIterator<Item = &'a Missing>) {
    for missing in missing {
        context.output.say(&format!("warning: results may be incomplete: {}", clean(&missing.reason)));
    }
}
