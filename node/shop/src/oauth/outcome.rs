use serde::{Deserialize, Serialize};

use super::Grant;
use crate::ids::GrantId;

/// The outcomes of this slice's commands. Stored by position: append only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The grant as it is now. Its newest refresh token is the app's.
    Granted { id: GrantId, grant: Grant },
    /// The code or the refresh token was used before. The grant has ended.
    Misused,
    /// The device waits for a person's answer.
    DeviceWaits { id: GrantId },
}

impl From<Outcome> for crate::Outcome {
    fn from(outcome: Outcome) -> Self {
        Self::Grant(outcome)
    }
}
