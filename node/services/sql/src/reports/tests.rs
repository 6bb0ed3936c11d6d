use serde_json::{Value, json};
use shop::actor::Caller;
use shop::catalog::fixtures::tea;
use shop::catalog::{Content, CreateProduct, DeleteProduct, Status, UpdateProduct};
use shop::ids::RefundId;
use shop::inventory::SetStock;
use shop::invoice::{Invoicing, invoicing};
use shop::order::testing::{Desk, edit, lines, refund_report, sku};
use shop::order::{CancelOrder, CancelUnits, FulfilOrder, PlaceOrder};
use shop::payment::{Choice, Provider, RefundItems, RefundOrder, RefundStatus, Source};
use shop::pricing::{PutPromotion, SetShipping, SetTax};
use shop::user::Address;
use shop::{Currency, Money, Timestamp, VERSIONS};
use shopnode_api_types::report::{Days, SalesGrouping, SalesReport};
use shopnode_api_types::settings::time_zone;
use shopnode_files::reports::ToCsv;

use super::daily;
use super::entries::{Sold, queries};
use crate::testing::Bench;

fn from<T: serde::de::DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

/// Sets up a shop in Germany that is also registered in Canada, with shipping at 4.90 EUR and the codes `TEN` and `POST`.
pub(crate) fn open_shop(desk: &mut Desk, prices_include_tax: bool) {
    desk.harness.active_version = VERSIONS.most;
    desk.mix_test_money();
    desk.settings(|settings| {
        settings.manual_payments = true;
        settings.time_zone = Some("Europe/Berlin".into());
    });
    let goods = [
        ("TEA", 999, None),
        ("POT", 4_500, None),
        ("BOOK", 1_337, Some("books")),
        ("BREAD", 301, Some("zero")),
        ("SAMPLE", 0, None),
    ];
    for (name, price, category) in goods {
        let mut content = tea(&name.to_lowercase(), name);
        content.title = name.to_lowercase();
        let variant = &mut content.variants[0];
        variant.prices = vec![Money::new(price, Currency::EUR), Money::new(price, "JPY".parse().unwrap())];
        variant.details.tax_category = category.map(|name| name.parse().unwrap());
        variant.details.cost = (name == "POT").then_some(Money::new(2_000, "USD".parse().unwrap()));
        desk.harness.ok(CreateProduct { content });
        desk.harness.ok(SetStock { sku: sku(name), location: None, on_hand: 1_000, if_on_hand: None });
    }
    let rate = |area, name, percent| json!({"area": area, "name": name, "percent": percent});
    let table = json!({
        "home": "DE", "prices_include_tax": prices_include_tax, "one_stop_shop": true,
        "registrations": [{"area": "CA", "number": "123456789RT0001"}],
        "rates": [
            rate("DE", "VAT", "19"), {"area": "DE", "name": "VAT", "percent": "7", "category": "books"},
            rate("FR", "TVA", "20"), rate("CA-BC", "GST", "5"), rate("CA-BC", "PST", "7"),
            {"area": "CA-ON", "name": "HST", "percent": "13", "shipping": "exempt"},
        ],
    });
    desk.harness.ok(SetTax { table: Some(from(table)) });
    let post =
        |currency| json!({"name": "post", "zone": ["*"], "price": {"amount": 490, "currency": currency}});
    desk.harness.ok(SetShipping { table: from(json!({"methods": [post("EUR"), post("JPY")]})) });
    for (name, kind, percent, other) in
        [("ten", "order_percentage", "10", "shipping"), ("post", "free_shipping", "50", "order")]
    {
        let promotion = json!({"name": name, "code": name.to_uppercase(), "kind": kind, "percent": percent, "combines_with": [other]});
        desk.harness.ok(PutPromotion { promotion: from(promotion) });
    }
}

/// Makes an order to a place like `CA-BC/V6B 1A1`.
pub(crate) fn order_to(place: &str, wanted: &[(&str, u32)]) -> PlaceOrder {
    let (land, postal_code) = place.split_once('/').unwrap();
    let (country, region) =
        land.split_once('-').map_or((land, None), |(country, region)| (country, Some(region.into())));
    let mut order = lines(wanted);
    order.personal.0.shipping_address = Some(Address {
        country: country.into(),
        region,
        postal_code: Some(postal_code.into()),
        ..Address::default()
    });
    order
}

pub(crate) fn by_invoice() -> Choice {
    Choice { provider: Provider::Manual, method: String::new(), capture: None }
}

pub(crate) fn at(desk: &mut Desk, time: &str) {
    let passed = time.parse::<Timestamp>().unwrap().since(desk.harness.now());
    desk.harness.pass_millis(passed);
}

pub(crate) fn days(from: Option<&str>, to: Option<&str>, month: Option<&str>) -> Result<Days, String> {
    let now = "2026-12-31T23:30:00Z".parse().unwrap();
    Days::of(from, to, month, &time_zone(Some("Europe/Berlin")), now)
        .map_err(|rejection| rejection.detail.to_string())
}

fn settings(bench: &Bench) -> Invoicing {
    invoicing(&bench.desk.harness.view()).unwrap()
}

async fn sales(bench: &Bench, month: &str, by: SalesGrouping, limit: usize) -> SalesReport {
    let days = days(None, None, Some(month)).unwrap();
    let settings = settings(bench);
    bench.read(move |db| super::sales(db, &settings, days, by, limit)).await.unwrap()
}

/// Returns the rows of a CSV file, without its header.
fn rows(csv: std::io::Result<Vec<u8>>) -> Vec<String> {
    String::from_utf8(csv.unwrap()).unwrap().lines().skip(1).map(str::to_owned).collect()
}

async fn tax(bench: &Bench, month: &str) -> Vec<String> {
    let period = days(None, None, Some(month)).unwrap().period;
    let settings = settings(bench);
    let report = bench.read(move |db| super::tax(db, &settings, period, 100)).await.unwrap();
    let of_sales = sales(bench, month, SalesGrouping::Day, 1).await.totals;
    // In these tests, only the orders in euros are paid.
    let paid = of_sales.iter().filter(|total| total.currency == Currency::EUR);
    let totals = report.totals.iter().map(|total| (total.figures.net, total.figures.tax));
    assert!(totals.eq(paid.map(|total| (total.figures.net, total.figures.tax))));
    rows(report.csv()).iter().map(|row| row.strip_suffix(",orders").unwrap().to_owned()).collect()
}

#[test]
fn a_period_is_made_of_the_shops_days() {
    let span = |from, to, month| {
        days(from, to, month).map(|days| format!("{} {}", days.period.from, days.period.to))
    };
    assert_eq!(span(None, None, None).unwrap(), "2027-01-01 2027-01-01");
    assert_eq!(span(None, None, Some("last")).unwrap(), "2026-12-01 2026-12-31");
    assert_eq!(span(None, Some("2024-02-29"), None).unwrap(), "2024-02-01 2024-02-29");
    for (day, hours) in [("2026-03-29", 23), ("2026-10-25", 25)] {
        let period = days(Some(day), Some(day), None).unwrap().period;
        assert_eq!(period.ends_at.since(period.starts_at), hours * 3_600_000);
    }
    for (from, to, month, field) in [
        (Some("2026-11-01T12:00"), None, None, "first day:"),
        (Some("2027-01-02"), None, None, "first day:"),
        (Some("2001-01-01"), None, None, "first day:"),
        (None, Some("2026-02-30"), None, "last day:"),
        (None, Some("9999-12-31"), None, "last day:"),
        (None, None, Some("11"), "month:"),
        (Some("2026-11-01"), None, Some("last"), "month:"),
    ] {
        assert!(span(from, to, month).unwrap_err().starts_with(field), "{from:?} {to:?} {month:?}");
    }
}

#[tokio::test]
async fn an_edit_counts_on_its_own_day() {
    let mut bench = Bench::new();
    open_shop(&mut bench.desk, false);
    at(&mut bench.desk, "2026-10-31T12:00:00Z");
    let mut order = order_to("DE/10115", &[("POT", 2)]);
    order.checkout.codes = vec!["TEN".into()];
    let order = bench.desk.place(order);
    bench.desk.pay(order);
    let october = sales(&bench, "2026-10", SalesGrouping::Promotion, 100).await;

    at(&mut bench.desk, "2026-11-02T12:00:00Z");
    bench.desk.harness.ok(edit(order, &[("BOOK", 1)], &[(0, 1)]));
    assert_eq!(bench.desk.order(order).refunding(), 3_533);
    assert_eq!(sales(&bench, "2026-10", SalesGrouping::Promotion, 100).await, october);
    assert_eq!(
        rows(sales(&bench, "2026-11", SalesGrouping::Day, 100).await.csv()),
        ["2026-11-02,EUR,0,1,1,1.34,1.22,0.00,29.69,-28.47,-6.86,-35.33"]
    );
    // Only the 35.33 that go back are a refund. The rest of the pot has paid for the book.
    let period = days(None, None, Some("2026-11")).unwrap().period;
    let settings = settings(&bench);
    let report = bench.read(move |db| super::tax(db, &settings, period, 100)).await.unwrap();
    assert_eq!((report.totals[0].figures.sales_tax, report.totals[0].figures.refunds_tax), (-122, 564));
    assert_eq!(
        rows(report.csv()),
        [
            "DE,DE,VAT,19,,EUR,-10.81,-2.06,29.69,5.64,-40.50,-7.70,orders",
            "DE,DE,VAT,7,,EUR,12.03,0.84,0.00,0.00,12.03,0.84,orders"
        ]
    );
}

#[tokio::test]
async fn sales_count_on_their_day_and_refunds_on_theirs() {
    let mut bench = Bench::new();
    let desk = &mut bench.desk;
    open_shop(desk, false);
    at(desk, "2026-09-30T22:00:00Z");
    let mut order = order_to("DE/10115", &[("POT", 2), ("BOOK", 1)]);
    order.checkout.codes = vec!["TEN".into()];
    let home = desk.place(order);
    desk.pay(home);
    desk.place(order_to("DE/10115", &[("TEA", 1)]));
    at(desk, "2026-10-25T22:59:00Z");
    let canada = desk.place(order_to("CA-BC/V6B 1A1", &[("POT", 1)]));
    desk.pay(canada);
    let mut order = PlaceOrder { payment: Some(by_invoice()), ..order_to("CH/8001", &[("TEA", 3)]) };
    if let shop::order::Wanted::Lines { currency, .. } = &mut order.wanted {
        *currency = "JPY".parse().unwrap();
    }
    let export = desk.place(order);
    desk.harness.ok(CancelUnits { order: export, lines: vec![(0, 1)] });

    let october = sales(&bench, "2026-10", SalesGrouping::Day, 100).await;
    assert_eq!(
        rows(october.csv()),
        [
            "2026-10-01,EUR,1,3,0,10.34,93.03,4.90,0.00,97.93,17.09,115.02",
            "2026-10-25,EUR,1,1,0,0.00,45.00,4.90,0.00,49.90,5.99,55.89",
            "2026-10-25,JPY,1,2,0,0,1998,490,0,2488,0,2488",
        ]
    );
    let tax_of_october = tax(&bench, "2026-10").await;
    assert_eq!(
        tax_of_october,
        [
            "CA,CA-BC,PST,7,,EUR,49.90,3.49,0.00,0.00,49.90,3.49",
            "CA,CA-BC,GST,5,,EUR,49.90,2.50,0.00,0.00,49.90,2.50",
            "DE,DE,VAT,19,,EUR,85.27,16.20,0.00,0.00,85.27,16.20",
            "DE,DE,VAT,7,,EUR,12.66,0.89,0.00,0.00,12.66,0.89",
        ]
    );

    let desk = &mut bench.desk;
    at(desk, "2026-10-31T23:00:00Z");
    desk.harness.ok(FulfilOrder::new(home, Vec::new()));
    let items = RefundItems { lines: vec![(0, 1)], shipping: 0 };
    desk.harness.ok(RefundOrder { order: home, amount: None, items });
    desk.harness.ok(RefundOrder { order: canada, amount: Some(1_120), items: RefundItems::default() });
    at(desk, "2026-12-01T12:00:00Z");
    desk.observe(refund_report(RefundId::of(canada, 1), RefundStatus::Failed, 1_120), Source::Webhook);
    desk.harness.ok(CancelOrder { order: export, caller: Caller::Staff });
    let book = desk.order(home).lines[1].product;
    let content = Content { status: Status::Archived, ..tea("book", "BOOK") };
    desk.harness.ok(UpdateProduct { id: book, if_revision: 1, content });
    desk.harness.ok(DeleteProduct { id: book, if_revision: None });

    assert_eq!(sales(&bench, "2026-10", SalesGrouping::Day, 100).await, october);
    assert_eq!(tax(&bench, "2026-10").await, tax_of_october);
    assert_eq!(
        tax(&bench, "2026-11").await,
        [
            "CA,CA-BC,PST,7,,EUR,0.00,0.00,10.00,0.70,-10.00,-0.70",
            "CA,CA-BC,GST,5,,EUR,0.00,0.00,10.00,0.50,-10.00,-0.50",
            "DE,DE,VAT,19,,EUR,0.00,0.00,40.50,7.69,-40.50,-7.69",
        ]
    );
    assert_eq!(
        rows(sales(&bench, "2026-12", SalesGrouping::Country, 100).await.csv()),
        ["CH,JPY,0,-2,0,0,-1998,-490,0,-2488,0,-2488"]
    );

    let names = |report: &SalesReport| {
        let rows = report.data.iter().map(|row| {
            format!("{} {}", row.title.as_deref().or(row.key.as_deref()).unwrap_or("-"), row.figures.net)
        });
        rows.collect::<Vec<_>>().join(", ")
    };
    for (month, by, limit, expected) in [
        ("2026-10", SalesGrouping::Product, 3, "pot 12600, book 1203, - 980, tea 1998, - 490"),
        ("2026-10", SalesGrouping::Product, 1, "pot 12600, tea 1998"),
        ("2026-10", SalesGrouping::Promotion, 3, "ten 9793, - 4990, - 2488"),
        ("2026-11", SalesGrouping::Product, 3, "pot -4050, - -1000"),
    ] {
        let report = sales(&bench, month, by, limit).await;
        assert_eq!((names(&report).as_str(), report.has_more), (expected, limit == 1));
        assert_eq!(report.totals, sales(&bench, month, SalesGrouping::Day, 1).await.totals);
    }
    let select = "SELECT group_concat(percent || ' ' || tax, ', ') FROM order_taxes WHERE country = 'DE'";
    let stored = bench.read(move |db| Ok(db.query_one(select, [], |row| row.get::<_, String>(0))?));
    assert_eq!(stored.await.unwrap(), "7.0 89, 19.0 851");
}

#[tokio::test]
async fn untaxed_sales_are_listed_by_us_state() {
    let mut bench = Bench::new();
    open_shop(&mut bench.desk, false);
    for place in ["US-Texas/73301", "US-TX/75201", "US-NY/10001"] {
        let order = bench.desk.place(order_to(place, &[("POT", 1)]));
        bench.desk.pay(order);
    }
    assert_eq!(
        tax(&bench, "2026-01").await,
        [
            "US,US-NY,,0,export,EUR,49.90,0.00,0.00,0.00,49.90,0.00",
            "US,US-TX,,0,export,EUR,99.80,0.00,0.00,0.00,99.80,0.00"
        ]
    );
}

#[tokio::test]
async fn daily_sums_give_the_same_reports_as_the_entries() {
    let mut bench = Bench::new();
    open_shop(&mut bench.desk, true);
    let mut earlier = None;
    // Around midnight, and on the day on which the clocks change.
    for (step, time) in
        ["09-30T21:59", "09-30T22:00", "10-25T22:59", "10-25T23:00", "10-31T23:00"].iter().enumerate()
    {
        let desk = &mut bench.desk;
        at(desk, &format!("2026-{time}:00Z"));
        let mut order = order_to(["DE/10115", "CA-BC/V6B 1A1"][step % 2], &[("POT", 2), ("BOOK", 1)]);
        order.checkout.codes = Vec::from_iter((step > 1).then(|| "TEN".into()));
        let test = desk.place(order.clone());
        desk.pay(test);
        if let Some(order) = earlier.replace(desk.place(PlaceOrder { payment: Some(by_invoice()), ..order }))
        {
            desk.harness.ok(CancelUnits { order, lines: vec![(0, 1)] });
        }
        assert!(bench.read(|db| daily::are_right(db)).await.unwrap());
    }
    // With the days of another zone, a report reads the entries.
    let mut reports = Vec::new();
    for zone in ["Europe/Berlin", "Asia/Kathmandu", "Europe/Berlin"] {
        bench.desk.settings(|settings| settings.time_zone = Some(zone.into()));
        assert_eq!(bench.read(|db| daily::zone(db)).await.unwrap().unwrap(), zone);
        let mut all = Vec::new();
        for by in
            [SalesGrouping::Day, SalesGrouping::Product, SalesGrouping::Country, SalesGrouping::Promotion]
        {
            all.push(json!(sales(&bench, "2026-10", by, 100).await));
        }
        reports.push(all);
    }
    assert_eq!([&reports[0], &reports[2]], [&reports[1]; 2]);

    let orders = async || sales(&bench, "2026-10", SalesGrouping::Day, 1).await.totals[0].figures.orders;
    assert_eq!(orders().await, 6);
    crate::testing::connect(&bench.model.shared.file()).execute("DELETE FROM ledger_days", []).unwrap();
    assert_eq!((orders().await, bench.read(|db| daily::are_right(db)).await.unwrap()), (3, false));
}

#[tokio::test]
async fn a_report_reads_only_its_period() {
    let plans = Bench::new()
        .read(|db| {
            let plan = |query| {
                db.query_row(&format!("EXPLAIN QUERY PLAN {query}"), [0; 4], |row| row.get::<_, String>(3))
            };
            let queries = [Sold::Anywhere, Sold::InTests, Sold::Taxed]
                .map(|sold| queries(sold, "taxes", true))
                .concat();
            Ok(Vec::from_iter(queries.into_iter().map(|query| plan(query).unwrap())))
        })
        .await;
    let expected = [
        "ledger USING PRIMARY KEY (order_id>? AND order_id<?)",
        "ledger USING INDEX ledger_0 (at>? AND at<?)",
        "past_ledger USING INDEX past_ledger_0 (at>? AND at<?)",
        "ledger USING INDEX ledger_1 (at>? AND at<?)",
        "ledger USING INDEX ledger_2 (taxed_at>? AND taxed_at<?)",
    ];
    assert_eq!(plans.unwrap(), expected.map(|way| format!("SEARCH {way}")));
}

#[tokio::test]
async fn stock_is_valued_at_price_and_at_cost() {
    let mut bench = Bench::new();
    open_shop(&mut bench.desk, true);
    let yen: Currency = "JPY".parse().unwrap();
    let report = bench.read(move |db| super::stock(db, yen, true, 1)).await.unwrap();
    assert!(report.has_more && rows(report.csv())[0].ends_with(",pot,1000,4500000,JPY,20000.00,USD"));
    let totals = json!({
        "skus": 7, "units": 5_020, "value_at_price": {"amount": 7_137_000, "currency": "JPY"}, "skus_without_price": 2,
        "value_at_cost": [{"amount": 2_000_000, "currency": "USD"}], "skus_without_cost": 6,
    });
    assert_eq!(json!(report.totals), totals);
    let report = bench.read(move |db| super::stock(db, yen, false, 100)).await.unwrap();
    assert!(!json!(report).to_string().contains("USD") && report.totals.skus_without_cost.is_none());
}

#[tokio::test]
async fn the_stock_report_follows_changes_without_reading_the_stock() {
    let mut bench = Bench::new();
    bench.catch_up().await;
    bench.desk.harness.ok(SetStock { sku: sku("POT-1"), location: None, on_hand: 1, if_on_hand: None });
    bench.desk.sell("JUG-1", 100, 3, shop::catalog::Backorder::Refuse);
    bench.catch_up().await;
    crate::testing::connect(&bench.model.shared.file()).execute("DELETE FROM stock", []).unwrap();
    let report = bench.read(|db| super::stock(db, Currency::EUR, false, 2)).await.unwrap();
    assert_eq!(Vec::from_iter(report.data.iter().map(|row| row.sku.as_str())), ["TEA-1", "POT-1"]);
    assert_eq!((report.totals.skus, report.totals.units, report.has_more), (3, 14, true));
    assert_eq!(report.totals.value_at_price.amount, 9_990 + 4_500 + 300);
}
