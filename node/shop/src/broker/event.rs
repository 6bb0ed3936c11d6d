//! The broker's own events (topic `platform`), and events that partners publish to their topics.

use serde::{Deserialize, Serialize};

use crate::event::Describe;
use crate::ids::JobId;
use crate::job::JobStatus;

/// Events of this slice. Stored by position: append only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    /// An event from outside the shop, in a topic of its own.
    Published {
        topic: String,
        kind: String,
        key: String,
        /// JSON.
        data: String,
    },
    TopicCreated {
        topic: String,
    },
    SettingsUpdated {
        revision: u64,
    },
    JobCompleted {
        job: JobId,
        status: JobStatus,
    },
    /// The shop was restored to this index. The events between `last_seq` and this one are discarded.
    Restored {
        index: u64,
        last_seq: u64,
    },
}

impl Describe for Event {
    fn kind(&self) -> String {
        let kind = match self {
            Self::Published { kind, .. } => kind,
            Self::TopicCreated { .. } => "shopnode.topic.created.v1",
            Self::SettingsUpdated { .. } => "shopnode.settings.updated.v1",
            Self::JobCompleted { .. } => "shopnode.job.completed.v1",
            Self::Restored { .. } => "shopnode.shop.restored.v1",
        };
        kind.to_owned()
    }

    fn topic(&self) -> &str {
        match self {
            Self::Published { topic, .. } => topic,
            Self::TopicCreated { .. }
            | Self::SettingsUpdated { .. }
            | Self::JobCompleted { .. }
            | Self::Restored { .. } => "platform",
        }
    }

    fn key(&self) -> String {
        match self {
            Self::Published { key, .. } => key.clone(),
            Self::TopicCreated { topic } => topic.clone(),
            Self::SettingsUpdated { .. } => "settings".to_owned(),
            Self::JobCompleted { job, .. } => job.to_string(),
            Self::Restored { .. } => "shop".to_owned(),
        }
    }
}
