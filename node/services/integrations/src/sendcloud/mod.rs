//! Sendcloud's API, version 3.
//!
//! Sources: its OpenAPI documents "Shipments", "Shipping options", "Service points", "Parcel documents" and "Webhooks".

mod client;
mod points;
mod shipment;

use serde_json::{Value, json};
use shop::Private;
use shop::ids::LabelId;
use shop::label::Rules;
use shop::order::PickupPoint;

pub use self::client::{Keys, Sendcloud};
use crate::carrier::{
    Call, Cancellation, Carrier, CarrierError, Document, NearbyPoint, PointSearch, Progress, Purchase,
    Service, Shipment,
};

/// The name of the adapter, and of its connection.
pub const NAME: &str = "sendcloud";

/// A reference stays unique in the account for ever.
pub const RULES: Rules = Rules {
    key_lifetime_seconds: u32::MAX,
    calls_per_minute: 100,
    needs_house_number: true,
    has_pickup_points: true,
};

impl Carrier for Sendcloud {
    fn services<'a>(&'a self, from: &'a str, to: Option<&'a str>) -> Call<'a, Vec<Service>> {
        Box::pin(async move {
            let filter = json!({"from_country_code": from, "to_country_code": to});
            let options = self.post(&["shipping-options"], Some(filter)).await?.data()?;
            let is_outbound_label = |option: &&Value| {
                ["returns", "labelless"].iter().all(|name| option["functionalities"][name] != true)
            };
            let mut services =
                Vec::from_iter(items(&options).iter().filter(is_outbound_label).filter_map(|option| {
                    Some(Service {
                        code: text(&option["code"])?,
                        name: text(&option["name"]).or_else(|| text(&option["code"]))?,
                        needs_point: option["requirements"]["is_service_point_required"] == true,
                        needs_phone: items(&option["requirements"]["fields"])
                            .iter()
                            .any(|field| field == "to_telephone"),
                    })
                }));
            // An option is listed once for each contract, and Sendcloud may use the one that needs most.
            services.sort_by(|a, b| a.code.cmp(&b.code).then(b.needs_phone.cmp(&a.needs_phone)));
            services.dedup_by(|a, b| a.code == b.code);
            Ok(services)
        })
    }

    fn lists_requirements(&self) -> bool {
        true
    }

    fn points<'a>(&'a self, search: &'a PointSearch) -> Call<'a, Vec<NearbyPoint>> {
        Box::pin(points::search(self, search))
    }

    fn point<'a>(&'a self, service: &'a str, id: &'a str) -> Call<'a, Option<PickupPoint>> {
        Box::pin(points::available(self, service, id))
    }

    fn buy<'a>(&'a self, wanted: &'a Shipment) -> Call<'a, Purchase> {
        Box::pin(async move {
            let response = self.post(&["shipments", "announce"], Some(shipment::request(wanted))).await?;
            match (response.status, response.reasons()) {
                // The documents do not describe this body, so the first shipment is read where they do.
                (409, _) => self.find(wanted.reference).await?.ok_or_else(|| response.unexpected()),
                (400 | 402 | 404 | 412 | 422, Some(reasons)) => Ok(Purchase::Refused(Private(reasons))),
                _ => shipment::purchase(&response.data()?).ok_or_else(|| response.unexpected()),
            }
        })
    }

    fn find(&self, reference: LabelId) -> Call<'_, Option<Purchase>> {
        Box::pin(async move {
            let reference = reference.to_string();
            let response = self.get(&["shipments"], &[("external_reference_id", &reference)]).await?;
            match response.shipments()?.as_slice() {
                [] => Ok(None),
                [found] if found["external_reference_id"] == reference => {
                    shipment::purchase(found).map(Some).ok_or_else(|| response.unexpected())
                }
                _ => Err(response.unexpected()),
            }
        })
    }

    fn cancel<'a>(&'a self, id: &'a str) -> Call<'a, Cancellation> {
        Box::pin(async move {
            let response = self.post(&["shipments", shipment::ids(id).0, "cancel"], None).await?;
            match (response.status, response.reasons()) {
                (200, _) => response.data().map(|_| Cancellation::Done),
                (202, _) => Ok(Cancellation::Queued),
                // A repetition gets the same status as a refusal.
                (409, Some(reasons)) => Ok(match self.track(id).await? {
                    Progress::Canceling => Cancellation::Queued,
                    Progress::Canceled => Cancellation::Done,
                    _ => Cancellation::Refused(Private(reasons)),
                }),
                (400 | 404, Some(reasons)) => Ok(Cancellation::Refused(Private(reasons))),
                _ => Err(response.unexpected()),
            }
        })
    }

    fn track<'a>(&'a self, id: &'a str) -> Call<'a, Progress> {
        Box::pin(async move { Ok(shipment::progress(&self.status(id).await?)) })
    }

    fn file<'a>(&'a self, id: &'a str, document: Document) -> Call<'a, Option<Vec<u8>>> {
        Box::pin(async move {
            let kind = match document {
                Document::Label => "label",
                Document::Customs => "customs-declaration",
            };
            let response = self.get_pdf(&["parcels", shipment::ids(id).1, "documents", kind]).await?;
            match response.status {
                200 if response.body.starts_with(b"%PDF-") => Ok(Some(response.body)),
                404 => Ok(None),
                _ => Err(response.unexpected()),
            }
        })
    }
}

impl Sendcloud {
    async fn status(&self, id: &str) -> Result<String, CarrierError> {
        let response = self.get(&["shipments", shipment::ids(id).0], &[]).await?;
        text(&response.data()?["parcels"][0]["status"]["code"]).ok_or_else(|| response.unexpected())
    }
}

/// Returns the order number in a webhook about a parcel. The webhook does not have the shipment's reference.
pub fn changed_order(body: &[u8]) -> Option<u64> {
    let event: Value = serde_json::from_slice(body).ok()?;
    event["parcel"]["order_number"]
        .as_str()?
        .parse()
        .ok()
        .filter(|_| event["action"] == "parcel_status_changed")
}

fn text(value: &Value) -> Option<String> {
    value.as_str().map(str::trim).filter(|text| !text.is_empty()).map(str::to_owned)
}

fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
