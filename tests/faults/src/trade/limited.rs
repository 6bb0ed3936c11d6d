//! Customers who try to get more of a product than its limit allows. All other actions also happen to their orders.

use anyhow::Result;
use reqwest::Method;
use serde_json::{Value, json};

use super::actions::euros;
use super::{Acknowledged, Request, Trade, order, text};

pub const LIMIT: i64 = 3;
/// The product's variants. Only edits add the last one.
pub const LIMITED: [&str; 3] = ["PRINT-S", "PRINT-L", "PRINT-XL"];
/// The requests that are made before the next customer comes.
const REQUESTS_PER_CUSTOMER: u64 = 60;

impl Trade {
    pub(super) async fn order_limited(&self) -> Result<()> {
        let variants = LIMITED.map(|sku| {
            json!({"sku": sku, "options": {"size": sku}, "prices": [euros(1_000)], "details": {"tracks_stock": false}})
        });
        let product = json!({"title": "Print", "status": "published", "variants": variants, "details": {"max_per_customer": LIMIT}});
        self.create_once("print", "/admin/v1/products", product).await?;
        // Earlier customers come back, to find what their expired orders have released.
        let newest = self.history.borrow().names / REQUESTS_PER_CUSTOMER;
        let name = format!("collector-{}", newest.saturating_sub(self.between(0, 1)));
        let customer = self
            .create_once(&name, "/store/v1/customers", json!({"email": format!("{name}@example.com")}))
            .await?;
        let place = || {
            let lines = json!([{"sku": self.pick(&LIMITED[..2]), "quantity": self.between(1, 2)}]);
            let payment = if self.chance(25) {
                json!({"provider": "sandbox", "method": "card_declined"})
            } else {
                self.card()
            };
            let mut body = order(&self.name("buyer"), lines, payment);
            body["customer_id"] = json!(customer);
            self.post("limited order", "/store/v1/orders", body)
        };
        let (first, second) = tokio::join!(biased; place(), place());
        first.and(second).map(drop)
    }

    pub(super) async fn change_limited(&self, action: &'static str) -> Result<()> {
        let is_limited = |write: &Acknowledged| write.request.action == "limited order";
        let Some(placed) = self.recent(4, is_limited) else { return Ok(()) };
        let (id, one_unit) = (text(&placed.response, "id"), json!([{"line": 0, "quantity": 1}]));
        let wanted = |sku| json!([{"sku": sku, "quantity": self.between(1, 2)}]);
        if action == "limited edit" {
            self.change(action, id, "edits", json!({"add": wanted(LIMITED[2]), "remove": one_unit})).await?;
        } else if self.reserve(id) {
            self.change("shipment", id, "fulfilments", json!({})).await?;
            let refund = json!({"exchange": {"lines": wanted(LIMITED[1]), "payment": "later"}});
            let body = json!({"lines": one_unit, "receive": {"restock": true}, "refund": refund});
            self.change(action, id, "returns", body).await?;
        }
        Ok(())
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
