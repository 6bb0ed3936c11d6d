//! Shipping labels in the HTTP API.

use serde::{Deserialize, Serialize};
use shop::catalog::Slug;
use shop::ids::{FulfilmentId, LabelId, OrderId};
use shop::label::{Label, ParcelStatus, RequestLabel, State, Street};
use shop::order::{Order, Tracking};
use shop::{Detail, Private, Rejection, Timestamp, detail};
use utoipa::{IntoParams, ToSchema};

use crate::order::fulfil::{check_lines, positions};
use crate::order::{FulfilmentLineInput, FulfilmentLineView, ShipmentError};
use crate::{Checks, Cursor, Limit, Reference};

/// The body of `POST /admin/v1/orders/{id}/labels`: one parcel.
#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct LabelInput {
    /// The name of the carrier's connection. Defaults to that of the order's shipping method, or to the only one.
    pub connection: Option<Slug>,
    /// The code of the carrier's service. Defaults to that of the order's shipping method.
    pub service: Option<String>,
    /// The units in the parcel. Defaults to all unshipped goods.
    pub lines: Option<Vec<FulfilmentLineInput>>,
    /// Defaults to the weight of the units in the catalog.
    #[schema(minimum = 10, maximum = 1000000)]
    pub weight_grams: Option<u32>,
    /// The street without the house number. It replaces the first line of the address, on this label only.
    pub street: Option<String>,
    /// Requires `street`. Omit it for a house without a number.
    pub house_number: Option<String>,
    /// Sends the parcel to the shipping address, although the buyer chose a pickup point.
    pub ignore_pickup_point: bool,
    /// Allows a carrier in test mode for an order that is not a test. The customer is told that it has shipped.
    pub allow_test_label: bool,
    /// Allows a live carrier, which bills the label, for an order that was paid with test money.
    pub allow_test_order: bool,
    /// Buys the label although an edit is unpaid, the order's authorization has ended, or a dispute is lost.
    pub allow_unpaid: bool,
}

impl LabelInput {
    pub fn command(self, order: OrderId) -> Result<RequestLabel, Rejection> {
        let [service, street, house_number] = [self.service, self.street, self.house_number]
            .map(|text| text.map(|text| text.trim().to_owned()).filter(|text| !text.is_empty()));
        let mut checks = Checks::new();
        checks.optional_line("/service", service.as_deref(), 1..=200);
        checks.optional_line("/street", street.as_deref(), 1..=200);
        checks.optional_line("/house_number", house_number.as_deref(), 1..=20);
        if street.is_none() && house_number.is_some() {
            checks.fail("/street", detail!("enter the street too, without the house number"));
        }
        if self.weight_grams.is_some_and(|grams| grams < 10) {
            checks.fail("/weight_grams", detail!("a parcel weighs at least 10 g: check the unit"));
        }
        if let Some(lines) = &self.lines {
            check_lines(&mut checks, lines);
        }
        checks.finish()?;
        Ok(RequestLabel {
            order,
            connection: self.connection,
            service,
            lines: positions(self.lines),
            weight_grams: self.weight_grams,
            street: street
                .map(|name| Private(Street { name, house_number: house_number.unwrap_or_default() })),
            ignore_pickup_point: self.ignore_pickup_point,
            allow_test_label: self.allow_test_label,
            batch: None,
            safeguards: Default::default(),
        })
    }
}

/// The body of `POST /admin/v1/labels`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LabelsInput {
    #[schema(min_items = 1, max_items = 250)]
    pub orders: Vec<OrderLabelInput>,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderLabelInput {
    /// The order's id or number.
    #[schema(value_type = String, example = "1001")]
    pub order: Reference<OrderId>,
    #[serde(default)]
    pub label: LabelInput,
    /// The order's `revision` as it was shown. If the order has changed since, it fails with `precondition_failed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub if_revision: Option<u64>,
}

/// What became of one order of a batch.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct LabelResult {
    /// The order as the request named it.
    pub order: String,
    /// The requested label. The carrier may still refuse it.
    pub label: Option<LabelView>,
    pub error: Option<ShipmentError>,
}

/// The body of `POST /admin/v1/labels/{id}/cancel`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct CancelLabelInput {
    /// Records the label as canceled without asking the carrier, which may still bill it.
    pub force: bool,
}

/// A shipping label. `street`, `house_number` and `reason` are null after an erasure, and in responses to write requests.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LabelView {
    /// Also the label's reference at the carrier.
    pub id: LabelId,
    pub order_id: OrderId,
    pub order_number: u64,
    pub state: State,
    pub connection: Slug,
    pub connection_title: String,
    pub service: String,
    /// Whether the carrier was in test mode, so that no parcel can be sent with it.
    pub is_test: bool,
    pub lines: Vec<FulfilmentLineView>,
    pub weight_grams: u32,
    pub to_pickup_point: bool,
    /// Whether the parcel crosses a customs border, so that it has a customs form.
    pub needs_customs: bool,
    #[schema(value_type = Option<String>)]
    pub street: Option<Private<String>>,
    #[schema(value_type = Option<String>)]
    pub house_number: Option<Private<String>>,
    /// The same for all labels of one bulk request.
    pub batch: Option<String>,
    /// The carrier's id of the label.
    pub carrier_id: Option<String>,
    pub tracking: Option<Tracking>,
    pub parcel_status: Option<ParcelStatus>,
    /// Null unless the units count as shipped.
    pub fulfilment_id: Option<FulfilmentId>,
    /// Whether the carrier has accepted the cancellation, and decides later.
    pub is_cancel_queued: bool,
    /// Why the label has failed or is not canceled, or what else to check.
    #[schema(value_type = Option<String>)]
    pub reason: Option<Private<Detail>>,
    /// What keeps the parcel from its recipient, according to the carrier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub problem: Option<Detail>,
    /// Whether staff have yet to deal with `problem`, `reason`, or the parcel's return.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_attention: bool,
    /// Why the last call to the carrier had no result. The shop tries again.
    pub last_error: Option<String>,
    pub created_at: Timestamp,
    /// When `state` last changed.
    pub changed_at: Timestamp,
}

impl LabelView {
    pub fn all(id: OrderId, order: &Order) -> Vec<Self> {
        order.labels_with_ids(id).map(|(id, label)| Self::of(id, label, order)).collect()
    }

    pub fn of(id: LabelId, label: &Label, order: &Order) -> Self {
        let label = label.clone();
        let (street, house_number) =
            label.street.map(|Private(it)| (Private(it.name), Private(it.house_number))).unzip();
        Self {
            id,
            order_id: id.order(),
            order_number: order.number,
            state: label.state,
            connection: label.connection,
            connection_title: label.connection_title,
            service: label.service,
            is_test: label.is_test,
            lines: FulfilmentLineView::all(&label.lines, order),
            weight_grams: label.weight_grams,
            to_pickup_point: label.to_pickup_point,
            needs_customs: label.needs_customs,
            street,
            house_number,
            batch: label.batch,
            carrier_id: label.carrier_id,
            tracking: label.tracking,
            parcel_status: label.parcel,
            fulfilment_id: label.fulfilment.map(|ordinal| FulfilmentId::of(id.order(), ordinal)),
            is_cancel_queued: label.is_cancel_queued,
            reason: label.reason.map(|Private(reason)| Private(reason.into())),
            problem: label.problem.map(|problem| problem.detail().into()),
            needs_attention: label.needs_attention,
            last_error: label.calls.error,
            created_at: label.created_at,
            changed_at: label.changed_at,
        }
    }
}

/// The query of `GET /admin/v1/labels`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct LabelsQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    #[serde(rename = "status", skip_serializing_if = "Option::is_none")]
    pub state: Option<State>,
    /// Returns only the labels that need attention, or only the others.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub needs_attention: Option<bool>,
    /// Returns only the labels of this bulk request, by order number and in one page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub batch: Option<String>,
    /// Returns only the labels of this order, oldest first and in one page. An id or a number.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(value_type = Option<String>)]
    #[schema(value_type = Option<String>)]
    pub order: Option<Reference<OrderId>>,
}

/// The query of `GET /admin/v1/label-file`. It has either `labels` or `orders`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct LabelFileQuery {
    /// Up to 250 label ids, separated by commas.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub labels: Option<String>,
    /// Order ids or numbers, separated by commas. Returns the labels of their parcels that the carrier does not have yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub orders: Option<String>,
    /// Returns the customs forms instead of the labels.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub customs: Option<bool>,
}

/// The query of `GET /admin/v1/carrier-services`.
#[derive(Debug, Clone, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct CarrierServicesQuery {
    /// The name of the carrier's connection.
    pub connection: String,
    /// Returns only the services to this country.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub country: Option<String>,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct CarrierServiceView {
    pub code: String,
    pub name: String,
    /// Whether it delivers to a pickup point.
    pub needs_point: bool,
    /// Whether a label needs the recipient's phone number.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_phone: bool,
}
