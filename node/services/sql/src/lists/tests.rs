use std::cell::RefCell;

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rusqlite::Connection;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use shop::catalog::fixtures::tea;
use shop::catalog::{self, Backorder, CreateProduct};
use shop::ids::{OrderId, PaymentId, RefundId};
use shop::inventory::{CreateLocation, Locations, SetStock, UpdateLocation};
use shop::order::testing::{lines, refund_report, sku};
use shop::order::{EraseOrders, FulfilOrder, Order, Orders, Tracking};
use shop::payment::{RefundStatus, RequestRefund, Source};
use shop::user::fixtures::personal;
use shop::user::{Address, CreateCustomer};
use shop::version::VERSIONS;
use shopnode_api_types::order::OrdersQuery;
use shopnode_api_types::pricing::PromotionState;
use shopnode_api_types::{Cursor, Limit};
use storage::Read;

use super::{
    SalesQuery, customers, each_customer, each_order, each_product, each_stock, orders, products, sales,
    stock,
};
use crate::Error;
use crate::testing::Bench;

type Accepts<'a> = &'a dyn Fn(&Order) -> bool;

thread_local! {
    static PLANS: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

pub(super) fn note_plan(db: &Connection, sql: &str) {
    let mut explain = db.prepare(&format!("EXPLAIN QUERY PLAN {sql}")).unwrap();
    let steps: Vec<String> = explain.raw_query().mapped(|row| row.get(3)).map(Result::unwrap).collect();
    PLANS.with_borrow_mut(|plans| plans.push(steps.join("; ")));
}

fn query<T: DeserializeOwned>(parameters: &Value) -> T {
    serde_json::from_value(parameters.clone()).unwrap()
}

fn column<T: rusqlite::types::FromSql>(db: &Connection, select: &str, key: impl ToString) -> T {
    db.query_one(select, [key.to_string()], |row| row.get(0)).unwrap()
}

/// Returns the numbers of the orders, after checking that the pages, the count and the stream agree.
fn numbers(db: &Connection, parameters: &Value) -> Vec<u64> {
    let mut query = OrdersQuery { limit: Limit::new(2), count: Some(true), ..query(parameters) };
    let mut streamed = Vec::new();
    let mut paged = Vec::new();
    each_order(db, &query, |id| {
        streamed.push(id);
        Ok(())
    })
    .unwrap();
    for _ in 0..=streamed.len() {
        let page = orders(db, &query).unwrap();
        assert_eq!(
            (page.count, page.count_capped),
            (Some(streamed.len() as u64), Some(false)),
            "{parameters}"
        );
        paged.extend(page.data);
        query.cursor = page.next_cursor;
        if query.cursor.is_none() {
            break;
        }
    }
    assert_eq!(paged, streamed, "{parameters}");
    paged.iter().map(|id| column(db, "SELECT number FROM orders WHERE id = ?", id)).collect()
}

fn address(name: &str, postal_code: &str, country: &str) -> Address {
    Address {
        name: name.into(),
        postal_code: Some(postal_code.into()),
        country: country.into(),
        ..Address::default()
    }
}

fn place(bench: &mut Bench, sku: &str, email: &str, shipping: Address, billing: Option<Address>) -> OrderId {
    let mut command = lines(&[(sku, 1)]);
    let personal = &mut command.personal.0;
    personal.email = email.into();
    personal.shipping_address = Some(shipping);
    personal.billing_address = billing;
    bench.desk.place(command)
}

fn ship(bench: &mut Bench, order: OrderId, number: &str) {
    let tracking = Some(Tracking { carrier: "DHL".into(), number: number.into(), url: None });
    bench.desk.harness.ok(FulfilOrder { tracking, ..FulfilOrder::new(order, Vec::new()) });
}

#[tokio::test]
async fn orders_are_found_as_people_type() {
    let mut bench = Bench::new();
    let firm = Address {
        company: Some("Analytical Engines Ltd".into()),
        ..address("Charles Babbage", "W1U3BW", "GB")
    };
    let ada = place(
        &mut bench,
        "TEA-1",
        "ada.l@example.com",
        address("Ada Lovelace", "SW1A 1AA", "GB"),
        Some(firm),
    );
    let anne =
        place(&mut bench, "POT-1", "am@example.org", address("Anne-Marie Müller", "10115", "DE"), None);
    place(&mut bench, "CUP-1", "taro@example.com", address("山田 太郎", "100-1001", "JP"), None);
    bench.desk.pay(anne);
    bench.catch_up().await;
    ship(&mut bench, anne, "1Z 999 AA1 0123");
    let found = bench.read(move |db| {
        let cases: [(&[&str], &[u64]); 7] = [
            (
                &["#1001", &ada.to_string(), "lovelace ADA", "ada l", "ada lov", "babbage", "engines analyt"],
                &[1001],
            ),
            (
                &[
                    "ada.l@example.com",
                    "ada.l tea-1",
                    "TEA1",
                    "sw1a1aa",
                    "SW1A 1AA",
                    "ada w1u 3bw",
                    "#1001 ada",
                ],
                &[1001],
            ),
            (
                &[
                    "1002",
                    "muller marie",
                    "anne-marie 10115",
                    "1z999aa10123",
                    "1Z 999 AA1 0123",
                    "1z999",
                    "1z999 anne",
                ],
                &[1002],
            ),
            (&["山田", "太郎", "山田太郎", "太郎 山田", "田", "100-1001"], &[1003]),
            (&["1001", "@example.com", "example.c"], &[1003, 1001]),
            (&["e", "example", " "], &[1003, 1002, 1001]),
            (
                &[
                    "lov ada",
                    "ada müller",
                    "tea-2",
                    "#1004",
                    "01001",
                    "1002 ada",
                    "\"*",
                    "ada OR anne",
                    "'; --",
                    "\0",
                ],
                &[],
            ),
        ];
        for (searches, expected) in cases {
            for q in searches {
                assert_eq!(numbers(db, &json!({"q": q})), expected, "{q}");
            }
        }
        Ok(())
    });
    found.await.unwrap();
    bench.desk.harness.ok(EraseOrders { orders: vec![ada] });
    let left = bench.read(|db| Ok(["lovelace", "lo", "tea-1"].map(|q| numbers(db, &json!({"q": q})).len())));
    assert_eq!(left.await.unwrap(), [0, 0, 1]);
}

/// Fills a shop with orders in several states, currencies and countries.
fn busy_shop(random: &mut StdRng) -> (Bench, Vec<Order>) {
    let mut bench = Bench::new();
    bench.desk.sell("BIG-1", 100, 1_000, Backorder::Refuse);
    let mut ids = Vec::new();
    for turn in 0..60 {
        let name = if turn % 7 == 0 { "Grace Hopper" } else { "Ada Lovelace" };
        let country = ["DE", "DE", "FR"].choose(random).unwrap();
        let id = place(
            &mut bench,
            "BIG-1",
            &format!("buyer{turn}@example.com"),
            address(name, "10115", country),
            None,
        );
        if turn % 5 > 0 {
            bench.desk.pay(id);
        }
        if turn % 5 > 2 {
            ship(&mut bench, id, &format!("T{turn}"));
        }
        if turn % 20 == 4 {
            bench.desk.harness.ok(RequestRefund { payment: PaymentId::of(id, 1), amount: None });
            bench
                .desk
                .observe(refund_report(RefundId::of(id, 1), RefundStatus::Failed, 100), Source::Webhook);
        }
        bench.desk.harness.pass_millis(1_000);
        ids.push(id);
    }
    let mut all = Vec::new();
    for id in ids {
        let mut order = bench.desk.order(id);
        order.currency = ["EUR", "EUR", "USD"].choose(random).unwrap().parse().unwrap();
        order.totals.total = random.random_range(1..=10) * 10;
        bench.desk.write::<Orders>(&id, &order);
        all.push(order);
    }
    (bench, all)
}

#[tokio::test]
async fn any_mix_of_filters_gives_the_orders_that_match() {
    let mut random = StdRng::seed_from_u64(1);
    let (bench, all) = busy_shop(&mut random);
    let from = all[10].created_at;
    let until = all[50].created_at;
    let compared = bench.read(move |db| {
        let shipped_to =
            |order: &Order| order.personal.as_ref().unwrap().reveal().shipping_address.clone().unwrap();
        let filters: [(Value, Accepts<'_>); 12] = [
            (json!({"status": "open"}), &|order| order.status.as_str() == "open"),
            (json!({"payment_status": "paid, refunded"}), &|order| json!(order.payment_status()) == "paid"),
            (json!({"fulfilment_status": "unfulfilled,partial"}), &|order| order.fulfilments.is_empty()),
            (json!({"refund": "failed"}), &|order| !order.refunds.is_empty()),
            (json!({"country": "deu"}), &|order| shipped_to(order).country == "DE"),
            (json!({"currency": "EUR"}), &|order| order.currency.as_str() == "EUR"),
            (json!({"total[gte]": "30", "total[lte]": "50", "currency": "EUR"}), &|order| {
                order.currency.as_str() == "EUR" && (30..=50).contains(&order.totals.total)
            }),
            (json!({"created_at[gte]": from}), &|order| order.created_at >= from),
            (json!({"created_at[lt]": until}), &|order| order.created_at < until),
            (json!({"q": "hopper"}), &|order| shipped_to(order).name == "Grace Hopper"),
            (json!({"q": "buyer1"}), &|order| order.number == 1002 || (1011..=1020).contains(&order.number)),
            (json!({"q": "buy"}), &|_| true),
        ];
        for round in 0..120 {
            let sort = ["created_at", "-created_at", "-number", "total", "-total"][round % 5];
            let mut parameters = json!({"sort": sort});
            let mut expected = all.iter().collect::<Vec<_>>();
            for (filter, accepts) in filters.sample(&mut random, round % 4) {
                if filter.get("q").is_none() || parameters.get("q").is_none() {
                    parameters.as_object_mut().unwrap().extend(filter.as_object().unwrap().clone());
                    expected.retain(|order| accepts(order));
                }
            }
            expected.sort_by_key(|order| if sort.ends_with("total") { order.totals.total } else { 0 });
            if sort.starts_with('-') {
                expected.reverse();
            }
            let expected: Vec<_> = expected.iter().map(|order| order.number).collect();
            assert_eq!(numbers(db, &parameters), expected, "{parameters}");
        }
        Ok(())
    });
    compared.await.unwrap();
}

/// Returns the plans of all statements that a list runs.
fn plans<T>(list: Result<T, Error>) -> String {
    assert!(list.is_ok(), "{:?}", list.err());
    PLANS.take().join("\n")
}

#[tokio::test]
async fn a_surname_that_starts_many_email_addresses_is_still_a_prefix() {
    let mut bench = Bench::new();
    let common = (0..25).map(|number| ("Ada Lovelace", format!("lovelace{number}@example.com")));
    let rare =
        ["Ada Lovelaces", "Eve Lovelacey", "Ada Loveland"].map(|name| (name, "a@example.com".to_owned()));
    for (name, email) in common.chain(rare) {
        let mut order = lines(&[("CUP-1", 1)]);
        order.personal.0.email = email;
        order.personal.0.shipping_address = Some(Address {
            line1: "1 Main Street".into(),
            city: "Berlin".into(),
            ..address(name, "10115", "DE")
        });
        bench.desk.place(order);
    }
    let found = bench.read(|db| {
        Ok(["lovelace", "ada lovelace", "eve lovelace"].map(|q| numbers(db, &json!({"q": q})).len()))
    });
    assert_eq!(found.await.unwrap(), [27, 26, 1]);
}

#[tokio::test]
async fn lists_read_the_indexes_that_were_made_for_them() {
    let (bench, all) = busy_shop(&mut StdRng::seed_from_u64(1));
    let from = all[10].created_at;
    let wrong = bench.read(move |db| {
        const STATE: &str =
            "COVERING INDEX orders_4 (currency=? AND status=? AND payment_status=? AND fulfilment_status=?";
        const LOOKUP: &str = "COVERING INDEX orders_3 (number=?)";
        let customer = shop::ids::CustomerId([1; 16]);
        let of_orders = |parameters| plans(orders(db, &query(&parameters)));
        let of_customers = |parameters| plans(customers(db, &query(&parameters)));
        let of_products = |parameters| plans(products(db, &query(&parameters)));
        let of_stock = |parameters| plans(stock(db, &query(&parameters)));
        // The plans, a step that they must have, and whether they may sort.
        let cases = [
            (of_orders(json!({"payment_status": "disputed", "count": true})), STATE, true),
            (
                of_orders(json!({"currency": "JPY", "created_at[gte]": from})),
                "fulfilment_status=? AND number>?)",
                true,
            ),
            (of_orders(json!({"q": "hopper", "payment_status": "paid"})), LOOKUP, false),
            (of_orders(json!({"q": "example.com", "count": true})), "order_words VIRTUAL TABLE", false),
            (of_orders(json!({"country": "fr"})), "COVERING INDEX orders_5 (country=?)", false),
            (of_orders(json!({"customer_id": customer})), "orders_2 (customer_id=?)", false),
            (of_orders(json!({"refund": "to_send"})), "order_marks_0 (mark=?)", false),
            (of_orders(json!({"created_at[gte]": from})), "COVERING INDEX orders_3 (number>?)", false),
            (of_orders(json!({"sort": "-total"})), "COVERING INDEX orders_6", false),
            (of_orders(json!({"sort": "total", "q": "example"})), "INDEX orders_6", true),
            (
                of_orders(json!({"currency": "EUR", "total[gte]": "100", "sort": "total"})),
                "COVERING INDEX orders_6 (total>?)",
                false,
            ),
            (of_products(json!({"low_stock": true})), "SCAN admin_low_stock", false),
            (of_products(json!({"out_of_stock": true})), "SCAN admin_sold_out", false),
            (of_products(json!({"tag": "green"})), "admin_product_tags_0 (tag=?)", false),
            (of_products(json!({"category": "tea"})), "product_categories_0 (category=?)", false),
            (of_stock(json!({"q": "big"})), "SEARCH stock USING PRIMARY KEY (sku=?)", false),
            (of_stock(json!({"in_use": false})), "SEARCH stock USING PRIMARY KEY (sku=?)", false),
            (of_customers(json!({"country": "DE"})), "customers_2 (country=?)", false),
            (of_customers(json!({"email": "a@example.com"})), "customers_0 (email=?)", true),
            (of_products(json!({"status": "draft"})), "products_0 (status=?)", false),
            (of_products(json!({"vendor": "Acme"})), "products_1 (vendor=?)", false),
            (of_products(json!({"sort": "-title"})), "INDEX products_2", false),
            (of_products(json!({"sort": "updated_at"})), "INDEX products_3", false),
            (
                of_orders(json!({"sort": "updated_at", "updated_at[gte]": from})),
                "orders_7 (updated_at>?)",
                false,
            ),
            (
                of_customers(json!({"sort": "-updated_at", "updated_at[lt]": from})),
                "customers_3 (updated_at<?)",
                false,
            ),
        ];
        let is_wrong = |(plan, step, may_sort): &(String, &str, bool)| {
            !plan.contains(step) || !may_sort && plan.contains("TEMP B-TREE") || plan.contains("AUTOMATIC")
        };
        Ok(cases.into_iter().filter(is_wrong).collect::<Vec<_>>())
    });
    assert_eq!(wrong.await.unwrap(), []);
}

#[tokio::test]
async fn a_query_that_makes_no_sense_is_refused() {
    let (bench, _) = busy_shop(&mut StdRng::seed_from_u64(1));
    let refused = bench.read(|db| {
        let cursor = orders(db, &query(&json!({"sort": "total"})))?.next_cursor.unwrap();
        assert!(cursor.key::<OrderId>().is_err());
        for (parameters, start) in [
            (json!({"sort": "-total", "cursor": cursor}), "cursor: "),
            (json!({"q": "ada", "cursor": Cursor::at(&OrderId([1; 16]))}), "cursor: "),
            (json!({"total[gte]": "100"}), "currency: "),
            (json!({"total[gte]": "2", "total[lte]": "1", "currency": "EUR"}), "total[gte]: "),
            (json!({"country": "Germany"}), "country: `Germany`"),
            (json!({"q": "a".repeat(257)}), "q: "),
        ] {
            let error = orders(db, &query(&parameters)).unwrap_err().to_string();
            assert!(error.starts_with(start), "{parameters}: {error}");
        }
        Ok(())
    });
    refused.await.unwrap();
    assert!(serde_json::from_value::<OrdersQuery>(json!({"total[gte]": "50.00"})).is_err());
}

/// Returns the items of a list, after checking that pages of one item, the count and the stream agree.
macro_rules! items {
    ($page:ident, $each:ident, $db:expr, $parameters:expr) => {{
        let mut parameters = $parameters;
        let mut streamed = Vec::new();
        let mut paged = Vec::new();
        $each($db, &query(&parameters), |item| {
            streamed.push(item);
            Ok(())
        })
        .unwrap();
        (parameters["limit"], parameters["count"]) = (json!(1), json!(true));
        for _ in 0..streamed.len().max(1) {
            let page = $page($db, &query(&parameters)).unwrap();
            assert_eq!(page.count, Some(streamed.len() as u64), "{parameters}");
            paged.extend(page.data);
            parameters["cursor"] = json!(page.next_cursor);
        }
        assert_eq!((&paged, &parameters["cursor"]), (&streamed, &Value::Null), "{parameters}");
        paged
    }};
}

#[tokio::test]
async fn customers_products_and_stock_are_searched_and_filtered() {
    let mut bench = Bench::new();
    bench.desk.harness.pass_millis(1_000);
    let later = bench.desk.harness.now();
    let mut content = tea("eclair", "ECL-7-XL");
    content.title = "an Éclair".into();
    content.vendor = Some("Acme".into());
    content.status = catalog::Status::Draft;
    content.category = Some("cakes".parse().unwrap());
    content.category_title = Some("Cakes".into());
    content.variants[0].details.barcode = Some("4006381333931".into());
    bench.desk.harness.ok(CreateProduct { content });
    for (email, name, country) in
        [("a@example.com", "Zoë Ångström", "SE"), ("b@example.com", "Zoe Smith", "GB")]
    {
        let mut personal = personal(email);
        personal.0.name = Some(name.into());
        personal.0.addresses = vec![address("Home", "1", country)];
        bench.desk.harness.pass_millis(1_000);
        bench.desk.harness.ok(CreateCustomer { owner: None, personal });
    }
    let checked = bench.read(move |db| {
        let db = &*db;
        for (parameters, expected) in [
            (json!({"q": "zoe"}), "b a"),
            (json!({"q": "example.com", "sort": "created_at", "created_at[gte]": later}), "a b"),
            (json!({"q": "angstrom z"}), "a"),
            (json!({"q": "zoe", "country": "uk"}), "b"),
            (json!({"email": "A@example.com"}), "a"),
            (json!({"created_at[lt]": later}), ""),
        ] {
            let ids = items!(customers, each_customer, db, parameters.clone());
            let select = "SELECT substr(email, 1, 1) FROM customers WHERE id = ?";
            let found: Vec<String> = ids.iter().map(|id| column(db, select, id)).collect();
            assert_eq!(found.join(" "), expected, "{parameters}");
        }
        for (parameters, expected) in [
            (json!({"q": "eclair"}), "eclair"),
            (json!({"q": "ecl-7", "status": "draft", "category": "cakes"}), "eclair"),
            (json!({"q": "4006381333931", "vendor": "ACME"}), "eclair"),
            (json!({"q": "pot-1 green", "category": "tea", "low_stock": false}), "pot-1"),
            (json!({"low_stock": true}), "cup-1"),
            (json!({"out_of_stock": true, "status": "published"}), "cup-1"),
            (json!({"out_of_stock": true, "q": "eclair"}), "eclair"),
            (json!({"out_of_stock": false, "q": "pot-1"}), "pot-1"),
            (json!({"out_of_stock": false, "status": "draft"}), ""),
            (json!({"q": "tea", "low_stock": true, "sort": "title"}), "cup-1"),
            (json!({"category": "cakes", "status": "published"}), ""),
            (json!({"created_at[gte]": later, "sort": "-updated_at"}), "eclair"),
        ] {
            let ids = items!(products, each_product, db, parameters.clone());
            let found: Vec<String> =
                ids.iter().map(|id| column(db, "SELECT slug FROM products WHERE id = ?", id)).collect();
            assert_eq!(found.join(" "), expected, "{parameters}");
        }
        let by_title = items!(products, each_product, db, json!({"sort": "title"}));
        assert_eq!(column::<String>(db, "SELECT slug FROM products WHERE id = ?", by_title[0]), "eclair");
        for (parameters, expected) in [
            (json!({}), "CUP-1 POT-1 TEA-1"),
            (json!({"low": true}), "CUP-1"),
            (json!({"low": false, "q": "t-"}), "POT-1"),
            (json!({"sku": "tea-1"}), "TEA-1"),
        ] {
            let keys = items!(stock, each_stock, db, parameters.clone());
            let found: Vec<_> = keys.iter().map(|(sku, _)| sku.as_str()).collect();
            assert_eq!(found.join(" "), expected, "{parameters}");
        }
        Ok(())
    });
    checked.await.unwrap();
}

/// Changes the product that has a SKU.
fn edit(bench: &mut Bench, name: &str, change: impl FnOnce(&mut catalog::Content)) {
    let harness = &mut bench.desk.harness;
    let id = catalog::sku(&harness.view(), &sku(name)).unwrap().unwrap().product;
    let product = catalog::product(&harness.view(), id).unwrap().unwrap();
    let mut content = product.content();
    change(&mut content);
    harness.ok(catalog::UpdateProduct { id, if_revision: product.revision, content });
}

#[tokio::test]
async fn low_products_follow_orders_and_variants() {
    async fn low(bench: &Bench) -> String {
        let found = bench.read(|db| {
            let db = &*db;
            let ids = items!(products, each_product, db, json!({"low_stock": true, "sort": "created_at"}));
            let mut slugs: Vec<String> =
                ids.iter().map(|id| column(db, "SELECT slug FROM products WHERE id = ?", id)).collect();
            slugs.sort();
            Ok(slugs.join(" "))
        });
        found.await.unwrap()
    }

    let mut bench = Bench::new();
    bench.desk.harness.active_version = VERSIONS.most;
    assert_eq!(low(&bench).await, "cup-1");
    bench.desk.place(lines(&[("TEA-1", 10)]));
    assert_eq!(low(&bench).await, "cup-1 tea-1");
    edit(&mut bench, "CUP-1", |content| content.variants[0].details.tracks_stock = false);
    assert_eq!(low(&bench).await, "tea-1");
    bench.desk.harness.ok(SetStock { sku: sku("TEA-1"), location: None, on_hand: 99, if_on_hand: None });
    assert_eq!(low(&bench).await, "");
}

async fn skus(bench: &Bench, parameters: Value) -> String {
    let found = bench.read(move |db| Ok(items!(stock, each_stock, db, parameters))).await.unwrap();
    Vec::from_iter(found.iter().map(|(sku, _)| sku.as_str())).join(" ")
}

#[tokio::test]
async fn stock_is_found_by_any_part_of_few_or_many_skus() {
    let mut bench = Bench::new();
    bench.desk.harness.active_version = VERSIONS.most;
    bench.catch_up().await;
    for name in ["TEA-2", "TEA-3", "TEA-4", "TEA-5", "ABC-BCD"] {
        bench.desk.sell(name, 100, 1, Backorder::Refuse);
    }
    bench.desk.rename("POT-1", "Ö-POT\"1");
    for (q, expected) in [
        ("tea", "TEA-1 TEA-2 TEA-3 TEA-4 TEA-5"),
        ("ea-3", "TEA-3"),
        ("4 Tea", "TEA-4"),
        ("p", "CUP-1 POT-1 Ö-POT\"1"),
        ("Ö-p t\"1", "Ö-POT\"1"),
        ("ö-p", ""),
        ("abcd", ""),
        ("tea\0x", ""),
        ("nothing", ""),
    ] {
        assert_eq!(skus(&bench, json!({"q": q})).await, expected, "{q}");
    }
}

#[tokio::test]
async fn stock_is_in_use_while_its_variant_and_its_location_are() {
    let mut bench = Bench::new();
    bench.desk.harness.active_version = VERSIONS.most;
    let unused = || json!({"in_use": false});
    assert_eq!(skus(&bench, unused()).await, "");
    edit(&mut bench, "TEA-1", |content| content.status = catalog::Status::Archived);
    edit(&mut bench, "POT-1", |content| content.variants[0].details.tracks_stock = false);
    assert_eq!(skus(&bench, unused()).await, "POT-1 TEA-1");
    edit(&mut bench, "TEA-1", |content| content.status = catalog::Status::Draft);
    assert_eq!(skus(&bench, json!({"in_use": true})).await, "CUP-1 TEA-1");

    let harness = &mut bench.desk.harness;
    harness.ok(CreateLocation { name: "Attic".into() });
    let id = harness.view().get::<Locations>(&()).unwrap().unwrap().locations[1].id;
    harness.ok(SetStock { sku: sku("CUP-1"), location: Some(id), on_hand: 1, if_on_hand: None });
    harness.ok(UpdateLocation { id, if_revision: 0, name: "Attic".into(), address: None, is_closed: true });
    assert_eq!(skus(&bench, unused()).await, "CUP-1 POT-1");
}

#[tokio::test]
async fn a_sale_has_all_its_products_and_the_range_of_their_prices() {
    let mut bench = Bench::new();
    let now = bench.desk.harness.now();
    for (slug, amount) in [("a", 700), ("b", 500)] {
        let mut content = tea(slug, slug);
        let rules = json!([
            {"list": "spring", "price": {"amount": amount, "currency": "EUR"}},
            {"list": "summer", "price": {"amount": 1, "currency": "EUR"}, "from": now.plus_millis(3_600_000)},
            {"list": "trade", "price": {"amount": 1, "currency": "EUR"}, "group": "trade"},
        ]);
        content.variants[0].details.price_rules = query(&rules);
        bench.desk.harness.ok(CreateProduct { content });
    }
    let found = bench.read(move |db| {
        let list = |state| {
            let currency = shop::Currency::EUR;
            sales(
                db,
                &SalesQuery { name: String::new(), state, now, currency, most_sales: 9, most_products: 1 },
            )
        };
        Ok((list(None)?, list(Some(PromotionState::Scheduled))?))
    });
    let (all, scheduled) = found.await.unwrap();
    assert_eq!(Vec::from_iter(all.iter().map(|sale| sale.list.as_str())), ["spring", "summer"]);
    assert_eq!((all[0].lowest.amount, all[0].highest, all[0].from), (500, 700, None));
    assert_eq!((all[0].product_count, all[0].products.len()), (2, 1));
    assert_eq!(Vec::from_iter(scheduled.iter().map(|sale| sale.from)), [Some(now.plus_millis(3_600_000))]);
}

#[tokio::test]
async fn the_count_of_a_sale_follows_its_products() {
    async fn counts(bench: &Bench) -> Vec<u64> {
        let now = bench.desk.harness.now();
        let currency = shop::Currency::EUR;
        let query =
            SalesQuery { name: String::new(), state: None, now, currency, most_sales: 9, most_products: 1 };
        let found = bench.read(move |db| sales(db, &query)).await.unwrap();
        found.iter().map(|sale| sale.product_count).collect()
    }

    let mut bench = Bench::new();
    assert!(counts(&bench).await.is_empty());
    let rules =
        ["EUR", "CHF"].map(|code| json!({"list": "spring", "price": {"amount": 1, "currency": code}}));
    let mut ids = Vec::new();
    for slug in ["a", "b"] {
        let mut content = tea(slug, slug);
        content.status = catalog::Status::Draft;
        content.variants[0].details.price_rules = query(&json!(rules));
        ids.push(catalog::fixtures::create(&mut bench.desk.harness, content).0);
    }
    assert_eq!(counts(&bench).await, [2]);
    bench.desk.harness.ok(catalog::DeleteProduct { id: ids[0], if_revision: None });
    assert_eq!(counts(&bench).await, [1]);
    bench.desk.harness.ok(catalog::DeleteProduct { id: ids[1], if_revision: None });
    assert!(counts(&bench).await.is_empty());
}

#[tokio::test]
async fn a_page_of_a_frequent_word_is_found_without_sorting_its_matches() {
    let mut bench = Bench::new();
    for (number, name) in ["Zoe", "Eve", "Zoe", "Eve"].into_iter().enumerate() {
        let mut personal = personal(&format!("{number}@example.com"));
        personal.0.name = Some(name.into());
        bench.desk.harness.pass_millis(1_000);
        bench.desk.harness.ok(CreateCustomer { owner: None, personal });
    }
    let found = bench.read(|db| {
        let db = &*db;
        let plan = plans(customers(db, &query(&json!({"q": "zoe", "limit": 1}))));
        let ids = items!(customers, each_customer, db, json!({"q": "zoe"}));
        let select = "SELECT email FROM customers WHERE id = ?";
        let emails: Vec<String> = ids.iter().map(|id| column(db, select, id)).collect();
        Ok((plan, emails))
    });
    let (plan, emails) = found.await.unwrap();
    assert_eq!(emails, ["2@example.com", "0@example.com"]);
    assert!(plan.contains("sqlite_autoindex_customers_1") && !plan.contains("TEMP B-TREE"), "{plan}");
}
