//! The records of labels, and what a carrier says about them.

use serde::{Deserialize, Serialize};
use storage::Since;
use utoipa::ToSchema;

use crate::catalog::Slug;
use crate::ids::{LabelId, LocationId, OrderId};
use crate::label::{ParcelProblem, Reason};
use crate::order::{Order, Tracking};
use crate::{Code, Private, Rejection, Timestamp};

/// The maximum number of labels of an order, including failed and canceled ones.
pub const MAX_LABELS: usize = 50;
pub const MAX_WEIGHT_GRAMS: u32 = 1_000_000;
/// How long after it was sent a purchase without a response may still take effect.
pub const IN_FLIGHT_MILLIS: u64 = 5 * 60 * 1_000;
/// How many further references of an order are looked up after a restore. Refused requests leave gaps among them.
const LOST_REFERENCES: u8 = 4;

/// What a carrier declares about itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = CarrierRules)]
pub struct Rules {
    /// For how long a repeated reference buys no second label, even while the first call is running. 0 if it may.
    pub key_lifetime_seconds: u32,
    /// How many purchases and cancellations it accepts in a minute.
    pub calls_per_minute: u16,
    /// Whether it needs the house number apart from the street.
    pub needs_house_number: bool,
    pub has_pickup_points: bool,
}

/// A request for one parcel's label, and what became of it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Label {
    pub state: State,
    pub connection: Slug,
    pub connection_title: String,
    /// The id of the connection's account. Another account knows nothing of this label.
    pub account: String,
    pub is_test: bool,
    pub service: String,
    /// The position of each line in the order, and its units.
    pub lines: Vec<(u16, u32)>,
    pub weight_grams: u32,
    pub to_pickup_point: bool,
    pub needs_customs: bool,
    /// `None` if the carrier takes the address as it is, and after an erasure.
    pub street: Option<Private<Street>>,
    /// The same for all labels of one bulk request.
    pub batch: Option<String>,
    /// The carrier's id of the label.
    pub carrier_id: Option<String>,
    pub tracking: Option<Tracking>,
    pub parcel: Option<ParcelStatus>,
    /// The ordinal of the fulfilment, while the units count as shipped.
    pub fulfilment: Option<u8>,
    /// The units that the fulfilment took from each line and location.
    pub sources: Vec<(u16, LocationId, u32)>,
    /// Whether the carrier has accepted a cancellation, and decides later.
    pub is_cancel_queued: bool,
    /// Why it has failed or is not canceled, or what else staff must know. A carrier may quote the address.
    pub reason: Option<Private<Reason>>,
    pub created_at: Timestamp,
    /// When the state last changed.
    pub changed_at: Timestamp,
    pub calls: Calls,
    #[serde(with = "Since::<11>")]
    pub problem: Option<ParcelProblem>,
    /// Whether staff have yet to deal with its `problem`, its `reason`, or the parcel's return.
    #[serde(with = "Since::<11>")]
    pub needs_attention: bool,
}

/// The worker's calls for a label.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Calls {
    pub due_at: Option<Timestamp>,
    /// When the next call was scheduled, by the log's time. A worker's own clock may differ from that.
    pub scheduled_at: Timestamp,
    /// How often the worker was allowed to send the purchase.
    pub purchases: u32,
    /// The epoch of the lease whose holder was allowed to send the latest one.
    pub purchase_epoch: u64,
    /// When the latest purchase was sent that the carrier may have executed.
    pub unanswered_at: Option<Timestamp>,
    /// When the one before it was sent, if that could still be in flight then.
    pub earlier_at: Option<Timestamp>,
    pub refreshed_at: Option<Timestamp>,
    /// The calls in a row that brought no result.
    pub retries: u32,
    pub error: Option<String>,
}

/// `requested → bought | failed | canceling`, `bought → canceling | canceled`, `canceling → canceled | bought`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = LabelState)]
pub enum State {
    Requested,
    Bought,
    Failed,
    Canceling,
    Canceled,
}

/// How far a parcel has come. It only moves down this list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ParcelStatus {
    /// The carrier does not have it yet.
    Announced,
    InTransit,
    /// It waits for the recipient at a pickup point.
    ReadyForPickup,
    /// It goes back to the sender.
    Returned,
    Delivered,
}

/// The first line of an address, in two parts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Street {
    pub name: String,
    /// With its addition, such as `12a`. Empty if the house has none.
    pub house_number: String,
}

/// What a carrier has under a reference.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Purchase {
    Bought(Bought),
    /// The carrier is still working on it.
    Pending,
    /// No label was bought, and none will be. The text is for staff.
    Refused(Private<String>),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bought {
    /// The carrier's id of the label, of 1 to 255 bytes.
    pub id: String,
    /// `None` for a service without tracking.
    pub tracking: Option<Tracking>,
}

/// A carrier's response to a cancellation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cancellation {
    /// Also if it was canceled before.
    Done,
    /// The carrier decides later, and tracking shows the result.
    Queued,
    Refused(Private<String>),
}

/// What tracking says about a label.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Progress {
    /// `at` is when the parcel reached the status, if the carrier says so.
    Parcel {
        status: ParcelStatus,
        at: Option<Timestamp>,
        #[serde(with = "Since::<11>")]
        problem: Option<ParcelProblem>,
    },
    Canceled,
    /// A queued cancellation has failed.
    CancellationFailed,
    /// A cancellation is queued.
    Canceling,
}

impl State {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Requested => "requested",
            Self::Bought => "bought",
            Self::Failed => "failed",
            Self::Canceling => "canceling",
            Self::Canceled => "canceled",
        }
    }
}

impl LabelId {
    /// Returns the references under which a carrier may have this label: its own, and those that a restore may have lost.
    pub fn references(self) -> impl Iterator<Item = Self> {
        (0..=LOST_REFERENCES).map(move |ahead| Self::of(self.order(), self.ordinal().saturating_add(ahead)))
    }

    pub(super) fn position(self) -> usize {
        usize::from(self.ordinal()).wrapping_sub(1)
    }
}

impl Order {
    pub fn labels_with_ids(&self, order: OrderId) -> impl Iterator<Item = (LabelId, &Label)> {
        (1..=u8::MAX).map(move |ordinal| LabelId::of(order, ordinal)).zip(&self.labels)
    }

    /// Returns a label of this order, or rejects with `not_found`.
    pub fn label(&self, id: LabelId) -> Result<&Label, Rejection> {
        self.labels.get(id.position()).ok_or_else(|| not_found(id))
    }

    /// Returns the label that is being bought: there is at most one.
    pub fn requested_label(&self) -> Option<&Label> {
        self.labels.iter().find(|label| label.state == State::Requested)
    }

    /// Returns how far the parcel of the fulfilment with this ordinal has come, if it has a label.
    pub fn parcel_status(&self, fulfilment: u8) -> Option<ParcelStatus> {
        self.labels.iter().find(|label| label.fulfilment == Some(fulfilment))?.parcel
    }
}

pub fn not_found(id: LabelId) -> Rejection {
    Rejection::new(Code::NotFound, format!("there is no label {id}"))
}
