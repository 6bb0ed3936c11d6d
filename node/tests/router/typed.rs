//! Fields as people type them, one case for each kind. Each case checks the resulting order, or the field that is
//! rejected.

use serde_json::{Value, json};
use shopnode_api_types::{Phone, phone};

use super::commerce::selling;
use crate::Harness;

/// Values of a body by their JSON pointers.
type Fields = Value;

/// Returns an order with these fields in place of the usual ones.
fn order(typed: &Fields) -> String {
    let mut body = json!({
        "currency": "EUR", "email": "ada@example.com", "lines": [{"sku": "TEA-1", "quantity": 1}],
        "shipping_address": {"name": "Ada", "line1": "1 Main St", "line2": null, "city": "Berlin", "postal_code": "10115",
                             "country": "DE", "phone": null},
        "payment": {"provider": "manual"},
    });
    for (pointer, value) in typed.as_object().unwrap() {
        *body.pointer_mut(pointer).unwrap() = value.clone();
    }
    body.to_string()
}

/// Places the order as a client, because guests may not place this many orders at once.
async fn check(harness: &Harness, row: &str, typed: Fields, right: Result<Fields, &str>) {
    let client = format!("authorization: Bearer {}", harness.client("orders:place").1);
    let key = format!("idempotency-key: {row}");
    let answer = harness.call("POST /store/v1/orders", &[&client, &key], &order(&typed)).await;
    match right {
        Ok(right) => {
            let id = answer.expect(201)["id"].as_str().unwrap().to_owned();
            let seen = harness.admin(&format!("GET /admin/v1/orders/{id}"), &[], "").await.expect(200);
            for (pointer, value) in right.as_object().unwrap() {
                assert_eq!(seen.pointer(pointer), Some(value), "{row}: {pointer}");
            }
        }
        Err(pointer) => {
            // A value that is not an integer has the wrong type. The others have a wrong value.
            let refused = answer.expect(if pointer.ends_with("quantity") { 400 } else { 422 });
            assert_eq!(refused["errors"][0]["pointer"], pointer, "{row}: {refused}");
            let value = &typed[pointer];
            let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            let detail = refused["errors"][0]["detail"].as_str().unwrap();
            assert!(detail.contains(&format!("`{value}`")) && detail.contains("like "), "{row}: {detail}");
            assert!(!detail.contains(" at line "), "{row}: {detail}");
        }
    }
}

#[tokio::test]
async fn fields_are_read_as_people_type_them() {
    let harness = selling().await;
    let stock = r#"{"sku": "TEA-1", "on_hand": "1000.0"}"#;
    harness.admin("POST /admin/v1/stock/set", &["idempotency-key: more"], stock).await.expect(200);
    let one = async |row: &str, pointer: &str, typed: Value, right: Value| {
        check(&harness, row, json!({pointer: typed}), Ok(json!({pointer: right}))).await;
    };
    let refused = async |row: &str, pointer: &str, typed: Value| {
        check(&harness, row, json!({pointer: typed}), Err(pointer)).await;
    };

    let country = "/shipping_address/country";
    for (typed, code) in [("de", "DE"), (" DE ", "DE"), ("DEU", "DE"), ("UK", "GB"), ("EL", "GR")] {
        one(&format!("country {typed}"), country, json!(typed), json!(code)).await;
    }
    refused("country ZZ", country, json!("ZZ")).await;
    one("currency eur", "/currency", json!("eur"), json!("EUR")).await;
    refused("currency XXX", "/currency", json!("XXX")).await;
    one("sku with spaces", "/lines/0/sku", json!(" TEA-1 "), json!("TEA-1")).await;
    one("sku in another case", "/lines/0/sku", json!("tea-1"), json!("TEA-1")).await;
    one("quantity 2.0", "/lines/0/quantity", json!(2.0), json!(2)).await;
    one("quantity \"2.0\"", "/lines/0/quantity", json!("2.0"), json!(2)).await;
    refused("quantity 2.5", "/lines/0/quantity", json!(2.5)).await;
    refused("quantity \"2.5\"", "/lines/0/quantity", json!("2.5")).await;
    let ada = "ada@example.com";
    for typed in ["\u{200b}ada@example.com", "Ada <ada@example.com>", "mailto:ada@example.com"] {
        one(&format!("email {}", typed.escape_unicode()), "/email", json!(typed), json!(ada)).await;
    }
    refused("email without a domain", "/email", json!("ada")).await;

    let name = "/shipping_address/name";
    one("name with spaces", name, json!(" Ada\u{a0} Lovelace\n"), json!("Ada Lovelace")).await;
    one("name with a joiner", name, json!("علی\u{200c}رضا"), json!("علی\u{200c}رضا")).await;
    let line1 = "/shipping_address/line1";
    let line2 = "/shipping_address/line2";
    let two = "1 Main St\r\nBack door";
    let apart = json!({line1: "1 Main St", line2: "Back door"});
    check(&harness, "line1 of two lines", json!({line1: two}), Ok(apart)).await;
    let together = json!({line1: "1 Main St, Back door", line2: "3rd floor"});
    check(&harness, "line1 of two, and a line2", json!({line1: two, line2: "3rd floor"}), Ok(together)).await;
    one("line1 with a tab", line1, json!("1\tMain St"), json!("1 Main St")).await;
    let postal_code = "/shipping_address/postal_code";
    let full = json!({country: "JP", postal_code: "１００-０００１"});
    check(&harness, "postal code in full width", full, Ok(json!({postal_code: "100-0001"}))).await;
    one("postal code with a space", postal_code, json!("10115\u{a0}"), json!("10115")).await;
    let city = "/shipping_address/city";
    for code in ["SG", "MC", "VA"] {
        check(
            &harness,
            &format!("no city in {code}"),
            json!({country: code, city: ""}),
            Ok(json!({city: ""})),
        )
        .await;
    }

    let number = "/shipping_address/phone";
    for typed in ["030 123456", "0049 30 123456", "+49 (0)30 123456", "+49/30/123456"] {
        // Staff see the number as the customer has typed it.
        one(&format!("phone {typed}"), number, json!(typed), json!(typed)).await;
        assert!(phone(typed, Some("DE")) == Phone::Number("+4930123456".to_owned()), "phone {typed}");
    }
    refused("phone 12", number, json!("12")).await;
}

#[tokio::test]
async fn a_sku_that_two_have_but_for_letter_case_is_not_guessed() {
    let harness = selling().await;
    for (slug, sku) in [("pot-1", "Pot"), ("pot-2", "POT")] {
        let product = json!({"title": "Pot", "slug": slug,
            "status": "published", "variants": [{"sku": sku, "prices": [{"amount": 999, "currency": "EUR"}]}]});
        harness.admin("POST /admin/v1/products", &[], &product.to_string()).await.expect(201);
    }
    let place = async |key: &str, sku: &str| {
        let key = format!("idempotency-key: {key}");
        harness.call("POST /store/v1/orders", &[&key], &order(&json!({"/lines/0/sku": sku}))).await
    };
    assert_eq!(place("a", "pot").await.verdict(), (422, "sku_not_sellable".into()));
    let first = place("b", "tea-1").await;
    let again = place("b", "tea-1").await;
    assert_eq!(again.header("idempotent-replayed"), "true");
    assert_eq!(first.expect(201)["id"], again.expect(201)["id"]);

    let available = harness.call("GET /store/v1/availability?sku=tea-1", &[], "").await.expect(200);
    assert_eq!(available["data"][0]["sku"], "TEA-1");
    let rows = harness.admin("GET /admin/v1/stock?sku=tea-1", &[], "").await.expect(200);
    assert_eq!(rows["data"][0]["sku"], "TEA-1");
    let cart = r#"{"currency": "eur", "items": [{"sku": "tea-1", "quantity": "1"}]}"#;
    let cart = harness.call("POST /store/v1/carts", &[], cart).await.expect(201);
    assert_eq!(cart["items"][0]["sku"], "TEA-1");
}
