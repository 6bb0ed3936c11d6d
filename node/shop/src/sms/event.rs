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
    /// The SMS message had failed, and is due again.
    Retried {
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
        };
        format!("shopnode.sms.{verb}.v1")
    }

    fn topic(&self) -> &str {
        "notifications"
    }

    fn key(&self) -> String {
        match self {
            Self::Sent { order, .. } | Self::Failed { order, .. } | Self::Retried { order, .. } => {
                order.to_string()
            }
        }
    }
}
