//! Tax from the shop's own rates.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use shop::Actor;
use shop::pricing::SetTax;
use shopnode_api_types::merge_patch;

use super::{Shop, due, each, eur, id, to};
use crate::Harness;

/// Returns the settings of a shop with one rate.
fn at(home: &str, percent: &str, is_gross: bool, shipping: &str) -> Value {
    let rate = json!({"area": home, "name": "Tax", "percent": percent, "shipping": shipping});
    json!({"home": home, "prices_include_tax": is_gross, "rates": [rate]})
}

fn two_rates(home: &str, standard: &str, food: &str) -> Value {
    let mut table = at(home, standard, true, "as_goods");
    table["rates"] =
        json!([table["rates"][0], {"area": home, "category": "food", "name": "Tax", "percent": food}]);
    table
}

#[tokio::test]
async fn tax_is_rounded_once_for_a_rate() {
    for (home, currency, percent, is_gross, lines, expected, per_line) in [
        ("DE", "EUR", "19", true, &[(2499, 2)][..], (798, 4998), 798),
        ("GB", "GBP", "20", true, &[(3823, 10)], (6372, 38_230), 6372),
        ("PL", "PLN", "23", false, &[(250, 1); 4], (230, 1230), 232),
        ("JP", "JPY", "8", false, &[(333, 1); 3], (80, 1079), 81),
        ("BH", "BHD", "10", false, &[(4995, 2)], (999, 10_989), 999),
        ("TN", "TND", "19", false, &[(12_345, 1)], (2346, 14_691), 2346),
    ] {
        let shop = Shop::open(Harness::new(), currency, lines).await;
        let table = at(home, percent, is_gross, "taxed");
        shop.tax(table.clone()).await;
        assert_eq!(due(&shop.order(to(home)).await), expected, "{home}");
        shop.tax(merge_patch(table, json!({"round_per_line": true}))).await;
        assert_eq!(due(&shop.order(to(home)).await).0, per_line, "{home}");
    }
}

#[tokio::test]
async fn discounts_and_shipping_are_spread_over_the_rates() {
    let mut shop = Shop::with(&[]).await;
    shop.add(1780, 1, json!({"tax_category": "food"})).await;
    shop.add(1490, 1, json!({})).await;
    shop.tax(two_rates("DE", "19", "7")).await;
    shop.ship_for(490).await;
    shop.promote("ten", json!({"kind": "order_percentage", "percent": "10", "code": "TEN"})).await;
    let order = shop.order(json!({"codes": ["TEN"]})).await;
    assert_eq!((due(&order), each(&order["lines"], "/discount/amount")), ((372, 3433), json!([178, 149])));
    let taxes = &order["pricing"]["taxes"];
    assert_eq!((each(taxes, "/amount"), each(taxes, "/net")), (json!([122, 250]), json!([1747, 1314])));
    shop.promote("all", json!({"kind": "order_percentage", "percent": "100"})).await;
    assert_eq!(due(&shop.order(json!({"lines": [shop.lines[0]]})).await), (32, 490));

    let mut shop = Shop::with(&[(10_000, 1)]).await;
    shop.add(10_000, 1, json!({"tax_category": "zero"})).await;
    shop.tax(json!({"home": "FR"})).await;
    shop.promote("fifty", json!({"kind": "order_amount", "amounts": [eur(5000)]})).await;
    assert_eq!(due(&shop.order(to("FR")).await), (1250, 15_000));
}

#[tokio::test]
async fn shipping_may_be_net_or_free_beside_gross_goods() {
    let shop = Shop::with(&[(4500, 1), (4900, 1)]).await;
    shop.tax(json!({"home": "NL", "net_shipping": true})).await;
    shop.ship_for(496).await;
    let order = shop.order(to("NL")).await;
    assert_eq!((&order["pricing"]["shipping"]["tax"], due(&order).1), (&json!(104), 10_000));

    let shop = Shop::with(&[(5000, 1)]).await;
    shop.tax(json!({})).await;
    shop.ship_for(490).await;
    shop.promote("free", json!({"kind": "free_shipping", "code": "FREE"})).await;
    assert_eq!(due(&shop.order(json!({"codes": ["FREE"]})).await), (798, 5000));
}

#[tokio::test]
async fn the_destination_decides() {
    let shop = Shop::with(&[(11_900, 1)]).await;
    let later = json!({"area": "GB", "from": "2200-01-01T00:00:00Z"});
    let same_net = json!({"one_stop_shop": true, "same_net": true, "registrations": [{"area": "CH"}, {"area": "ES"}, later]});
    for (settings, place, reason, expected) in [
        (&json!({}), "FR", "origin", (1900, 11_900)),
        (&json!({}), "NO", "export", (0, 11_900)),
        (&json!({"net_currencies": ["EUR"]}), "DE", "destination", (2261, 14_161)),
        (&json!({"one_stop_shop": true}), "FR", "destination", (1983, 11_900)),
        (&same_net, "FR", "destination", (2000, 12_000)),
        (&same_net, "CH", "destination", (810, 10_810)),
        (&same_net, "GB/bt1 1aa", "destination", (2000, 12_000)),
        (&same_net, "GB/SW1A 1AA", "export", (0, 10_000)),
        (&same_net, "ES/ES 35001", "export", (0, 10_000)),
        (&same_net, "DE/27498", "export", (0, 10_000)),
    ] {
        shop.tax(settings.clone()).await;
        let order = shop.order(to(place)).await;
        assert_eq!(
            (&order["pricing"]["lines"][0]["tax_reason"], due(&order)),
            (&json!(reason), expected),
            "{place}"
        );
    }
    let exempt = shop.customer(json!({"tax_exemptions": [{"area": "DE"}]})).await;
    let order = shop.order(exempt.clone()).await;
    assert_eq!((due(&order), &order["tax_in_prices"]), ((0, 10_000), &eur(1900)));
    assert_eq!(due(&shop.order(merge_patch(exempt, to("FR"))).await), (2000, 12_000));
}

#[tokio::test]
async fn a_pickup_is_taxed_at_the_shop_and_a_download_where_the_buyer_lives() {
    let mut shop = Shop::with(&[(10_000, 1)]).await;
    shop.add(10_000, 1, json!({"needs_shipping": false})).await;
    shop.tax(json!({"prices_include_tax": false, "one_stop_shop": true})).await;
    shop.change(
        "PUT /admin/v1/shipping",
        json!({"methods": [{"name": "counter", "pickup_at": "DE", "price": eur(0)}]}),
    )
    .await;
    let order = shop
        .order(merge_patch(
            to("FR"),
            json!({"shipping_method": "counter", "billing_address": {"country": "HU"}}),
        ))
        .await;
    assert_eq!(each(&order["lines"], "/tax/amount"), json!([1900, 2700]));

    // Without a billing address, the buyer lives at the shipping address. That also holds for items that staff add.
    let order = shop.order(merge_patch(to("FR"), json!({"shipping_method": "counter"}))).await;
    let path = format!("/admin/v1/orders/{}", id(&order));
    shop.change(&format!("POST {path}/edits"), json!({"add": [shop.lines[1]]})).await;
    assert_eq!(each(&shop.get(&path).await["lines"], "/tax/amount"), json!([1900, 2000, 2000]));
}

#[tokio::test]
async fn each_state_taxes_shipping_in_its_way() {
    let shop = Shop::open(Harness::new(), "USD", &[(5999, 1)]).await;
    shop.ship_for(599).await;
    let rates = json!([
        {"area": "US-TX", "name": "Tax", "percent": "8.25", "shipping": "taxed"},
        {"area": "US-CA", "name": "Tax", "percent": "7.25", "shipping": "exempt"},
        {"area": "US-CA/900", "name": "Tax", "percent": "9.5", "shipping": "exempt"},
        {"area": "US-NY", "name": "Tax", "percent": "4"},
    ]);
    shop.tax(json!({"home": "US-TX", "prices_include_tax": false, "rates": rates, "registrations": [{"area": "US-CA"}]})).await;
    for (place, expected) in
        [("US-tx", (544, 7142)), ("US-California/90012-1234", (570, 7168)), ("US-NY", (0, 6598))]
    {
        assert_eq!(due(&shop.order(to(place)).await), expected, "{place}");
    }
    shop.refuses(to("US-Texs"), "invalid_value").await;
    shop.refuses(to("US-CA"), "invalid_value").await;

    let mut shop = Shop::open(Harness::new(), "USD", &[(6000, 1)]).await;
    shop.add(4000, 1, json!({"tax_category": "exempt"})).await;
    shop.ship_for(1000).await;
    shop.tax(at("US-IN", "7", false, "as_goods")).await;
    assert_eq!(due(&shop.order(to("US-IN")).await), (462, 11_462));
}

#[tokio::test]
async fn each_of_two_taxes_is_rounded_by_itself() {
    let shop = Shop::open(Harness::new(), "CAD", &[(10_000, 1)]).await;
    shop.tax(json!({"home": "CA-QC", "prices_include_tax": false})).await;
    let order = shop.order(to("CA-Québec")).await;
    assert_eq!((each(&order["pricing"]["taxes"], "/amount"), due(&order).1), (json!([500, 998]), 11_498));
    assert_eq!(due(&shop.order(to("CA-BC")).await).0, 500, "the shop is not registered for PST");

    let mut shop = Shop::open(Harness::new(), "JPY", &[(550, 1)]).await;
    shop.add(1080, 3, json!({"tax_category": "food"})).await;
    shop.tax(two_rates("JP", "10", "8")).await;
    let order = shop.order(to("JP")).await;
    assert_eq!((each(&order["pricing"]["taxes"], "/amount"), due(&order).1), (json!([240, 50]), 3790));
}

#[tokio::test]
async fn a_rate_counts_from_its_date_and_an_order_keeps_its_own() {
    let shop = Shop::with(&[(10_000, 1)]).await;
    let rate = |percent: &str, year: u32| json!({"area": "DE", "name": "VAT", "percent": percent, "from": format!("{year}-01-01T00:00:00Z")});
    shop.tax(
        json!({"prices_include_tax": false, "rates": [rate("16", 1998), rate("25", 2200), rate("19", 2007)]}),
    )
    .await;
    let order = shop.order(json!({})).await;
    assert_eq!(due(&order), (1900, 11_900));
    assert_eq!(shop.harness.admin("DELETE /admin/v1/tax", &[], "").await.status, 204);
    assert_eq!(shop.total().await, 10_000);
    assert_eq!(shop.get(&format!("/admin/v1/orders/{}", id(&order))).await, order);
}

#[tokio::test]
async fn no_change_leaves_a_category_without_a_rate() {
    let mut shop = Shop::with(&[]).await;
    shop.add(10_700, 1, json!({"tax_category": "food"})).await;
    let refusal = async |line: &str, body: Value| {
        let problem = shop.send(line, body).await.expect(422);
        problem["errors"][0]["pointer"].as_str().unwrap().to_owned()
    };
    let mut table = two_rates("DE", "19", "7");
    assert_eq!(refusal("PUT /admin/v1/tax", at("DE", "19", true, "as_goods")).await, "/rates");
    shop.tax(table.clone()).await;

    table["registrations"] = json!([{"area": "FR"}]);
    let french = json!({"area": "FR", "name": "Tax", "percent": "20"});
    table["rates"].as_array_mut().unwrap().push(french.clone());
    assert_eq!(refusal("PUT /admin/v1/tax", table.clone()).await, "/rates");
    let reduced = merge_patch(french, json!({"category": "food", "percent": "5.5"}));
    table["rates"].as_array_mut().unwrap().push(reduced);
    shop.tax(table).await;
    assert_eq!(due(&shop.order(to("FR")).await), (558, 10_700));

    let variant = json!({"sku": "BOOK", "prices": [eur(100)], "details": {"tax_category": "books"}});
    let book = json!({"title": "Book", "variants": [variant]});
    assert_eq!(refusal("POST /admin/v1/products", book).await, "/variants/0/details/tax_category");
    let method = json!({"name": "post", "zone": ["*"], "price": eur(490), "tax_category": "books"});
    assert_eq!(
        refusal("PUT /admin/v1/shipping", json!({"methods": [method]})).await,
        "/methods/0/tax_category"
    );
}

#[tokio::test]
async fn a_shop_with_an_old_gap_keeps_selling_and_is_asked() {
    let mut shop = Shop::with(&[]).await;
    shop.add(10_700, 1, json!({"tax_category": "food"})).await;
    let table = at("DE", "19", true, "as_goods");
    store_tax(&shop, table.clone()).await;
    assert_eq!(due(&shop.order(json!({})).await), (1708, 10_700));
    assert_eq!(each(&shop.findings().await, "/subject"), json!(["food"]));
    shop.tax(merge_patch(table, json!({"same_net": true}))).await;
    shop.tax(two_rates("DE", "19", "7")).await;
    assert_eq!(shop.findings().await, json!([]));
}

/// Stores a table as an earlier release did, without today's checks and defaults.
async fn store_tax(shop: &Shop, table: Value) {
    let command = SetTax { table: serde_json::from_value(table).unwrap() };
    let app = &shop.harness.app;
    let deadline = Instant::now() + Duration::from_secs(60);
    assert!(app.submit_as(Actor::System, app.fresh_request().unwrap(), command, deadline).await.is_ok());
}

#[tokio::test]
async fn an_edit_keeps_the_exemption_of_its_order() {
    for (proof, reason) in [("certificate", "exempt_customer"), ("export", "export")] {
        let shop = Shop::with(&[(11_900, 1), (2380, 1)]).await;
        shop.tax(json!({})).await;
        let order = shop.order(json!({"lines": [shop.lines[0]]})).await;
        let path = format!("/admin/v1/orders/{}", id(&order));
        let correction = json!({"reason": "tax_correction", "proof": proof});
        shop.change(&format!("POST {path}/adjustments"), correction).await;
        shop.change(&format!("POST {path}/edits"), json!({"add": [shop.lines[1]]})).await;
        let edited = shop.get(&path).await;
        assert_eq!(due(&edited["lines"][1]), (0, 2000), "{proof}");
        assert_eq!(edited["pricing"]["lines"][1]["tax_reason"], reason);
    }
}

#[tokio::test]
async fn the_buyer_pays_vat_on_a_dear_parcel_at_the_british_border() {
    let shop = Shop::with(&[(15_000, 1), (100, 1)]).await;
    let table = json!({"home": "DE", "prices_include_tax": false, "registrations": [{"area": "GB"}]});
    shop.tax(table.clone()).await;
    shop.ship_for(1000).await;
    shop.refuses(to("GB"), "conflict").await;
    let rate = json!({"currency": "EUR", "tax_currency": "GBP", "rate": "0.9", "valid_from": "2020-01-01"});
    shop.change("PATCH /admin/v1/invoice-settings", json!({"exchange_rates": [rate]})).await;

    let at_limit = shop.order(merge_patch(to("GB"), json!({"lines": [shop.lines[0]]}))).await;
    let above = shop.order(to("GB")).await;
    assert_eq!([due(&at_limit), due(&above)], [(3200, 19_200), (0, 16_100)]);
    assert_eq!(due(&shop.order(to("GB/BT1 1AA")).await).0, 3220);

    let edits = |order: &Value| format!("POST /admin/v1/orders/{}/edits", id(order));
    let more = json!({"add": [shop.lines[1]]});
    shop.send(&edits(&at_limit), more.clone()).await.expect(409);
    shop.send(&edits(&above), json!({"remove": [{"line": 0, "quantity": 1}]})).await.expect(409);
    shop.change(&edits(&above), more).await;
    assert_eq!(due(&shop.get(&format!("/admin/v1/orders/{}", id(&above))).await), (0, 16_200));

    shop.tax(merge_patch(table.clone(), json!({"uk_importer": "seller"}))).await;
    shop.tax(table).await;
    assert_eq!(due(&shop.order(to("GB")).await).0, 3220);
}

#[tokio::test]
async fn a_shop_that_was_registered_in_britain_is_asked_who_imports() {
    let shop = Shop::with(&[(20_000, 1)]).await;
    let table = json!({"home": "DE", "prices_include_tax": false, "registrations": [{"area": "GB"}]});
    store_tax(&shop, table.clone()).await;
    shop.tax(table.clone()).await;
    let earlier = shop.order(to("GB")).await;
    assert_eq!(due(&earlier).0, 4000);
    assert!(shop.get("/admin/v1/cluster/findings").await.to_string().contains("uk_parcels_undecided"));

    shop.tax(merge_patch(table, json!({"uk_importer": "buyer"}))).await;
    let rate = json!({"currency": "EUR", "tax_currency": "GBP", "rate": "0.9", "valid_from": "2020-01-01"});
    shop.change("PATCH /admin/v1/invoice-settings", json!({"exchange_rates": [rate]})).await;
    let path = format!("/admin/v1/orders/{}", id(&earlier));
    shop.change(&format!("POST {path}/edits"), json!({"add": [shop.lines[0]]})).await;
    assert_eq!(due(&shop.get(&path).await).0, 8000);
}

#[tokio::test]
async fn the_explanation_of_net_shipping_names_a_new_rate() {
    let shop = Shop::with(&[(1000, 1)]).await;
    shop.ship_for(490).await;
    let from = shop.harness.app.health.shop_time().plus_millis(600_000);
    let mut table = at("DE", "19", false, "taxed");
    let next = json!({"area": "DE", "name": "Tax", "percent": "21", "shipping": "taxed", "from": from});
    table["rates"].as_array_mut().unwrap().push(next);
    shop.tax(table).await;
    let order = shop.order(json!({})).await;
    let path = format!("/admin/v1/orders/{}", id(&order));

    shop.harness.core.ahead_ms.store(600_000, Ordering::Relaxed);
    shop.change(&format!("POST {path}/mark-paid"), json!({})).await;
    let shipping = shop.get(&format!("{path}/price")).await["shipping"].to_string();
    assert!(shipping.contains("The tax rate has changed") && !shipping.contains("home tax"), "{shipping}");
}
