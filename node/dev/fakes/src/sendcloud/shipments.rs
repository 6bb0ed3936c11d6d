//! Shipping options, shipments and their documents.

use std::time::Duration;

use axum::Json;
use axum::extract::{Path, State};
use axum::response::{IntoResponse, Response};
use http::{StatusCode, Uri, header};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::{
    ABROAD, Account, EXPRESS, HOME, Parcel, QUEUED, Refusal, Shared, TO_POINT, data, parameter, points,
};
use crate::harness::lock;

const LETTER: &str = "sendcloud:letter";
/// The code, the carrier's name, and the name.
const OPTIONS: [(&str, &str, &str); 6] = [
    (HOME, "DHL", "DHL Paket"),
    (TO_POINT, "DHL", "DHL Paket to a service point"),
    (QUEUED, "DPD", "DPD Home"),
    (EXPRESS, "DHL Express", "DHL Express"),
    (ABROAD, "DHL", "DHL Weltpaket"),
    (LETTER, "Sendcloud", "Unstamped letter"),
];
const CUSTOMS_UNION: &str =
    "AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MC MT NL PL PT RO SE SI SK";
const CANCELABLE: Duration = Duration::from_secs(42 * 24 * 60 * 60);
const SERVICE: &str = "/ship_with/properties/shipping_option_code";

pub(super) async fn options(Json(filter): Json<Value>) -> Response {
    if filter["to_country_code"].is_null() {
        return data(StatusCode::OK, Value::Null);
    }
    let is_abroad = filter["to_country_code"] != filter["from_country_code"];
    let options =
        OPTIONS.into_iter().filter(|(code, ..)| *code != ABROAD || is_abroad).map(|(code, _, name)| {
            let fields = Vec::from_iter((code == EXPRESS).then_some("to_telephone"));
            json!({
                "code": code, "name": name, "carrier": carrier(code),
                "requirements": {"fields": fields, "is_service_point_required": code == TO_POINT},
            })
        });
    data(StatusCode::OK, options.collect())
}

pub(super) async fn announce(
    State(account): State<Shared>,
    Json(request): Json<Value>,
) -> Result<Response, Refusal> {
    let mut account = lock(&account);
    let reference = text(&request, "/external_reference_id").to_owned();
    if let Some(first) =
        account.parcels.iter().find(|parcel| !reference.is_empty() && parcel.reference == reference)
    {
        return Ok(data(StatusCode::CONFLICT, first.shipment()));
    }
    check(&request)?;
    let status = if text(&request, "/to_address/house_number") == "999" {
        "ANNOUNCEMENT_FAILED"
    } else {
        "READY_TO_SEND"
    };
    // A restarted fake must not issue an id again that the shop has stored.
    let id = account
        .parcels
        .last()
        .map_or_else(|| jiff::Timestamp::now().as_millisecond().unsigned_abs(), |last| last.id + 1);
    let parcel = Parcel { id, reference, status: status.to_owned(), request, announced: Instant::now() };
    let response = data(StatusCode::CREATED, parcel.shipment());
    account.parcels.push(parcel);
    Ok(response)
}

fn check(request: &Value) -> Result<(), Refusal> {
    let ensure =
        |holds: bool, pointer: &str, detail| if holds { Ok(()) } else { Err(Refusal::at(pointer, detail)) };
    let require =
        |pointer: &str| ensure(!text(request, pointer).is_empty(), pointer, "This field is required.");
    for party in ["from_address", "to_address"] {
        for field in ["name", "address_line_1", "postal_code", "city", "country_code"] {
            require(&format!("/{party}/{field}"))?;
        }
    }
    let service = text(request, SERVICE);
    let weight = "/parcels/0/weight/value";
    ensure(carrier(service).is_some(), SERVICE, "No shipping option has this code.")?;
    let factor = if text(request, "/parcels/0/weight/unit") == "g" { 1.0 } else { 1_000.0 };
    let grams = text(request, weight).parse::<f64>().unwrap_or_default() * factor;
    ensure((1.0..=31_500.0).contains(&grams), weight, "The weight must be between 0.001 and 31.5 kg.")?;
    if service == EXPRESS {
        require("/to_address/phone_number")?;
    }
    if service == TO_POINT {
        let point = points::open(text(request, "/to_service_point/id"));
        let point = point
            .ok_or_else(|| Refusal::at("/to_service_point", "An available service point is required."))?;
        if point["general_shop_type"] == "locker" && point["address"]["country_code"] == "DE" {
            require("/to_address/po_box")?;
        }
    } else {
        ensure(
            request["to_service_point"].is_null(),
            "/to_service_point",
            "This option has no service points.",
        )?;
    }
    let [from, to] = ["/from_address/country_code", "/to_address/country_code"].map(|at| text(request, at));
    if from != to && !(CUSTOMS_UNION.contains(from) && CUSTOMS_UNION.contains(to)) {
        require("/customs_information/invoice_number")?;
        for at in 0..request["parcels"][0]["parcel_items"].as_array().map_or(1, Vec::len) {
            require(&format!("/parcels/0/parcel_items/{at}/hs_code"))?;
            require(&format!("/parcels/0/parcel_items/{at}/origin_country"))?;
        }
    }
    Ok(())
}

pub(super) async fn list(State(account): State<Shared>, uri: Uri) -> Response {
    let account = lock(&account);
    let reference = parameter(&uri, "external_reference_id");
    let size = parameter(&uri, "page_size").and_then(|size| size.parse().ok()).unwrap_or(40);
    let found =
        account.parcels.iter().filter(|parcel| reference.as_ref().is_none_or(|it| *it == parcel.reference));
    data(StatusCode::OK, found.take(size).map(Parcel::shipment).collect())
}

pub(super) async fn retrieve(
    State(account): State<Shared>,
    Path(id): Path<String>,
) -> Result<Response, Refusal> {
    Ok(data(StatusCode::OK, find(&mut lock(&account), &id)?.shipment()))
}

pub(super) async fn cancel(
    State(account): State<Shared>,
    Path(id): Path<String>,
) -> Result<Response, Refusal> {
    let mut account = lock(&account);
    let parcel = find(&mut account, &id)?;
    let refuse = |detail| Err(Refusal::new(409, "invalid", detail));
    let (code, status, result) = match parcel.status.as_str() {
        "CANCELLED" | "CANCELLING" => return refuse("This shipment is already being cancelled."),
        _ if parcel.announced.elapsed() > CANCELABLE => return refuse("The shipment is older than 42 days."),
        "READY_TO_SEND" if text(&parcel.request, SERVICE) == QUEUED => {
            ("CANCELLING", StatusCode::ACCEPTED, "queued")
        }
        "READY_TO_SEND" => ("CANCELLED", StatusCode::OK, "cancelled"),
        _ => return refuse("The shipment can no longer be cancelled."),
    };
    code.clone_into(&mut parcel.status);
    Ok(data(status, json!({"status": result, "message": format!("Shipment has been {result}")})))
}

pub(super) async fn document(
    State(account): State<Shared>,
    Path((id, kind)): Path<(u64, String)>,
) -> Result<Response, Refusal> {
    let has_it = |parcel: &&Parcel| {
        let has_customs = parcel.request["customs_information"].is_object();
        parcel.id == id
            && parcel.is_bought()
            && (kind == "label" || (kind == "customs-declaration" && has_customs))
    };
    let account = lock(&account);
    let parcel = account.parcels.iter().find(has_it).ok_or_else(Refusal::not_found)?;
    let to = |field: &str| text(&parcel.request, &format!("/to_address/{field}"));
    let lines = [
        format!("Test {kind}: not for shipping"),
        format!("Order {}", text(&parcel.request, "/order_number")),
        parcel.tracking_number(),
        to("name").to_owned(),
        match points::open(text(&parcel.request, "/to_service_point/id")) {
            Some(point) => format!("{} {}", text(&point, "/name"), to("po_box")),
            None => ["address_line_1", "house_number", "postal_code", "city"].map(to).join(" "),
        },
    ];
    Ok(([(header::CONTENT_TYPE, "application/pdf")], crate::label_pdf::label_pdf(&lines)).into_response())
}

impl Parcel {
    fn shipment_id(&self) -> String {
        format!("00000000-0000-4000-8000-{:012x}", self.id)
    }

    fn shipment(&self) -> Value {
        let mut shipment = self.request.clone();
        let service = text(&self.request, SERVICE);
        shipment["id"] = json!(self.shipment_id());
        shipment["carrier"] = json!(carrier(service));
        let failure =
            Refusal::new(500, "parcel_announcement_error", "The carrier does not know this house number.");
        shipment["errors"] = Value::from_iter((!self.is_bought()).then_some(failure.1));
        if let Some(point) = shipment.get_mut("to_service_point").filter(|point| point.is_object()) {
            point["carrier_service_point_id"] = point["id"].clone();
        }
        let number = (self.is_bought() && service != LETTER).then(|| self.tracking_number());
        let parcel = &mut shipment["parcels"][0];
        parcel["id"] = json!(self.id);
        parcel["status"] = json!({"code": self.status, "message": self.status});
        parcel["tracking_url"] =
            json!(number.as_ref().map(|number| format!("https://tracking.example/{number}")));
        parcel["tracking_number"] = json!(number.unwrap_or_default());
        shipment
    }
}

fn find<'a>(account: &'a mut Account, id: &str) -> Result<&'a mut Parcel, Refusal> {
    account.parcels.iter_mut().find(|parcel| parcel.shipment_id() == id).ok_or_else(Refusal::not_found)
}

fn carrier(service: &str) -> Option<Value> {
    let (code, name, _) = OPTIONS.iter().find(|(code, ..)| *code == service)?;
    Some(json!({"code": code.split(':').next(), "name": name}))
}

fn text<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}
