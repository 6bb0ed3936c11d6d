//! Checks services, labels and pickup points.

use std::path::Path;

use serde::Deserialize;
use shop::label::Street;
use shop::order::PickupPoint;
use shop::user::Address;
use shop::{Currency, Money};
use shopnode_contract::Response;
use shopnode_contract::manifest::ShippingRules;
use shopnode_contract::shipping::{
    BuyLabel, CancelLabel, CancellationStatus, DocumentKind, FindLabel, GetDocument, GetLabel, GetPoint,
    Item, Label, ListPoints, ListServices, Party, Service,
};

use super::effect::{self, Effect};
use super::probe::{Probe, new_key};
use super::report::{Checked, Report, Stop, ensure};
use super::requests::rejects_live_mode;
use crate::failure::Failure;
use crate::subcommands::input;

#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Route {
    sender: Address,
    recipient: Address,
}

/// Returns the first route that has services, with them.
pub async fn services(probe: &Probe, route: Option<Route>) -> Checked<(Route, Vec<Service>)> {
    for route in route.map_or_else(|| vec![Route::german(), Route::american()], |route| vec![route]) {
        let call = ListServices {
            from_country: route.sender.country.clone(),
            to_country: Some(route.recipient.country.clone()),
        };
        let services = probe.get(&call).await?.services;
        if !services.is_empty() {
            probe.get(&ListServices { to_country: None, ..call }).await?;
            return Ok((route, services));
        }
    }
    Err(Stop::Skipped("no service connects the addresses: choose others with --addresses".to_owned()))
}

pub async fn check(
    probe: &Probe,
    report: &mut Report,
    rules: &ShippingRules,
    parcel: BuyLabel,
    services: &[Service],
    chosen: Option<String>,
) {
    let first =
        |needs_point| services.iter().find(|it| it.needs_point == needs_point).map(|it| it.code.clone());
    let is_chosen_point = services.iter().any(|it| it.needs_point && Some(&it.code) == chosen.as_ref());
    let mut to_point = None;
    match chosen.clone().filter(|_| is_chosen_point).or_else(|| first(true)) {
        Some(service) => {
            to_point =
                report.add("point", point(probe, rules, BuyLabel { service, ..parcel.another(0) }).await)
        }
        None if rules.has_pickup_points => {
            report.skip("point", "no service between the addresses has needs_point")
        }
        None => {}
    }
    let to_door = chosen.or_else(|| first(false)).filter(|_| !is_chosen_point);
    let Some(model) = to_door.map(|service| BuyLabel { service, ..parcel }).or_else(|| to_point.take())
    else {
        return report.skip("label", "the service needs a pickup point");
    };
    report.add("label.mode", rejects_live_mode(probe, &probe.request(&FindLabel { key: new_key() })).await);
    report.add("label.unknown", probe.lacks(&GetLabel { id: new_key() }).await);
    report.add("label.refusal", refuses(probe, &BuyLabel { service: new_key(), ..model.another(0) }).await);
    let mut made = effect::check(probe, report, &model, rules.key_lifetime_seconds).await;
    if let Some(call) = to_point {
        made.extend(report.add("point.label", effect::create(probe, &call).await).map(|label| (call, label)));
    }
    let Some(((call, label), others)) = made.split_first() else { return };
    report.add("label.get", probe.get(&GetLabel { id: label.id.clone() }).await);
    let document = |kind| GetDocument { id: label.id.clone(), kind };
    report.add("label.document", is_whole(probe, &document(DocumentKind::Label)).await);
    report.add("label.customs", probe.ask(&document(DocumentKind::Customs)).await);
    let is_canceled = report.add("label.cancel", cancel(probe, call, label).await).is_some();
    if is_canceled && rules.key_lifetime_seconds >= effect::MIN_KEY_SECONDS {
        report.add("label.repeat_canceled", effect::repeat(probe, call, label).await);
    }
    for (_, label) in others {
        // This only tidies up the test account.
        let _ = probe.ask(&CancelLabel { id: label.id.clone() }).await;
    }
}

/// Returns the parcel with the nearest pickup point.
async fn point(probe: &Probe, rules: &ShippingRules, parcel: BuyLabel) -> Checked<BuyLabel> {
    ensure(
        rules.has_pickup_points,
        "a service needs a point, but the manifest has none",
        "set has_pickup_points",
    )?;
    let Address { country, postal_code, city, .. } = parcel.recipient.address.clone();
    let service = parcel.service.clone();
    let search =
        ListPoints { service, country, postal_code: postal_code.unwrap_or_default(), city: Some(city) };
    let points = probe.get(&search).await?.points;
    let is_sorted = points.iter().filter_map(|point| point.distance_meters).is_sorted();
    ensure(is_sorted, "point.list is not in the order of distance", "return the nearest point first")?;
    let get = |id| GetPoint { service: parcel.service.clone(), id };
    probe.lacks(&get(new_key())).await?;
    let Some(listed) = points.into_iter().min_by_key(|point| point.needs_post_number).map(PickupPoint::from)
    else {
        return Err(Stop::Skipped(
            "no point is near the recipient: choose another with --addresses".to_owned(),
        ));
    };
    let is_same = PickupPoint::from(probe.get(&get(listed.id.clone())).await?) == listed;
    ensure(
        is_same,
        "point.get and point.list describe a point differently",
        "return the same name and address",
    )?;
    let post_number = listed.needs_post_number.then(|| "12345678".to_owned());
    Ok(BuyLabel { pickup_point: Some(PickupPoint { post_number, ..listed }), ..parcel })
}

async fn is_whole(probe: &Probe, call: &GetDocument) -> Checked {
    let pdf = probe.get(call).await?.bytes();
    ensure(
        pdf.windows(5).any(|bytes| bytes == b"%%EOF"),
        "the PDF file is cut off: it has no %%EOF",
        "read the service's whole response before you encode it",
    )
}

async fn refuses(probe: &Probe, call: &BuyLabel) -> Checked {
    let is_bought = |response| matches!(response, Response::<Label>::Done { .. });
    ensure(
        !is_bought(probe.ask(call).await?) && !is_bought(call.find(probe).await?),
        "a label was bought for a made-up service",
        "refuse it with a message for staff, and buy no other service instead",
    )
}

async fn cancel(probe: &Probe, call: &BuyLabel, label: &Label) -> Checked {
    let cancel = CancelLabel { id: label.id.clone() };
    match probe.ask(&cancel).await? {
        Response::Done { data } if data.cancellation != Some(CancellationStatus::Failed) => {}
        Response::Refused { message, .. } => return Err(Stop::Skipped(format!("it was refused: {message}"))),
        _ => return Err(Stop::Skipped("the carrier has refused it".to_owned())),
    }
    probe.get(&cancel).await?;
    let is_shown = probe.get(&GetLabel { id: label.id.clone() }).await?.cancellation.is_some();
    ensure(
        is_shown,
        "label.get does not show the cancellation",
        "return cancellation with every label that has one",
    )?;
    let is_found = matches!(call.find(probe).await?, Response::Done { data } if data.id == label.id);
    ensure(is_found, "a canceled label is not found by its key", "keep the keys of canceled labels")
}

impl Effect for BuyLabel {
    const NAME: &'static str = "label";

    fn another(&self, _: i64) -> Self {
        Self { key: new_key(), ..self.clone() }
    }

    fn id(label: &Label) -> &str {
        &label.id
    }

    async fn find(&self, probe: &Probe) -> Checked<Response<Label>> {
        probe.ask(&FindLabel { key: self.key.clone() }).await
    }
}

impl Route {
    pub fn read(path: &Path) -> Result<Self, Failure> {
        serde_json::from_str(&input::text(path)?)
            .map_err(|error| Failure::Usage(format!("--addresses: {error}")))
    }

    pub fn german() -> Self {
        Self {
            sender: address(["Rathausmarkt 1", "Hamburg", "20095", "DE", "+494066969000"], None),
            recipient: address(["Invalidenstraße 43", "Berlin", "10115", "DE", "+493023125000"], None),
        }
    }

    fn american() -> Self {
        Self {
            sender: address(["100 Larkin St", "San Francisco", "94102", "US", "+14155550100"], Some("CA")),
            recipient: address(["476 5th Ave", "New York", "10018", "US", "+12125550100"], Some("NY")),
        }
    }

    /// Returns a parcel that still lacks its service.
    pub fn parcel(&self, currency: Option<Currency>) -> BuyLabel {
        let local = "USD".parse().ok().filter(|_| self.sender.country == "US");
        let value = Money::new(1_999, currency.or(local).unwrap_or(Currency::EUR));
        let party = |address: &Address| {
            let (street, house_number) =
                Street::split(&address.line1).map(|street| (street.name, street.house_number)).unzip();
            Party {
                address: address.clone(),
                street,
                house_number,
                email: Some("ada@example.com".to_owned()),
            }
        };
        let item = Item {
            sku: "MUG-1".to_owned(),
            title: "Mug".to_owned(),
            quantity: 1,
            unit_weight_grams: 400,
            unit_value: value,
            hs_code: Some("691200".to_owned()),
            origin: Some(self.sender.country.clone()),
        };
        BuyLabel {
            key: new_key(),
            order_number: 1001,
            service: String::new(),
            sender: party(&self.sender),
            recipient: party(&self.recipient),
            pickup_point: None,
            weight_grams: 400,
            items: vec![item],
            value,
            needs_customs: self.sender.country != self.recipient.country,
            invoice_number: None,
            tax_number: None,
            callback_url: None,
        }
    }
}

fn address(parts: [&str; 5], region: Option<&str>) -> Address {
    let [line1, city, postal_code, country, phone] = parts.map(str::to_owned);
    let postal_code = Some(postal_code);
    let phone = Some(phone);
    let region = region.map(str::to_owned);
    Address {
        name: "Ada Müller".to_owned(),
        line1,
        city,
        region,
        postal_code,
        country,
        phone,
        ..Address::default()
    }
}
