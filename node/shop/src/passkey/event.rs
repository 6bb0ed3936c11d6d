//! What happens to passkeys: of customers in the topic `customers`, of staff in the topic `platform`.

use serde::{Deserialize, Serialize};

use super::Owner;
use crate::event::Describe;
use crate::ids::PasskeyId;

/// Events of this slice. Stored by position: append only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    Added {
        owner: Owner,
        passkey: PasskeyId,
    },
    Removed {
        owner: Owner,
        passkey: PasskeyId,
    },
    /// Somebody signed with the passkey, and its signature counter did not grow. The passkey may have been copied.
    CounterWentBack {
        owner: Owner,
        passkey: PasskeyId,
    },
}

impl Event {
    pub fn parts(&self) -> (&'static str, Owner, PasskeyId) {
        match self {
            Self::Added { owner, passkey } => ("added", *owner, *passkey),
            Self::Removed { owner, passkey } => ("removed", *owner, *passkey),
            Self::CounterWentBack { owner, passkey } => ("refused", *owner, *passkey),
        }
    }
}

impl Describe for Event {
    fn kind(&self) -> String {
        format!("shopnode.passkey.{}.v1", self.parts().0)
    }

    fn topic(&self) -> &str {
        match self.parts().1 {
            Owner::Customer(_) => "customers",
            Owner::Staff(_) => "platform",
        }
    }

    fn key(&self) -> String {
        match self.parts().1 {
            Owner::Customer(id) => id.to_string(),
            Owner::Staff(id) => id.to_string(),
        }
    }
}
