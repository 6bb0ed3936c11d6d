//! What keeps a parcel from its recipient. Unlike a status, a problem can go away again.

use serde::{Deserialize, Serialize};

use crate::detail;

/// Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ParcelProblem {
    NotAnnounced,
    NotCollected,
    AddressInvalid,
    DeliveryFailed,
    Undeliverable,
    Refused,
    Other,
}

impl ParcelProblem {
    pub fn detail(self) -> &'static str {
        match self {
            Self::NotAnnounced => {
                detail!("the carrier has not accepted the label: cancel it, and buy another")
            }
            Self::NotCollected => detail!("the carrier has not collected the parcel"),
            Self::AddressInvalid => {
                detail!("the carrier reports an invalid address: check it with the customer")
            }
            Self::DeliveryFailed => detail!("an attempt to deliver the parcel has failed"),
            Self::Undeliverable => detail!("the carrier cannot deliver the parcel: ask the carrier why"),
            Self::Refused => detail!("the recipient has refused the parcel"),
            Self::Other => detail!("the carrier reports a problem with the parcel: see its tracking page"),
        }
    }
}
