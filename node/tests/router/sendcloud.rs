//! Sendcloud's adapter against its fake. With `--nocapture`, the test prints the traffic for a check against Sendcloud's
//! OpenAPI documents.

use serde_json::json;
use shop::ids::{LabelId, OrderId};
use shop::{Currency, Money, Private};
use shopnode_base::config::Config;
use shopnode_fakes::harness::Fault;
use shopnode_fakes::sendcloud::{self, HOME, PUBLIC_KEY, QUEUED, SECRET_KEY, TO_POINT};
use shopnode_integrations::carrier::{
    Cancellation, Carrier, CarrierError, Document, Item, ParcelStatus, Party, PointSearch, Progress,
    Purchase, Shipment, Street, TaxNumber,
};
use shopnode_integrations::sendcloud::{Keys, Sendcloud, changed_order};

fn party(line1: &str, country: &str, region: Option<&str>) -> Party {
    let address = json!({"name": "Zoë", "line1": line1, "city": "Town", "postal_code": "10115", "country": country, "region": region});
    let email = Some("zoe@example.com".to_owned());
    Party { address: serde_json::from_value(address).unwrap(), street: Street::split(line1), email }
}

fn shipment(ordinal: u8, service: &str) -> Shipment {
    let value = Money::new(1_205, Currency::EUR);
    let sku = "TEA".to_owned();
    let title = "Tea".to_owned();
    let hs_code = Some("090210".to_owned());
    let origin = Some("JP".to_owned());
    Shipment {
        reference: LabelId::of(OrderId([7; 16]), ordinal),
        order_number: 1_001,
        service: service.to_owned(),
        from: party("Weg 1", "DE", None),
        to: Private(party("Weg 3a", "DE", None)),
        pickup_point: None,
        weight_grams: 300,
        items: vec![Item {
            sku,
            title,
            quantity: 1,
            unit_weight_grams: 250,
            unit_value: value,
            hs_code,
            origin,
        }],
        value,
        freight: value,
        is_for_business: false,
        needs_customs: false,
        invoice_number: None,
        tax_number: None,
    }
}

/// Returns the label's id, or the reason of the refusal.
async fn buy(api: &Sendcloud, shipment: Shipment) -> Result<String, String> {
    match api.buy(&shipment).await.unwrap() {
        Purchase::Bought(bought) => Ok(bought.id),
        Purchase::Refused(reason) => Err(reason.into_inner()),
        Purchase::Pending => panic!("the announcement is synchronous"),
    }
}

#[tokio::test]
async fn the_adapter_reads_each_response_of_sendcloud() {
    let fake = sendcloud::serve(tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap()).unwrap();
    let mut config = Config::default();
    config.shipping.sendcloud_base_url = fake.server.base_url().parse().ok();
    let keys = |secret: &str| Keys { public_key: PUBLIC_KEY.to_owned(), secret_key: secret.to_owned() };
    let [api, stranger] = [SECRET_KEY, "wrong"].map(|secret| Sendcloud::new(&config, keys(secret)).unwrap());
    assert_eq!([api.accepts_keys().await, stranger.accepts_keys().await], [Ok(true), Ok(false)]);
    let services = api.services("DE", Some("DE")).await.unwrap();
    assert_eq!(
        Vec::from_iter(services.iter().filter(|it| it.needs_point).map(|it| it.code.as_str())),
        [TO_POINT]
    );

    let first = shipment(1, HOME);
    assert!(matches!(stranger.buy(&first).await, Err(CarrierError::NotDone(_))));
    assert_eq!(api.find(first.reference).await, Ok(None));
    for fault in [Fault::FailBefore, Fault::LoseResponse] {
        fake.server.inject("announce", fault);
        assert!(matches!(api.buy(&first).await, Err(CarrierError::Unknown(_))));
    }
    let home = buy(&api, first).await.unwrap();
    assert_eq!(fake.parcels().len(), 1);

    let abroad = Shipment { to: Private(party("1 Main St", "US", Some("New York"))), ..shipment(2, HOME) };
    for (wrong, reason) in [
        (abroad.clone(), "customs_information"),
        (Shipment { weight_grams: 40_000, ..shipment(3, HOME) }, "31.5 kg"),
        (shipment(3, TO_POINT), "service point"),
        (Shipment { to: Private(party("Weg 999", "DE", None)), ..shipment(3, HOME) }, "house number"),
        // A failed announcement has used up its reference.
        (shipment(3, HOME), "house number"),
    ] {
        assert!(buy(&api, wrong).await.unwrap_err().contains(reason), "{reason}");
    }
    let tax_number = Some(TaxNumber { country: "GB".into(), number: "GB123456789".into() });
    let abroad = buy(&api, Shipment { needs_customs: true, tax_number, ..abroad }).await.unwrap();
    let sent = fake.parcels().pop().unwrap().request;
    assert_eq!(
        sent["customs_information"]["tax_numbers"]["sender"],
        json!([{"name": "VAT", "country_code": "GB", "value": "GB123456789"}])
    );
    assert_eq!(
        [&sent["to_address"]["state_province_code"], &sent["total_order_price"]["value"]],
        ["US-NY", "12.05"]
    );
    for (id, document, exists) in [
        (&home, Document::Label, true),
        (&home, Document::Customs, false),
        (&abroad, Document::Customs, true),
    ] {
        assert_eq!(api.file(id, document).await.unwrap().is_some(), exists);
    }

    let search = PointSearch {
        service: TO_POINT.into(),
        country: "DE".into(),
        postal_code: "10115".into(),
        city: None,
    };
    let points = api.points(&search).await.unwrap();
    let mut locker = api.point(TO_POINT, &points[1].point.id).await.unwrap().unwrap();
    for (service, id) in
        [(TO_POINT, points[3].point.id.as_str()), (TO_POINT, "35"), ("dpd:shop", locker.id.as_str())]
    {
        assert_eq!(api.point(service, id).await, Ok(None));
    }
    locker.post_number = Some("12345678".to_owned());
    buy(&api, Shipment { pickup_point: Some(Private(locker)), ..shipment(4, TO_POINT) }).await.unwrap();

    let queued = buy(&api, shipment(5, QUEUED)).await.unwrap();
    for _ in 0..2 {
        assert_eq!(api.cancel(&abroad).await, Ok(Cancellation::Done));
        assert_eq!(api.cancel(&queued).await, Ok(Cancellation::Queued));
    }
    let (webhook, signature) = fake.set_status(fake.parcels()[0].id, "DELIVERED").unwrap();
    assert!(keys(SECRET_KEY).have_signed(webhook.as_bytes(), &signature));
    assert_eq!(changed_order(webhook.as_bytes()), Some(1_001));
    assert_eq!(
        api.track(&home).await,
        Ok(Progress::Parcel { status: ParcelStatus::Delivered, at: None, problem: None })
    );
    assert!(api.track("unknown/1").await.is_err());
    for id in [home.as_str(), "unknown/1"] {
        assert!(matches!(api.cancel(id).await, Ok(Cancellation::Refused(_))));
    }
    fake.set_writes_per_minute(0);
    assert!(matches!(api.buy(&shipment(6, HOME)).await, Err(CarrierError::RateLimited(Some(_)))));
    println!("{}", json!({"traffic": fake.server.traffic(), "webhook": webhook}));
}
