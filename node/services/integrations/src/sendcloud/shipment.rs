//! A shipment as Sendcloud takes it, and as it reports it.

use serde_json::{Value, json};
use shop::order::Tracking;
use shop::pricing::Area;
use shop::{Money, Private};

use super::client::reasons;
use super::text;
use crate::carrier::{
    Bought, Item, ParcelProblem, ParcelStatus, Party, Progress, Purchase, Shipment, TaxNumber,
};

pub(super) fn request(shipment: &Shipment) -> Value {
    let number = shipment.order_number.to_string();
    let point = shipment.pickup_point.as_ref().map(Private::reveal);
    let mut to = address(shipment.to.reveal());
    to["po_box"] = json!(point.and_then(|point| point.post_number.as_ref()));
    let mut customs = json!({
        "invoice_number": shipment.invoice_number.as_ref().unwrap_or(&number), "export_reason": "commercial_goods",
        "export_type": if shipment.is_for_business { "commercial_b2b" } else { "commercial_b2c" },
        "freight_costs": price(shipment.freight),
    });
    if let Some(own) = &shipment.tax_number {
        customs["tax_numbers"] =
            json!({"sender": [tax_number(own)], "receiver": [], "importer_of_record": []});
    }
    json!({
        "external_reference_id": shipment.reference.to_string(),
        "order_number": number,
        "ship_with": {"type": "shipping_option_code", "properties": {"shipping_option_code": shipment.service}},
        "from_address": address(&shipment.from),
        "to_address": to,
        "to_service_point": point.map(|point| json!({"id": point.id})),
        "total_order_price": price(shipment.value),
        "customs_information": shipment.needs_customs.then_some(customs),
        "parcels": [{
            "weight": {"value": shipment.weight_grams.to_string(), "unit": "g"},
            // Only customs need to know what the parcel contains.
            "parcel_items": shipment.needs_customs.then(|| Value::from_iter(shipment.items.iter().map(item))),
        }],
    })
}

fn address(Party { address, street, email }: &Party) -> Value {
    let area = Area::of(address);
    // ISO 3166-2 has codes of up to three characters. A longer text is a name.
    let region = Some(area.region()).filter(|region| (1..=3).contains(&region.len()));
    let second = Vec::from_iter(address.line2.iter().chain(&address.district).map(String::as_str));
    json!({
        "name": address.name,
        "company_name": address.company,
        "address_line_1": street.as_ref().map_or(&address.line1, |street| &street.name),
        "house_number": street.as_ref().map(|street| &street.house_number),
        "address_line_2": second.join(", "),
        "postal_code": address.postal_code,
        "city": address.city,
        "state_province_code": region.map(|region| format!("{}-{region}", address.country)),
        "country_code": address.country,
        "email": email,
        "phone_number": address.phone,
    })
}

/// The names are those of `customs_information.tax_numbers` in Sendcloud's Shipments API v3. Norway's VOEC number counts as `VAT`.
fn tax_number(TaxNumber { country, number }: &TaxNumber) -> Value {
    let name = match country.as_str() {
        _ if number.starts_with("IM") => "IOSS",
        "AU" | "CA" | "IN" | "NZ" | "SG" => "GST",
        _ => "VAT",
    };
    json!({"name": name, "country_code": country, "value": number})
}

fn item(item: &Item) -> Value {
    json!({
        "sku": item.sku,
        "description": String::from_iter(item.title.chars().take(255)),
        "quantity": item.quantity,
        "weight": {"value": item.unit_weight_grams, "unit": "g"},
        "price": price(item.unit_value),
        "hs_code": item.hs_code,
        "origin_country": item.origin,
    })
}

fn price(money: Money) -> Value {
    json!({"value": money.to_string().split(' ').next(), "currency": money.currency})
}

/// Returns `None` for a shipment that lacks what the documents promise.
pub(super) fn purchase(shipment: &Value) -> Option<Purchase> {
    let parcel = &shipment["parcels"][0];
    Some(match parcel["status"]["code"].as_str()? {
        "ANNOUNCING" | "NO_LABEL" => Purchase::Pending,
        "ANNOUNCEMENT_FAILED" => Purchase::Refused(Private(
            reasons(&shipment["errors"])
                .unwrap_or_else(|| "The announcement to the carrier failed.".to_owned()),
        )),
        _ => Purchase::Bought(Bought {
            id: format!("{}/{}", text(&shipment["id"])?, parcel["id"].as_u64()?),
            tracking: text(&parcel["tracking_number"]).map(|number| Tracking {
                carrier: text(&shipment["carrier"]["name"]).unwrap_or_else(|| "Sendcloud".to_owned()),
                number,
                url: text(&parcel["tracking_url"]),
            }),
        }),
    })
}

/// Splits a label's id into that of the shipment and that of its parcel, to which the files belong.
pub(super) fn ids(id: &str) -> (&str, &str) {
    id.rsplit_once('/').unwrap_or((id, id))
}

/// The documents do not list the codes of `GET /parcels/statuses`. These are the ones that other clients of it use.
pub(super) fn progress(code: &str) -> Progress {
    let status = match code {
        "CANCELLED" | "CANCELLED_UPSTREAM" => return Progress::Canceled,
        "CANCELLING" | "CANCELLING_UPSTREAM" => return Progress::Canceling,
        "CANCELLATION_FAILED" => return Progress::CancellationFailed,
        "DELIVERED" | "COLLECTED_BY_CUSTOMER" => ParcelStatus::Delivered,
        "AWAITING_CUSTOMER_PICKUP" => ParcelStatus::ReadyForPickup,
        "RETURNED_TO_SENDER" | "REFUSED_BY_RECIPIENT" => ParcelStatus::Returned,
        "PICKED_UP_BY_DRIVER"
        | "TO_SORTING"
        | "AT_SORTING_CENTRE"
        | "SORTING"
        | "SORTED"
        | "UNSORTED"
        | "AT_CUSTOMS"
        | "SHIPMENT_ON_ROUTE"
        | "DRIVER_ON_ROUTE"
        | "DELAYED"
        | "DELIVERY_FAILED"
        | "UNDELIVERABLE" => ParcelStatus::InTransit,
        _ => ParcelStatus::Announced,
    };
    let problem = match code {
        "ANNOUNCEMENT_FAILED" => Some(ParcelProblem::NotAnnounced),
        "ANNOUNCED_UNCOLLECTED" | "COLLECT_ERROR" => Some(ParcelProblem::NotCollected),
        "ADDRESS_INVALID" => Some(ParcelProblem::AddressInvalid),
        "DELIVERY_FAILED" => Some(ParcelProblem::DeliveryFailed),
        "UNDELIVERABLE" => Some(ParcelProblem::Undeliverable),
        "REFUSED_BY_RECIPIENT" => Some(ParcelProblem::Refused),
        "EXCEPTION" => Some(ParcelProblem::Other),
        _ => None,
    };
    Progress::Parcel { status, at: None, problem }
}
