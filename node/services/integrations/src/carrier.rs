//! The interface of a carrier, or of a service that sells the labels of many.
//!
//! The adapter makes each call once, within a deadline of at most a minute. The caller commits a purchase first, and looks
//! it up when its outcome is unknown.

use std::time::Duration;

use futures::future::BoxFuture;
use shop::ids::LabelId;
pub use shop::label::{Bought, Cancellation, ParcelProblem, ParcelStatus, Progress, Purchase, Street};
use shop::order::PickupPoint;
use shop::user::Address;
use shop::{Money, Private};

/// The maximum size of a label's file.
pub const MAX_FILE_BYTES: usize = 2 * 1024 * 1024;

pub type Call<'a, T> = BoxFuture<'a, Result<T, CarrierError>>;

pub trait Carrier: Send + Sync + 'static {
    /// Returns the services between two countries, or from one to any. A carrier may list none without a destination.
    fn services<'a>(&'a self, from: &'a str, to: Option<&'a str>) -> Call<'a, Vec<Service>>;
    /// Returns whether its services say what they need from the buyer, so that the checkout has a reason to ask.
    fn lists_requirements(&self) -> bool {
        false
    }
    /// Returns the nearest pickup points, nearest first.
    fn points<'a>(&'a self, search: &'a PointSearch) -> Call<'a, Vec<NearbyPoint>>;
    /// Returns a pickup point, unless it is unknown or takes no parcels of this service.
    fn point<'a>(&'a self, service: &'a str, id: &'a str) -> Call<'a, Option<PickupPoint>>;
    /// Buys a label. A reference that the carrier remembers returns the first result.
    fn buy<'a>(&'a self, shipment: &'a Shipment) -> Call<'a, Purchase>;
    /// Returns the purchase with this reference, however old it is, and even if it was canceled. `None` proves that there
    /// is none so far.
    fn find(&self, reference: LabelId) -> Call<'_, Option<Purchase>>;
    /// Cancels the label with this [`Bought::id`]. It can be repeated.
    fn cancel<'a>(&'a self, id: &'a str) -> Call<'a, Cancellation>;
    /// Returns how far the parcel has come. A status that says nothing about that is `Announced`.
    fn track<'a>(&'a self, id: &'a str) -> Call<'a, Progress>;
    /// Returns a PDF file of at most [`MAX_FILE_BYTES`]. `None` if the label has no such document.
    fn file<'a>(&'a self, id: &'a str, document: Document) -> Call<'a, Option<Vec<u8>>>;
}

/// A call without a result. Its text is logged and shown to staff, so it has no secrets and no personal data.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CarrierError {
    /// The call was not executed: the carrier cannot be reached, or rejects the credentials.
    #[error("{0}")]
    NotDone(String),
    /// The call was not executed, and the carrier asks to wait.
    #[error("the carrier's rate limit is reached")]
    RateLimited(Option<Duration>),
    /// The call may have been executed: a timeout, a server error, or an invalid response.
    #[error("{0}")]
    Unknown(String),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Document {
    Label,
    Customs,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Service {
    pub code: String,
    pub name: String,
    pub needs_point: bool,
    /// Whether a label needs the recipient's phone number.
    pub needs_phone: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PointSearch {
    pub service: String,
    pub country: String,
    pub postal_code: String,
    pub city: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NearbyPoint {
    pub point: PickupPoint,
    pub distance_meters: Option<u32>,
    /// When it opens and closes on each day from Monday, as `HH:MM`.
    pub hours: Option<[Vec<(String, String)>; 7]>,
}

/// One parcel.
#[derive(Debug, Clone)]
pub struct Shipment {
    /// Unique across shops.
    pub reference: LabelId,
    pub order_number: u64,
    pub service: String,
    pub from: Party,
    pub to: Private<Party>,
    pub pickup_point: Option<Private<PickupPoint>>,
    pub weight_grams: u32,
    pub items: Vec<Item>,
    /// The value of all items.
    pub value: Money,
    /// This parcel's share of the shipping charge, without tax.
    pub freight: Money,
    pub is_for_business: bool,
    /// Whether the parcel crosses a customs border. Each item then has a tariff number and an origin.
    pub needs_customs: bool,
    /// The number of the order's latest invoice.
    pub invoice_number: Option<String>,
    /// The seller's number at the destination, if the buyer has paid its tax at the checkout. Without it, customs charge that again.
    pub tax_number: Option<TaxNumber>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TaxNumber {
    pub country: String,
    pub number: String,
}

#[derive(Debug, Clone)]
pub struct Party {
    /// With the phone number, if any is known.
    pub address: Address,
    /// `address.line1` in two parts. Without it, send that line as it is.
    pub street: Option<Street>,
    pub email: Option<String>,
}

#[derive(Debug, Clone)]
pub struct Item {
    pub sku: String,
    pub title: String,
    pub quantity: u32,
    /// At least 1.
    pub unit_weight_grams: u32,
    /// After discounts and price reductions, without tax.
    pub unit_value: Money,
    /// Only digits.
    pub hs_code: Option<String>,
    pub origin: Option<String>,
}
