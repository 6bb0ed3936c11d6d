//! What staff must know about a label. The state stores no wording of the shop's, so that a release can change it.

use serde::{Deserialize, Serialize};

use crate::{Detail, detail};

/// Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reason {
    Refused(String),
    CancelRefused(String),
    CannotShip,
    ShippedOtherwise,
    UnitsInUse,
    Forced,
    Spent,
    Adopted,
    CancellationFailed,
    SentAnyway,
    ReturnedAfterDelivery,
}

impl From<Reason> for Detail {
    fn from(reason: Reason) -> Self {
        Self::from(match reason {
            Reason::Refused(reason) => return reason.into(),
            Reason::CancelRefused(reason) => {
                return detail!("the carrier refused to cancel the label: {reason}", reason);
            }
            Reason::CannotShip => detail!(
                "the items could no longer ship: check the order for a withdrawal, a refund or missing stock"
            ),
            Reason::ShippedOtherwise => detail!(
                "the items still count as shipped, because their shipment is delivered or has another tracking number"
            ),
            Reason::UnitsInUse => detail!(
                "the items still count as shipped, because a return, a refund or a write-off includes them"
            ),
            Reason::Forced => detail!("canceled only in the shop: the carrier may still bill this label"),
            Reason::Spent => {
                detail!("the carrier has returned an earlier label of this order: buy a label again")
            }
            Reason::Adopted => detail!(
                "the carrier already had this label, as happens after a restore: check its address and items, and whether the parcel has left"
            ),
            Reason::CancellationFailed => detail!("the carrier has not canceled the label, and may bill it"),
            Reason::ReturnedAfterDelivery => {
                detail!("the carrier is returning this parcel, although it had reported its delivery")
            }
            Reason::SentAnyway => {
                detail!("a parcel was sent with this label, although it was to be canceled")
            }
        })
    }
}
