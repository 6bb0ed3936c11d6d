//! Prices at the API, to the cent. Each example is quoted first, and then placed at the quoted total.

mod awaited_transfer;
mod balances;
mod books;
mod collections;
mod confirmation;
mod corrections;
mod discounts;
mod downloads;
mod email_spellings;
mod erasure;
mod gift_cards;
mod internal;
mod invoice_fonts;
mod invoices;
mod labels;
mod large_order;
mod late_payments;
mod limits;
mod line_fields;
mod look_up;
mod messages;
mod names;
mod order_forms;
mod order_pages;
mod order_work;
mod payments;
mod people_search;
mod places;
mod prices;
mod quote_body;
mod records;
mod references;
mod refunds;
mod returns;
mod sales;
mod services;
mod shipping;
mod strangers;
mod stripe_tax;
mod tax;
mod test_orders;
mod time_zone;
mod vies;

use std::cell::Cell;

use serde_json::{Value, json};
use shopnode_api_types::merge_patch;
use shopnode_gateway::testing::TestResponse;

use crate::Harness;

/// A shop at the newest level, whose orders are paid by invoice.
struct Shop {
    harness: Harness,
    currency: &'static str,
    lines: Vec<Value>,
    requests: Cell<u32>,
}

fn eur(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

/// Returns the part of an order that sends it to a place like `US-TX/78701`. Where tax depends on the postal code, a
/// country alone stands for a city on its mainland. `DE/` has no postal code.
fn to(place: &str) -> Value {
    let mainland = match place {
        "DE" => "10115",
        "FR" => "75001",
        "GB" => "SW1A 1AA",
        "CH" => "8001",
        _ => "",
    };
    let (land, postal_code) = place.split_once('/').unwrap_or((place, mainland));
    let (country, region) = land.split_once('-').unwrap_or((land, ""));
    json!({"shipping_address": {"country": country, "region": region, "postal_code": postal_code}})
}

/// Returns the tax and the total of an order, or of one of its lines.
fn due(order: &Value) -> (i64, i64) {
    (order["tax"]["amount"].as_i64().unwrap(), order["total"]["amount"].as_i64().unwrap())
}

/// Returns one member of each item of a list.
fn each(list: &Value, pointer: &str) -> Value {
    list.as_array().unwrap().iter().map(|item| item.pointer(pointer).unwrap().clone()).collect()
}

fn id(record: &Value) -> &str {
    record["id"].as_str().unwrap()
}

impl Shop {
    /// Opens a shop in euros with a cart of these unit prices and quantities. The SKUs are `S0`, `S1` and so on.
    async fn with(lines: &[(i64, u32)]) -> Self {
        Self::open(Harness::new(), "EUR", lines).await
    }

    async fn open(harness: Harness, currency: &'static str, lines: &[(i64, u32)]) -> Self {
        let mut shop = Self { harness, currency, lines: Vec::new(), requests: Cell::new(0) };
        shop.send("POST /admin/v1/locations", json!({"name": "Main"})).await.expect(201);
        let settings = json!({"manual_payments": true, "manual_payments_for": "everyone", "skipped_setup_steps": ["tax"]});
        shop.send("PATCH /admin/v1/settings", settings).await.expect(200);
        for (price, quantity) in lines {
            shop.add(*price, *quantity, json!({})).await;
        }
        shop
    }

    /// Puts a new product into the cart, and returns it.
    async fn add(&mut self, price: i64, quantity: u32, details: Value) -> Value {
        let sku = format!("S{}", self.lines.len());
        let details = merge_patch(json!({"tracks_stock": false}), details);
        let variant = json!({"sku": sku, "prices": [self.money(price)], "details": details});
        self.lines.push(json!({"sku": sku, "quantity": quantity}));
        let product = json!({"title": sku, "category": sku, "tags": [sku], "status": "published", "variants": [variant]});
        self.send("POST /admin/v1/products", product).await.expect(201)
    }

    fn money(&self, amount: i64) -> Value {
        json!({"amount": amount, "currency": self.currency})
    }

    async fn send(&self, line: &str, body: Value) -> TestResponse {
        let key = format!("idempotency-key: {}", self.requests.replace(self.requests.get() + 1));
        let field = if line.starts_with("PATCH") { "if-match: *" } else { &key };
        self.harness.admin(line, &[field], &body.to_string()).await
    }

    async fn get(&self, path: &str) -> Value {
        self.harness.admin(&format!("GET {path}"), &[], "").await.expect(200)
    }

    /// Returns the findings about tax.
    async fn findings(&self) -> Value {
        let all = self.get("/admin/v1/cluster/findings").await;
        let is_about_tax = |finding: &&Value| {
            ["tax_", "vies_"].iter().any(|start| finding["code"].as_str().unwrap().starts_with(start))
        };
        all["data"].as_array().unwrap().iter().filter(is_about_tax).cloned().collect()
    }

    async fn change(&self, line: &str, body: Value) {
        let answer = self.send(line, body).await;
        assert!(answer.status.is_success(), "{line}: {}", answer.text);
    }

    /// Sets a promotion. It combines with all others unless it says otherwise.
    async fn promote(&self, name: &str, promotion: Value) {
        let usual = json!({"name": name, "combines_with": ["product", "order", "shipping"]});
        self.change(&format!("PUT /admin/v1/promotions/{name}"), merge_patch(usual, promotion)).await;
    }

    /// Sets tax as for a German shop with gross prices, with these changes.
    async fn tax(&self, changes: Value) {
        self.change(
            "PUT /admin/v1/tax",
            merge_patch(json!({"home": "DE", "prices_include_tax": true}), changes),
        )
        .await;
    }

    async fn ship_for(&self, price: i64) {
        self.change(
            "PUT /admin/v1/shipping",
            json!({"methods": [{"name": "post", "zone": ["*"], "price": self.money(price)}]}),
        )
        .await;
    }

    /// Creates a customer with these terms, and returns the part of an order that names the customer.
    async fn customer(&self, terms: Value) -> Value {
        let customer =
            self.send("POST /store/v1/customers", json!({"email": "grace@example.com"})).await.expect(201);
        self.change(&format!("PATCH /admin/v1/customers/{}", id(&customer)), json!({"terms": terms})).await;
        json!({"customer_id": customer["id"]})
    }

    fn cart(&self, changes: Value) -> Value {
        let cart = json!({"currency": self.currency, "lines": self.lines, "email": "ada@example.com"});
        merge_patch(merge_patch(cart, to("DE")), changes)
    }

    async fn quote(&self, changes: Value) -> Value {
        self.send("POST /store/v1/quotes", self.cart(changes)).await.expect(200)
    }

    fn body(&self, changes: Value) -> Value {
        let mut order = merge_patch(self.cart(json!({"payment": {"provider": "manual"}})), changes);
        for name in ["shipping_address", "billing_address"] {
            if let Some(address) = order.get_mut(name) {
                *address =
                    merge_patch(address.take(), json!({"name": "Ada", "line1": "1 Main St", "city": "Town"}));
            }
        }
        if let Some(id) = order.as_object_mut().unwrap().remove("vat_id") {
            order["details"]["vat_id"] = id;
        }
        order
    }

    async fn place(&self, changes: Value) -> TestResponse {
        self.send("POST /store/v1/orders", self.body(changes)).await
    }

    /// Places the cart at its quoted total, and returns the order as it is stored.
    async fn order(&self, mut changes: Value) -> Value {
        let quote = self.quote(changes.clone()).await;
        changes["expected_total"] = quote["total"].clone();
        let placed = self.place(changes).await.expect(201);
        let order = self.get(&format!("/admin/v1/orders/{}", id(&placed))).await;
        assert_eq!((due(&order), &order["pricing"]), (due(&quote), &placed["pricing"]));
        order
    }

    async fn total(&self) -> i64 {
        due(&self.order(json!({})).await).1
    }

    /// Checks that the order is refused with this code, and that its quote says so. Returns the detail.
    async fn refuses(&self, changes: Value, code: &str) -> String {
        assert_eq!(self.quote(changes.clone()).await["obstacles"][0]["code"], code);
        let problem = self.place(changes).await.json();
        assert_eq!(problem["code"], code);
        problem["detail"].as_str().unwrap().to_owned()
    }
}
