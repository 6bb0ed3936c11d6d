//! The events of labels.

use serde::{Deserialize, Serialize};

use crate::ids::{LabelId, OrderId};
use crate::label::ParcelStatus;

/// Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    Requested,
    Bought,
    Failed,
    CancelRequested,
    CancelQueued,
    CancelRefused,
    Canceled,
    Tracked,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Changed {
    pub order_id: OrderId,
    pub number: u64,
    pub label_id: LabelId,
    pub parcel_status: Option<ParcelStatus>,
}

impl Change {
    pub(crate) fn kind(self) -> &'static str {
        match self {
            Self::Requested => "shopnode.label.requested.v1",
            Self::Bought => "shopnode.label.bought.v1",
            Self::Failed => "shopnode.label.failed.v1",
            Self::CancelRequested => "shopnode.label.cancel_requested.v1",
            Self::CancelQueued => "shopnode.label.cancel_queued.v1",
            Self::CancelRefused => "shopnode.label.cancel_refused.v1",
            Self::Canceled => "shopnode.label.canceled.v1",
            Self::Tracked => "shopnode.label.tracked.v1",
        }
    }
}
