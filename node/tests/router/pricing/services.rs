//! VIES and the tax provider, as fakes that answer in the documented forms.

use axum::Router;
use axum::routing::{get, post};
use serde_json::{Value, json};
use shopnode_api_types::merge_patch;

use super::{Shop, due, each, to};
use crate::Harness;

/// Serves routes on loopback until the test ends, and returns their address.
pub(super) async fn serve(routes: Router) -> reqwest::Url {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap()).parse().unwrap();
    tokio::spawn(async { axum::serve(listener, routes).await });
    url
}

async fn vies(body: String) -> String {
    let asked: Value = serde_json::from_str(&body).unwrap();
    assert_eq!(
        [&asked["countryCode"], &asked["requesterMemberStateCode"], &asked["requesterNumber"]],
        ["FR", "DE", "123456789"]
    );
    let error = |code: &str| json!({"actionSucceed": false, "errorWrappers": [{"error": code}]}).to_string();
    match asked["vatNumber"].as_str().unwrap() {
        "100" => json!({"valid": true, "requestIdentifier": "WAPI1"}).to_string(),
        "200" => json!({"valid": false, "requestIdentifier": ""}).to_string(),
        "201" => error("INVALID_INPUT"),
        "301" => error("MS_UNAVAILABLE"),
        _ => std::future::pending().await,
    }
}

async fn calculate(form: String) -> String {
    let form = form.replace("%5B", "[").replace("%5D", "]");
    for field in [
        "line_items[0][amount]=900&",
        "line_items[1][tax_code]=txcd_00000000",
        "shipping_cost[amount]=500&",
        "[state]=TX&",
    ] {
        assert!(form.contains(field), "{field}: {form}");
    }
    // For other postal codes the sums do not agree.
    let amount = if form.contains("[postal_code]=78701") { 115 } else { 116 };
    let rate = json!({"country": "US", "state": "TX", "percentage_decimal": "8.25", "tax_type": "sales_tax"});
    let tax = json!({"amount": amount, "taxable_amount": 1400, "tax_rate_details": rate});
    json!({"id": "taxcalc_1", "shipping_cost": {"amount_tax": 41}, "tax_breakdown": [tax]}).to_string()
}

#[tokio::test]
async fn a_business_abroad_pays_no_tax_if_vies_knows_it() {
    let url = serve(Router::new().route("/", post(vies))).await;
    let mut shop =
        Shop::open(Harness::with(|config| config.tax.vies_url = Some(url)), "EUR", &[(11_900, 1)]).await;
    shop.add(0, 1, json!({"needs_shipping": false})).await;
    shop.tax(json!({"vat_id": "DE123456789"})).await;
    let business = |id: &str, place| merge_patch(to(place), json!({"vat_id": id}));
    let order = shop.order(business("fr 100", "FR")).await;
    assert_eq!(
        (due(&order), &order["pricing"]["vat_check"]["consultation_number"]),
        ((0, 10_000), &json!("WAPI1"))
    );
    assert_eq!(
        each(&order["pricing"]["lines"], "/tax_reason"),
        json!(["intra_community_supply", "reverse_charge"])
    );
    for (id, place, result) in [
        ("FR100", "DE", Some("valid")),
        ("DE100", "FR", None),
        ("FR200", "FR", Some("invalid")),
        ("FR201", "FR", Some("invalid")),
        ("FR301", "FR", Some("unavailable")),
        ("FR999", "FR", Some("unavailable")),
    ] {
        let order = shop.place(business(id, place)).await.expect(201);
        assert_eq!(
            (due(&order), order["pricing"]["vat_check"]["result"].as_str()),
            ((1900, 11_900), result),
            "{id}"
        );
    }
}

#[tokio::test]
async fn a_provider_s_tax_counts_if_its_sums_agree() {
    let lines = async || {
        json!({"data": [{"reference": "1", "amount_tax": 0}, {"reference": "0", "amount_tax": 74}]})
            .to_string()
    };
    let url = serve(
        Router::new()
            .route("/v1/tax/calculations", post(calculate))
            .route("/v1/tax/calculations/taxcalc_1/line_items", get(lines)),
    )
    .await;
    let key = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&key, "sk_test_1").unwrap();
    let harness = Harness::with(|config| {
        config.payments.stripe.base_url = Some(url);
        config.payments.stripe.key_file =
            Some(shopnode_base::config::SecretFile::new(key.path().to_str().unwrap()));
    });
    let mut shop = Shop::open(harness, "USD", &[(1000, 1)]).await;
    shop.add(1000, 1, json!({"tax_category": "exempt"})).await;
    shop.ship_for(500).await;
    shop.promote("ten", json!({"kind": "order_percentage", "percent": "10"})).await;
    let rate = json!({"area": "US-TX", "name": "Tax", "percent": "20"});
    let table = |provider: &str| json!({"home": "US-TX", "prices_include_tax": false, "provider": provider, "rates": [rate]});
    shop.tax(table("outside")).await;
    let order = shop.order(to("US-TX/78701")).await;
    assert_eq!((due(&order), &order["pricing"]["tax_calculation"]), ((115, 2415), &json!("taxcalc_1")));
    shop.refuses(to("US-TX/75001"), "tax_unavailable").await;
    let cart =
        shop.send("POST /store/v1/carts", json!({"currency": "USD", "items": shop.lines})).await.expect(201);
    assert_eq!(each(&cart["quote"]["obstacles"], "/pointer"), json!(["/shipping_address"]));
    shop.tax(table("outside_or_own")).await;
    let order = shop.order(to("US-TX/75001")).await;
    assert_eq!((due(&order), &order["pricing"]["tax_calculation"]), ((230, 2530), &Value::Null));
}
