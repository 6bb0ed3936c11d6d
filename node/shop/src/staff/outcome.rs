use serde::{Deserialize, Serialize};

use crate::ids::{StaffId, StaffSessionId};
use crate::time::Timestamp;

/// The outcomes of this slice's commands. Stored by position: append only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The member has a new invitation.
    Invited {
        id: StaffId,
        expires_at: Timestamp,
    },
    SignedIn {
        member: StaffId,
        session: StaffSessionId,
    },
}

impl From<Outcome> for crate::Outcome {
    fn from(outcome: Outcome) -> Self {
        Self::Staff(outcome)
    }
}
