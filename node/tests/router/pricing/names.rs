//! Admin routes take an order number, a slug, a SKU or a name wherever they take an id.

use serde_json::json;
use shop::cluster::{NodeInfo, RegisterNode};

use super::{Shop, id};

#[tokio::test]
async fn order_number_works_on_admin_routes_only() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let order = shop.order(json!({})).await;
    for number in ["1001", "%231001"] {
        assert_eq!(shop.get(&format!("/admin/v1/orders/{number}")).await["id"], order["id"]);
    }
    let store =
        async |id: &str| shop.harness.admin(&format!("GET /store/v1/orders/{id}"), &[], "").await.status;
    assert_eq!([store(id(&order)).await, store("1001").await], [200, 404]);
    let unknown = shop.harness.admin("GET /admin/v1/orders/1002", &[], "").await.expect(404);
    assert_eq!(unknown["detail"], "no order has this id or number");

    shop.change("POST /admin/v1/orders/1001/mark-paid", json!({})).await;
    assert_eq!(shop.get("/admin/v1/payments/1001").await["order_id"], order["id"]);
    shop.change("POST /admin/v1/orders/1001/fulfilments", json!({})).await;
    let delivered = shop.send("POST /admin/v1/fulfilments/1001/deliver", json!({})).await.expect(200);
    assert_eq!(delivered["fulfilment_status"], "delivered");
    for amount in [100, 200] {
        shop.change("POST /admin/v1/orders/1001/refunds", json!({"amount": shop.money(amount)})).await;
        let sent = shop.send("POST /admin/v1/refunds/1001/mark-sent", json!({})).await.expect(200);
        assert_eq!([&sent["amount"], &sent["status"]], [&shop.money(amount), &json!("succeeded")]);
    }
    let trail =
        async |object: &str| shop.get(&format!("/admin/v1/audit?object={object}")).await["data"].take();
    assert_ne!(trail("1001").await, json!([]));
    assert_eq!(trail("1001").await, trail(id(&order)).await);
}

#[tokio::test]
async fn product_is_found_by_slug_and_sku_unless_they_disagree() {
    let shop = Shop::with(&[]).await;
    let create = async |title: &str, sku: &str| {
        let variant = json!({"sku": sku, "prices": [shop.money(100)]});
        shop.send("POST /admin/v1/products", json!({"title": title, "variants": [variant]})).await.expect(201)
    };
    let tea = create("Green tea", "TEA-1").await;
    for name in ["green-tea", "TEA-1", "tea-1"] {
        assert_eq!(shop.get(&format!("/admin/v1/products/{name}")).await["id"], tea["id"], "{name}");
    }
    let mug = create("Mug", "green-tea").await;
    let refused =
        shop.harness.admin("DELETE /admin/v1/products/green-tea", &["if-match: *"], "").await.expect(400);
    let detail = refused["detail"].as_str().unwrap();
    assert!(detail.contains(id(&tea)) && detail.contains(id(&mug)), "{detail}");
}

#[tokio::test]
async fn locations_clients_customers_and_nodes_are_found_by_name() {
    let shop = Shop::with(&[(1000, 1)]).await;
    let berlin = shop.send("POST /admin/v1/locations", json!({"name": "Berlin"})).await.expect(201);
    let set = async |location: &str| {
        shop.send("POST /admin/v1/stock/set", json!({"sku": "S0", "on_hand": 5, "location_id": location}))
            .await
    };
    assert_eq!(set("berlin").await.expect(200)["location_id"], berlin["id"]);
    assert_eq!(set("Bonn").await.expect(422)["errors"][0]["pointer"], "/location_id");
    let transfer =
        json!({"sku": "S0", "quantity": 2, "from_location_id": "Berlin", "to_location_id": "Main"});
    shop.change("POST /admin/v1/stock/transfer", transfer).await;
    assert_eq!(
        shop.get("/admin/v1/stock/movements?sku=S0&location_id=Berlin").await["data"][1]["location_id"],
        berlin["id"]
    );

    let (client, _) = shop.harness.client("orders:read");
    assert_eq!(shop.get("/admin/v1/clients/test").await["id"], client.to_string());
    shop.harness.client("orders:read");
    shop.harness.admin("DELETE /admin/v1/clients/test", &[], "").await.expect(400);

    let customer = shop.customer(json!({})).await;
    assert_eq!(shop.get("/admin/v1/customers/Grace@example.com").await["id"], customer["customer_id"]);

    let text = |text: &str| text.to_owned();
    let cluster = text("127.0.0.1:7080");
    let http = text("127.0.0.1:8080");
    let info = NodeInfo { name: text("alpha"), zone: text("a"), cluster, http, version: text("0.3.0") };
    shop.harness.run(RegisterNode { info, key_sha256: [1; 32] });
    for to in [json!("alpha"), json!(1)] {
        let transferred = shop.send("POST /admin/v1/cluster/leader/transfer", json!({"to": to})).await;
        assert_eq!(transferred.expect(200)["leader"], 1);
    }
    shop.change("POST /admin/v1/cluster/nodes/alpha/confirm-clock", json!({})).await;
    shop.send("POST /admin/v1/cluster/nodes/beta/confirm-clock", json!({})).await.expect(404);
}

#[tokio::test]
async fn times_may_have_an_offset_in_bodies_and_queries() {
    let shop = Shop::with(&[]).await;
    let card = json!({"amount": shop.money(500), "expires_at": "2099-01-31T09:00:00+01:00"});
    let issued = shop.send("POST /admin/v1/gift-cards", card).await.expect(201);
    assert_eq!(issued["expires_at"], "2099-01-31T08:00:00.000Z");
    for offset in ["+01:00", "%2B01:00"] {
        shop.get(&format!("/admin/v1/audit?created_at[gte]=2027-01-31T09:00:00{offset}")).await;
    }
}
