//! Times without an offset, in a shop that has set its time zone.

use serde_json::json;

use super::{Shop, eur};
use crate::product_forms::{open, send, submit};

#[tokio::test]
async fn times_without_an_offset_need_the_shops_zone() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let put = "PUT /admin/v1/promotions/summer";
    let summer = |from| json!({"name": "summer", "title": "2099-07-01", "kind": "free_shipping", "from": from, "until": "2099-08-01"});
    let refused = shop.send(put, summer("2099-07-01")).await.expect(422);
    assert_eq!(refused["errors"][0]["pointer"], "/from");

    shop.change("PATCH /admin/v1/settings", json!({"time_zone": "asia/tokyo"})).await;
    shop.send(put, summer("2099-02-30")).await.expect(422);
    shop.change(put, summer("2099-07-01")).await;
    let stored = shop.get("/admin/v1/promotions/summer").await["promotion"].take();
    assert_eq!(
        [&stored["title"], &stored["from"], &stored["until"]],
        ["2099-07-01", "2099-06-30T15:00:00.000Z", "2099-07-31T15:00:00.000Z"]
    );
    let rule = json!({"list": "sale", "price": eur(900), "until": "2099-07-01T09:30"});
    shop.change("PUT /admin/v1/prices", json!({"variants": [{"sku": "S0", "rules": [rule]}]})).await;
    assert_eq!(
        shop.get("/admin/v1/prices").await["data"][0]["rules"][0]["until"],
        "2099-07-01T00:30:00.000Z"
    );

    for path in ["promotions", "promotions/summer", "prices", "tax", "shipping", "time-zone"] {
        let answer = shop.harness.admin(&format!("GET /admin/v1/{path}"), &[], "").await;
        assert_eq!(answer.header("shopnode-time-zone"), "Asia/Tokyo", "{path}");
    }
}

#[tokio::test]
async fn the_console_schedules_a_tax_rate_for_the_start_of_a_day() {
    let shop = Shop::with(&[(1000, 1)]).await;
    shop.change("PATCH /admin/v1/settings", json!({"time_zone": "Europe/Berlin"})).await;
    let rates = json!([{"area": "DE", "name": "USt", "percent": "19", "shipping": "taxed"}]);
    shop.change("PUT /admin/v1/tax", json!({"home": "DE", "prices_include_tax": true, "rates": rates})).await;

    let page = open(&shop.harness, "/console/settings/tax").await;
    let typed =
        [("_country", "DE"), ("_replaced", "0"), ("_next_percent", "21"), ("_first_day", "2099-01-01")];
    assert_eq!(submit(&shop.harness, &page, "tax", &typed[..3]).await.status, 422);
    send(&shop.harness, &page, "tax", &typed).await;
    let next = shop.get("/admin/v1/tax").await["rates"][1].take();
    assert_eq!(
        [&next["name"], &next["percent"], &next["shipping"], &next["from"]],
        ["USt", "21", "taxed", "2098-12-31T23:00:00.000Z"]
    );
}
