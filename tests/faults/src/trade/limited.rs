//! Customers who try to get more of a product than its limit allows. All other actions also happen to their orders.

use anyhow::Result;
use reqwest::Method;
use serde_json::{Value, json};

use super::actions::euros;
use super::{Request, Trade, order, text};

pub const LIMIT: i64 = 3;
/// The product's variants. Only edits add the last one.
pub const LIMITED: [&str; 3] = ["PRINT-S", "PRINT-L", "PRINT-XL"];
/// The requests that are made before the next customer comes.
const REQUESTS_PER_CUSTOMER: u64 = 60;

impl Trade {
    /// Creates the product, and an unpaid order that no other action knows, so that a long blackout expires it.
    pub async fn release_limited(&self) -> Result<()> {
        let variants = LIMITED.map(|sku| {
            json!({"sku": sku, "options": {"size": sku}, "prices": [euros(1_000)], "details": {"tracks_stock": false}})
        });
        let details = json!({"max_per_customer": LIMIT});
        let product =
            json!({"title": "Print", "status": "published", "variants": variants, "details": details});
        self.create_once("print", "/admin/v1/products", product).await?;
        let mut unpaid = order("forgetful", json!([{"sku": LIMITED[0], "quantity": 2}]), declined());
        unpaid["customer_id"] = json!(self.customer("collector-0").await?);
        self.create_once("forgetful", "/store/v1/orders", unpaid).await.map(drop)
    }

    pub(super) async fn order_limited(&self) -> Result<()> {
        self.release_limited().await?;
        // Earlier customers come back, for what their canceled and expired orders have released.
        let newest = self.history.borrow().names / REQUESTS_PER_CUSTOMER;
        let number = if self.chance(60) { newest } else { self.between(0, newest) };
        let customer = self.customer(&format!("collector-{number}")).await?;
        let place = || {
            let payment = if self.chance(25) { declined() } else { self.card() };
            self.place_limited(&customer, self.between(1, 2), payment)
        };
        let (first, second) = tokio::join!(biased; place(), place());
        first.and(second).map(drop)
    }

    /// Has a customer at the limit swap one unit for two, and then for one.
    pub(super) async fn change_limited(&self, action: &'static str) -> Result<()> {
        self.release_limited().await?;
        let customer = self.customer(&self.name("swapper")).await?;
        let placed =
            self.place_limited(&customer, LIMIT.unsigned_abs(), json!({"provider": "manual"})).await?;
        let Some(placed) = placed.filter(|order| self.reserve(text(order, "id"))) else { return Ok(()) };
        let id = text(&placed, "id");
        let one_unit = json!([{"line": 0, "quantity": 1}]);
        if action == "limited exchange" {
            self.change("shipment", id, "fulfilments", json!({})).await?;
        }
        for units in [2, 1] {
            let (verb, body) = if action == "limited edit" {
                ("edits", json!({"add": [{"sku": LIMITED[2], "quantity": units}], "remove": one_unit}))
            } else {
                let exchange = json!({"lines": [{"sku": LIMITED[1], "quantity": units}], "payment": "later"});
                (
                    "returns",
                    json!({"lines": one_unit, "receive": {"restock": true}, "refund": {"exchange": exchange}}),
                )
            };
            self.change(action, id, verb, body).await?;
        }
        Ok(())
    }

    async fn place_limited(&self, customer: &str, units: u64, payment: Value) -> Result<Option<Value>> {
        let lines = json!([{"sku": self.pick(&LIMITED[..2]), "quantity": units}]);
        let mut body = order(&self.name("buyer"), lines, payment);
        body["customer_id"] = json!(customer);
        self.post("limited order", "/store/v1/orders", body).await
    }

    async fn customer(&self, name: &str) -> Result<String> {
        self.create_once(name, "/store/v1/customers", json!({"email": format!("{name}@example.com")})).await
    }

    /// Returns the ID of a record. Clients that create it at the same time share an idempotency key.
    async fn create_once(&self, name: &str, path: &str, body: Value) -> Result<String> {
        if let Some(id) = self.history.borrow().created.get(name) {
            return Ok(id.clone());
        }
        let request = Request { key: name.to_owned(), ..self.request("", Method::POST, path, body) };
        let id = text(&self.insist(&request).await?.expect(201)?, "id").to_owned();
        self.history.borrow_mut().created.insert(name.to_owned(), id.clone());
        Ok(id)
    }
}

fn declined() -> Value {
    json!({"provider": "sandbox", "method": "card_declined"})
}
