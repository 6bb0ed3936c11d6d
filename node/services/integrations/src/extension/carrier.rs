//! An extension as a carrier.

use shop::Private;
use shop::ids::LabelId;
use shop::order::PickupPoint;
use shopnode_contract::shipping::{self as wire, CancellationStatus, DocumentKind};
use shopnode_contract::{NOT_FOUND, Response};

use super::{Extension, ExtensionError};
use crate::carrier::{
    Bought, Call, Cancellation, Carrier, CarrierError, Document, Item, NearbyPoint, ParcelStatus, Party,
    PointSearch, Progress, Purchase, Service, Shipment,
};

impl Carrier for Extension {
    fn services<'a>(&'a self, from: &'a str, to: Option<&'a str>) -> Call<'a, Vec<Service>> {
        let call = wire::ListServices { from_country: from.to_owned(), to_country: to.map(str::to_owned) };
        Box::pin(async move {
            let all = found(self.call(&call, None).await?).into_iter().flat_map(|list| list.services);
            Ok(all
                .map(|wire::Service { code, name, needs_point }| Service {
                    code,
                    name,
                    needs_point,
                    needs_phone: false,
                })
                .collect())
        })
    }

    fn points<'a>(&'a self, search: &'a PointSearch) -> Call<'a, Vec<NearbyPoint>> {
        let PointSearch { service, country, postal_code, city } = search.clone();
        let call = wire::ListPoints { service, country, postal_code, city };
        Box::pin(async move {
            let all = found(self.call(&call, None).await?).into_iter().flat_map(|list| list.points);
            Ok(all
                .map(|mut point| NearbyPoint {
                    distance_meters: point.distance_meters,
                    hours: point.hours.take(),
                    point: point.into(),
                })
                .collect())
        })
    }

    fn point<'a>(&'a self, service: &'a str, id: &'a str) -> Call<'a, Option<PickupPoint>> {
        let call = wire::GetPoint { service: service.to_owned(), id: id.to_owned() };
        Box::pin(async move { Ok(found(self.call(&call, None).await?).map(Into::into)) })
    }

    fn buy<'a>(&'a self, shipment: &'a Shipment) -> Call<'a, Purchase> {
        let shipment = shipment.clone();
        let call = wire::BuyLabel {
            key: shipment.reference.to_string(),
            order_number: shipment.order_number,
            service: shipment.service,
            sender: party(shipment.from),
            recipient: party(shipment.to.0),
            pickup_point: shipment.pickup_point.map(|Private(point)| point),
            weight_grams: shipment.weight_grams,
            items: shipment.items.into_iter().map(item).collect(),
            value: shipment.value,
            needs_customs: shipment.needs_customs,
            invoice_number: shipment.invoice_number,
            tax_number: shipment.tax_number.map(|own| own.number),
            callback_url: Some(self.callback_url.clone()),
        };
        Box::pin(async move { Ok(purchase(self.call(&call, None).await?)) })
    }

    fn find(&self, reference: LabelId) -> Call<'_, Option<Purchase>> {
        Box::pin(async move {
            Ok(match self.call(&wire::FindLabel { key: reference.to_string() }, None).await? {
                Response::Refused { code, .. } if code == NOT_FOUND => None,
                response => Some(purchase(response)),
            })
        })
    }

    fn cancel<'a>(&'a self, id: &'a str) -> Call<'a, Cancellation> {
        Box::pin(async move {
            let status = match self.call(&wire::CancelLabel { id: id.to_owned() }, None).await? {
                Response::Refused { message, .. } => return Ok(Cancellation::Refused(Private(message))),
                response => found(response).and_then(|label| label.cancellation),
            };
            Ok(match status {
                Some(CancellationStatus::Succeeded) => Cancellation::Done,
                Some(CancellationStatus::Failed) => {
                    Cancellation::Refused(Private("The carrier gave no reason.".to_owned()))
                }
                Some(CancellationStatus::Processing) | None => Cancellation::Queued,
            })
        })
    }

    fn track<'a>(&'a self, id: &'a str) -> Call<'a, Progress> {
        Box::pin(async move {
            let label = found(self.call(&wire::GetLabel { id: id.to_owned() }, None).await?);
            let label = label.ok_or_else(|| {
                CarrierError::Unknown("the extension does not know a label that it has sold".to_owned())
            })?;
            Ok(match (label.cancellation, label.status) {
                (Some(CancellationStatus::Succeeded), _) => Progress::Canceled,
                // A label keeps its failed cancellation, which must not hide the parcel's later progress.
                (Some(CancellationStatus::Failed), ParcelStatus::Announced) => Progress::CancellationFailed,
                (Some(CancellationStatus::Processing), ParcelStatus::Announced) => Progress::Canceling,
                (_, status) => Progress::Parcel { status, at: label.status_at, problem: None },
            })
        })
    }

    fn file<'a>(&'a self, id: &'a str, document: Document) -> Call<'a, Option<Vec<u8>>> {
        let kind = match document {
            Document::Label => DocumentKind::Label,
            Document::Customs => DocumentKind::Customs,
        };
        let call = wire::GetDocument { id: id.to_owned(), kind };
        Box::pin(async move { Ok(found(self.call(&call, None).await?).map(|document| document.bytes())) })
    }
}

/// For calls whose only other valid response is `not_found`.
fn found<T>(response: Response<T>) -> Option<T> {
    if let Response::Done { data } = response { Some(data) } else { None }
}

fn purchase(response: Response<wire::Label>) -> Purchase {
    match response {
        Response::Done { data } => Purchase::Bought(Bought { id: data.id, tracking: data.tracking }),
        Response::Refused { message, .. } => Purchase::Refused(Private(message)),
        Response::Pending => Purchase::Pending,
    }
}

fn party(Party { address, street, email }: Party) -> wire::Party {
    let (street, house_number) = street.map(|street| (street.name, street.house_number)).unzip();
    wire::Party { address, street, house_number, email }
}

fn item(Item { sku, title, quantity, unit_weight_grams, unit_value, hs_code, origin }: Item) -> wire::Item {
    wire::Item { sku, title, quantity, unit_weight_grams, unit_value, hs_code, origin }
}

impl From<ExtensionError> for CarrierError {
    fn from(error: ExtensionError) -> Self {
        match error {
            ExtensionError::NotSent(cause) => Self::NotDone(cause),
            ExtensionError::Busy => Self::RateLimited(None),
            ExtensionError::Unknown(cause) => Self::Unknown(cause),
        }
    }
}
