//! What happens to apps and grants (topic `platform`). Ids only.

use serde::{Deserialize, Serialize};

use super::Person;
use crate::event::Describe;
use crate::ids::{ClientId, GrantId};

/// Events of this slice. Stored by position: append only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    /// The settings of an app have changed.
    AppChanged { client: ClientId },
    /// A code or a refresh token was used again, so somebody may have copied it. The grant has ended.
    GrantMisused { grant: GrantId, client: ClientId, person: Person },
}

impl Describe for Event {
    fn kind(&self) -> String {
        match self {
            Self::AppChanged { .. } => "shopnode.app.changed.v1",
            Self::GrantMisused { .. } => "shopnode.grant.misused.v1",
        }
        .to_owned()
    }

    fn topic(&self) -> &str {
        "platform"
    }

    fn key(&self) -> String {
        match self {
            Self::AppChanged { client } => client.to_string(),
            Self::GrantMisused { grant, .. } => grant.to_string(),
        }
    }
}
