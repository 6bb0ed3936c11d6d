use serde::{Deserialize, Serialize};

/// The outcomes of this slice's commands. Stored by position: append only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The theme that was added.
    Theme { number: u32 },
}
