//! Labels and pickup points. The services are `home` and `point`, and a parcel weighs at most 30 kg.

use serde_json::json;
use shop::label::ParcelStatus;
use shop::order::Tracking;
use shopnode_contract::shipping::{
    BuyLabel, CancellationStatus, Document, DocumentKind, GetDocument, Label, Point,
};
use shopnode_contract::{Callback, Request};

use super::{Answer, Fake, MISSING, done, now};
use crate::label_pdf::label_pdf;

const MAX_GRAMS: u32 = 30_000;

pub(super) struct Record {
    pub label: Label,
    pub request: BuyLabel,
}

impl Fake {
    /// Moves a parcel as the carrier would. Returns false if its label is unknown or canceled.
    pub fn track(&mut self, id: &str, status: ParcelStatus) -> bool {
        let Some(Record { label, request }) =
            self.label(id).filter(|record| record.label.cancellation.is_none())
        else {
            return false;
        };
        label.status = status;
        label.status_at = Some(now());
        let url = request.callback_url.clone();
        let key = label.key.clone();
        self.call_back(url.as_deref(), &Callback::Label { key });
        true
    }

    pub(super) fn shipping_call(&mut self, request: &Request) -> Option<Answer> {
        let has_points = self.manifest.shipping.as_ref()?.has_pickup_points;
        Some(match request {
            Request::ListServices(_) => {
                let mut services = vec![json!({"code": "home", "name": "Acme home delivery"})];
                services.extend(
                    has_points
                        .then(|| json!({"code": "point", "name": "Acme pickup point", "needs_point": true})),
                );
                Ok(json!({"services": services}))
            }
            Request::ListPoints(call) if has_points => {
                let ids = (1..=3).map(|number| {
                    format!("{number}:{}:{}", call.country, call.postal_code.replace(' ', "_"))
                });
                Ok(json!({"points": Vec::from_iter(ids.filter_map(|id| point(&call.service, &id)))}))
            }
            Request::GetPoint(call) if has_points => {
                point(&call.service, &call.id).ok_or(MISSING).and_then(done)
            }
            Request::BuyLabel(call) => self.buy(call),
            Request::FindLabel(call) => {
                let found = self.labels.iter().find(|record| record.label.key == call.key);
                found.ok_or(MISSING).and_then(|record| done(&record.label))
            }
            Request::GetLabel(call) => {
                self.label(&call.id).ok_or(MISSING).and_then(|record| done(&record.label))
            }
            Request::CancelLabel(call) => self.cancel(&call.id),
            Request::GetDocument(call) => self.document(call),
            _ => return None,
        })
    }

    fn buy(&mut self, call: &BuyLabel) -> Answer {
        if let Some(first) = self.keys.get(&call.key).and_then(|at| self.labels.get(*at)) {
            return done(&first.label);
        }
        match (call.service.as_str(), &call.pickup_point) {
            ("home", None) => {}
            (service, Some(chosen)) if point(service, &chosen.id).is_some() => {}
            _ => {
                return Err((
                    "invalid_service",
                    "The service does not deliver to this address or pickup point.",
                ));
            }
        }
        if !(1..=MAX_GRAMS).contains(&call.weight_grams) {
            return Err(("invalid_weight", "A parcel must weigh between 1 g and 30 kg."));
        }
        let id = self.new_id("AC");
        let tracking = Some(Tracking { carrier: "Acme".to_owned(), number: id.clone(), url: None });
        let label = Label {
            id,
            key: call.key.clone(),
            status: ParcelStatus::Announced,
            status_at: None,
            tracking,
            cancellation: None,
        };
        self.keys.insert(&call.key, self.labels.len());
        self.labels.push(Record { label: label.clone(), request: call.clone() });
        done(&label)
    }

    fn cancel(&mut self, id: &str) -> Answer {
        let label = &mut self.label(id).ok_or(MISSING)?.label;
        if label.status != ParcelStatus::Announced {
            return Err(("already_shipped", "The carrier already has the parcel."));
        }
        label.cancellation = Some(CancellationStatus::Succeeded);
        done(&*label)
    }

    fn document(&mut self, call: &GetDocument) -> Answer {
        let request = &self.label(&call.id).ok_or(MISSING)?.request;
        let title = match call.kind {
            DocumentKind::Label => "Acme test label",
            DocumentKind::Customs if request.needs_customs => "Customs declaration",
            DocumentKind::Customs => return Err(MISSING),
        };
        done(Document::new(&label_pdf(&[
            title.to_owned(),
            format!("Order {}", request.order_number),
            call.id.clone(),
        ])))
    }

    fn label(&mut self, id: &str) -> Option<&mut Record> {
        self.labels.iter_mut().rfind(|record| record.label.id == id)
    }
}

/// Every postal code has three points, with ids such as `1:DE:10115`.
fn point(service: &str, id: &str) -> Option<Point> {
    let [number, country, postal_code] = Vec::from_iter(id.split(':'))[..] else { return None };
    let number: u32 = number.parse().ok().filter(|number| service == "point" && (1..=3).contains(number))?;
    let hours = |day| Vec::from_iter((day < 6).then(|| ("09:00".to_owned(), "18:00".to_owned())));
    Some(Point {
        id: id.to_owned(),
        name: format!("Acme Kiosk {number}"),
        line1: format!("Market Street {number}"),
        postal_code: Some(postal_code.replace('_', " ")).filter(|code| !code.is_empty()),
        city: "Springfield".to_owned(),
        country: country.to_owned(),
        distance_meters: Some(number * 250),
        hours: Some(std::array::from_fn(hours)),
        ..Point::default()
    })
}
