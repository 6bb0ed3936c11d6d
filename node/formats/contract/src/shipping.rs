//! Shipping services, pickup points and labels.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use shop::label::ParcelStatus;
use shop::order::{PickupPoint, Tracking};
use shop::user::Address;
use shop::{Money, Timestamp};
use utoipa::ToSchema;

use crate::response::{require_id, require_list, require_url};
use crate::{Call, NOT_FOUND, Violation, require, require_text};

/// The code with which `label.find` says that a purchase has failed permanently.
pub const PURCHASE_FAILED: &str = "purchase_failed";
const MAX_PDF_BYTES: usize = 2 << 20;

/// Returns the services for which staff can buy labels.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct ListServices {
    pub from_country: String,
    /// Null for any.
    pub to_country: Option<String>,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Services {
    #[schema(max_items = 500)]
    pub services: Vec<Service>,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Service {
    #[schema(pattern = "^[!-~]{1,100}$")]
    pub code: String,
    #[schema(min_length = 1, max_length = 200)]
    pub name: String,
    /// Whether it delivers to a pickup point.
    #[serde(default)]
    pub needs_point: bool,
}

/// Returns the pickup points of a service in this country, nearest first.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct ListPoints {
    pub service: String,
    pub country: String,
    pub postal_code: String,
    pub city: Option<String>,
}

/// Returns a pickup point. One that is closed, or takes no parcels of this service, is `not_found`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct GetPoint {
    pub service: String,
    pub id: String,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Points {
    #[schema(max_items = 50)]
    pub points: Vec<Point>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
pub struct Point {
    #[schema(pattern = "^[!-~]{1,64}$")]
    pub id: String,
    pub name: String,
    pub line1: String,
    pub postal_code: Option<String>,
    pub city: String,
    pub region: Option<String>,
    #[schema(pattern = "^[A-Z]{2}$")]
    pub country: String,
    /// Whether the recipient needs a customer number of the carrier.
    #[serde(default)]
    pub needs_post_number: bool,
    pub distance_meters: Option<u32>,
    /// Seven days from Monday, each with up to four periods such as `["09:00", "18:00"]`.
    #[schema(value_type = Option<Vec<Vec<Vec<String>>>>)]
    pub hours: Option<[Vec<(String, String)>; 7]>,
}

/// Buys the label of one parcel. A repeated key returns the same label.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct BuyLabel {
    pub key: String,
    pub order_number: u64,
    /// The code of a service.
    pub service: String,
    pub sender: Party,
    pub recipient: Party,
    pub pickup_point: Option<PickupPoint>,
    pub weight_grams: u32,
    pub items: Vec<Item>,
    /// What the buyer pays for the items.
    pub value: Money,
    /// Whether the parcel crosses a customs border. Each item then has `hs_code` and `origin`.
    pub needs_customs: bool,
    pub invoice_number: Option<String>,
    /// The seller's tax number in the recipient's country, such as a VAT or IOSS number, if the buyer has paid that
    /// country's tax. Declare it to customs, or they charge the tax again.
    pub tax_number: Option<String>,
    pub callback_url: Option<String>,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Party {
    pub address: Address,
    /// With `house_number`, the two parts of `address.line1`. If it is null, use that line.
    pub street: Option<String>,
    pub house_number: Option<String>,
    pub email: Option<String>,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Item {
    pub sku: String,
    pub title: String,
    pub quantity: u32,
    pub unit_weight_grams: u32,
    pub unit_value: Money,
    pub hs_code: Option<String>,
    /// The country in which it was made.
    pub origin: Option<String>,
}

/// Returns the label that was bought with a key, however long ago, and even if it is canceled. After `not_found`, the
/// shop buys it again. `purchase_failed` ends a purchase that was `pending`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct FindLabel {
    pub key: String,
}

/// Returns a label, and how far its parcel has come.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct GetLabel {
    pub id: String,
}

/// Cancels a label, and returns it with its `cancellation`. It can be repeated.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct CancelLabel {
    pub id: String,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Label {
    /// The service's ID, or your own.
    #[schema(pattern = "^[!-~]{1,200}$")]
    pub id: String,
    /// The key with which it was bought.
    pub key: String,
    pub status: ParcelStatus,
    /// When the parcel reached that status.
    pub status_at: Option<Timestamp>,
    pub tracking: Option<Tracking>,
    pub cancellation: Option<CancellationStatus>,
}

/// While a cancellation is `processing`, the shop polls `label.get` for the carrier's decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CancellationStatus {
    Processing,
    Succeeded,
    Failed,
}

/// Returns a document of the label with this ID, each time that staff print it. One that it does not have is `not_found`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct GetDocument {
    pub id: String,
    pub kind: DocumentKind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum DocumentKind {
    Label,
    Customs,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Document {
    /// A PDF file of at most 2 MiB, in Base64.
    pub pdf: String,
}

impl Call for ListServices {
    const TYPE: &'static str = "service.list";
    const DEADLINE: Duration = Duration::from_secs(5);
    type Output = Services;

    fn check(&self, output: &Services) -> Result<(), Violation> {
        require_list(&output.services, "services", 500, |service| &service.code, &|service| {
            require_id(&service.code, "code", 100)?;
            require_text(&service.name, "name", 200)
        })
    }
}

impl Call for ListPoints {
    const TYPE: &'static str = "point.list";
    const DEADLINE: Duration = Duration::from_secs(3);
    type Output = Points;

    fn check(&self, output: &Points) -> Result<(), Violation> {
        require_list(&output.points, "points", 50, |point| &point.id, &|point| {
            require(point.country == self.country, "country", "the country of the request")?;
            point.check()
        })
    }
}

impl Call for GetPoint {
    const TYPE: &'static str = "point.get";
    const DEADLINE: Duration = ListPoints::DEADLINE;
    const REFUSALS: Option<&'static [&'static str]> = Some(&[NOT_FOUND]);
    type Output = Point;

    fn check(&self, point: &Point) -> Result<(), Violation> {
        require(point.id == self.id, "id", "the ID of the request")?;
        point.check()
    }
}

impl Call for BuyLabel {
    const TYPE: &'static str = "label.buy";
    const DEADLINE: Duration = Duration::from_secs(30);
    const REFUSALS: Option<&'static [&'static str]> = None;
    const MAY_BE_PENDING: bool = true;
    type Output = Label;

    fn check(&self, label: &Label) -> Result<(), Violation> {
        label.check(&label.id, &self.key)
    }
}

impl Call for FindLabel {
    const TYPE: &'static str = "label.find";
    const REFUSALS: Option<&'static [&'static str]> = Some(&[NOT_FOUND, PURCHASE_FAILED]);
    const MAY_BE_PENDING: bool = true;
    type Output = Label;

    fn check(&self, label: &Label) -> Result<(), Violation> {
        label.check(&label.id, &self.key)
    }
}

impl Call for GetLabel {
    const TYPE: &'static str = "label.get";
    const REFUSALS: Option<&'static [&'static str]> = Some(&[NOT_FOUND]);
    type Output = Label;

    fn check(&self, label: &Label) -> Result<(), Violation> {
        label.check(&self.id, &label.key)
    }
}

impl Call for CancelLabel {
    const TYPE: &'static str = "label.cancel";
    const REFUSALS: Option<&'static [&'static str]> = None;
    type Output = Label;

    fn check(&self, label: &Label) -> Result<(), Violation> {
        require(label.cancellation.is_some(), "cancellation", "processing, succeeded or failed")?;
        label.check(&self.id, &label.key)
    }
}

impl Call for GetDocument {
    const TYPE: &'static str = "label.document";
    const MAX_RESPONSE_BYTES: usize = 3 << 20;
    const REFUSALS: Option<&'static [&'static str]> = Some(&[NOT_FOUND]);
    type Output = Document;

    fn check(&self, document: &Document) -> Result<(), Violation> {
        let bytes = document.bytes();
        require(
            bytes.starts_with(b"%PDF-") && bytes.len() <= MAX_PDF_BYTES,
            "pdf",
            "a PDF file of at most 2 MiB, in Base64",
        )
    }
}

impl Document {
    pub fn new(pdf: &[u8]) -> Self {
        Self { pdf: STANDARD.encode(pdf) }
    }

    /// Returns the file of a valid response.
    pub fn bytes(&self) -> Vec<u8> {
        STANDARD.decode(&self.pdf).unwrap_or_default()
    }
}

impl Label {
    fn check(&self, id: &str, key: &str) -> Result<(), Violation> {
        require_id(&self.id, "id", 200)?;
        require(self.id == id, "id", "the ID of the request")?;
        require(self.key == key, "key", "the key of the request")?;
        let Some(tracking) = &self.tracking else { return Ok(()) };
        require_text(&tracking.carrier, "tracking.carrier", 64)?;
        require_text(&tracking.number, "tracking.number", 128)?;
        tracking.url.iter().try_for_each(|url| require_url(url, "tracking.url", 512))
    }
}

impl Point {
    fn check(&self) -> Result<(), Violation> {
        require_id(&self.id, "id", 64)?;
        require_text(&self.name, "name", 200)?;
        require_text(&self.line1, "line1", 200)?;
        require_text(&self.city, "city", 200)?;
        self.postal_code.iter().try_for_each(|code| require_text(code, "postal_code", 32))?;
        self.region.iter().try_for_each(|region| require_text(region, "region", 200))?;
        require(
            shop::input::country(&self.country) == Some(self.country.as_str()),
            "country",
            "a code such as DE",
        )?;
        let is_time = |time: &str| {
            matches!(time.as_bytes(), [b'0'..=b'2', b'0'..=b'9', b':', b'0'..=b'5', b'0'..=b'9'])
                && time <= "24:00"
        };
        let mut days = self.hours.iter().flatten();
        let holds =
            days.all(|day| day.len() <= 4 && day.iter().all(|(from, to)| is_time(from) && is_time(to)));
        require(holds, "hours", "up to four periods a day, with times such as 09:00")
    }
}

impl From<Point> for PickupPoint {
    fn from(point: Point) -> Self {
        let Point { id, name, line1, postal_code, city, region, country, needs_post_number, .. } = point;
        let postal_code = postal_code.unwrap_or_default();
        Self { id, name, line1, postal_code, city, region, country, needs_post_number, post_number: None }
    }
}
