use serde::{Deserialize, Serialize};

use crate::ids::PasskeyId;

/// The outcomes of this slice's commands. Stored by position: append only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    Added {
        id: PasskeyId,
    },
    /// The signature counter did not grow. No session was opened.
    CounterWentBack,
}

impl From<Outcome> for crate::Outcome {
    fn from(outcome: Outcome) -> Self {
        Self::Passkey(outcome)
    }
}
