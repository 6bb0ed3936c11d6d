//! A load balancer and a buyer who both stay with one node, and an import that competes with them.

use std::time::Duration;

use anyhow::Result;
use reqwest::Method;
use serde_json::json;
use shopnode_tests::api::{Api, answer};
use tokio::time::{Instant, sleep, timeout};

use super::{PATIENCE, STOCK, Trade, order, text};

const ASK_EVERY: Duration = Duration::from_millis(250);
const BUY_EVERY: Duration = Duration::from_secs(1);

/// What one node has done in a period. Times count from its start.
#[derive(Debug)]
pub struct Observation {
    pub length: Duration,
    /// When it had accepted an order and shown it.
    pub sales: Vec<Duration>,
    /// When it did not say that it is ready.
    pub unready: Vec<Duration>,
}

impl Observation {
    /// Returns the longest time without any of these moments.
    pub fn longest_gap(&self, moments: &[Duration]) -> Duration {
        let mut moments = [moments, &[Duration::ZERO, self.length]].concat();
        moments.sort();
        moments.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or_default()
    }
}

impl Trade {
    pub async fn observe(&self, node: &Api, length: Duration) -> Observation {
        let began = Instant::now();
        let mut sales = Vec::new();
        let mut unready = Vec::new();
        let buyer = async {
            loop {
                let is_sold = self.buy_at(node).await.is_ok();
                sales.extend(is_sold.then(|| began.elapsed()));
                sleep(if is_sold { BUY_EVERY } else { ASK_EVERY }).await;
            }
        };
        let balancer = async {
            loop {
                let response = answer(node.request(Method::GET, "/readyz").timeout(BUY_EVERY)).await;
                if !response.is_ok_and(|response| response.status == 200) {
                    unready.push(began.elapsed());
                }
                sleep(ASK_EVERY).await;
            }
        };
        // Both run until the time is over.
        let _: Result<((), ()), _> = timeout(length, async { tokio::join!(buyer, balancer) }).await;
        Observation { length, sales, unready }
    }

    /// Orders on invoice, which needs no provider.
    async fn buy_at(&self, node: &Api) -> Result<()> {
        let name = self.name("probe");
        let lines = json!([{"sku": STOCK[0].0, "quantity": 1}]);
        let request = node.request(Method::POST, "/store/v1/orders").header("Idempotency-Key", &name);
        let request = request.json(&order(&name, lines, json!({"provider": "manual"})));
        let placed = answer(request.timeout(PATIENCE)).await?.expect(201)?;
        let path = format!("/admin/v1/orders/{}", text(&placed, "id"));
        answer(node.request(Method::GET, &path).timeout(PATIENCE)).await?.expect(200).map(drop)
    }

    /// Starts an import whose products make one command of about 60 KB.
    pub async fn import_at(&self, node: &Api) -> Result<()> {
        let mut csv =
            "Handle,Title,Body (HTML),Option1 Name,Option1 Value,Variant SKU,Variant Price\n".to_owned();
        for _ in 0..15 {
            let name = self.name("described");
            csv += &format!("{name},Tea,{},size,1 kg,{name},4.99\n", "leaf".repeat(1_000));
        }
        let request = node.request(Method::POST, "/admin/v1/imports").header("Content-Type", "text/csv");
        let request = request.header("Idempotency-Key", self.name("key")).body(csv);
        answer(request.timeout(PATIENCE)).await?.expect(202).map(drop)
    }
}
