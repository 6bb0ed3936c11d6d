use serde::{Deserialize, Serialize};

use crate::event::Describe;
use crate::ids::OrderId;

use super::Kind;

/// Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    Sent {
        order: OrderId,
        kind: Kind,
        seq: u64,
    },
    Failed {
        order: OrderId,
        kind: Kind,
        seq: u64,
        reason: String,
    },
    /// The notification had failed, and is due again.
    Retried {
        order: OrderId,
        kind: Kind,
        seq: u64,
    },
    /// A notification that follows from no other event is due. `seq` is the number of this event.
    Queued {
        order: OrderId,
        kind: Kind,
        seq: u64,
    },
}

impl Describe for Event {
    fn kind(&self) -> String {
        let verb = match self {
            Self::Sent { .. } => "sent",
            Self::Failed { .. } => "failed",
            Self::Retried { .. } => "retried",
            Self::Queued { .. } => "queued",
        };
        format!("shopnode.notification.{verb}.v1")
    }

    fn topic(&self) -> &str {
        "notifications"
    }

    fn key(&self) -> String {
        match self {
            Self::Sent { order, .. }
            | Self::Failed { order, .. }
            | Self::Retried { order, .. }
            | Self::Queued { order, .. } => order.to_string(),
        }
    }
}
