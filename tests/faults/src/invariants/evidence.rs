//! Everything that the shop and its providers show at one moment.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, ensure};
use futures::future::try_join_all;
use serde_json::{Value, json};
use shopnode_tests::Api;

use super::{each, number};
use crate::providers::Providers;
use crate::services::Sold;
use crate::trade::{LIMIT, LIMITED, STOCK, text};

/// Each read waits for round trips between the nodes. So a long run's ledgers and events are read in parallel, in at most
/// this many rounds.
const ROUNDS: usize = 200;
const PAGE: usize = 100;
const TAXES: &str = "SELECT 'ledger', order_id, percent, net, tax FROM order_taxes UNION ALL
    SELECT 'documents', i.order_id, t.percent, sum(t.net), sum(t.tax)
    FROM invoice_taxes t JOIN invoices i ON i.id = t.invoice_id GROUP BY 2, 3";

#[derive(Debug, Default)]
pub struct Evidence {
    pub orders: Vec<Value>,
    pub emails: Vec<Value>,
    pub jobs: Vec<Value>,
    /// The payment providers' entries for each order.
    pub ledger: BTreeMap<String, Vec<Value>>,
    pub labels: Vec<Value>,
    pub sold_labels: Vec<Sold>,
    pub returns: Vec<Value>,
    pub withdrawals: Vec<Value>,
    pub invoices: Vec<Value>,
    pub gift_cards: Vec<Value>,
    pub promotions: Vec<Value>,
    pub products: Vec<Value>,
    pub stock: Vec<Value>,
    /// For each customer, a quote for more than the limit per customer. It says how many are left.
    pub quotes_above_limit: BTreeMap<String, Value>,
    pub events: Vec<Value>,
    pub unmatched: Vec<Value>,
    /// The orders in each node's read model.
    pub read_models: Vec<Value>,
    /// The shop's own entries for each order.
    pub order_ledgers: BTreeMap<String, Value>,
    /// The rows of [`TAXES`].
    pub taxes_in_sql: Vec<(String, String, f64, i64, i64)>,
    pub tax_report: Value,
    pub sales_report: Value,
    pub books: Value,
    /// What the mail server has received for the order that was placed after the last fault.
    pub last_emails: Vec<Value>,
    last_seq: u64,
}

impl Evidence {
    /// Reads the parts that show unfinished work.
    pub async fn begin(shop: &Api, providers: &Providers) -> Result<Evidence> {
        let mut evidence = Evidence { last_seq: last_seq(shop).await?, ..Evidence::default() };
        evidence.orders = list(shop, "orders").await?;
        evidence.emails = list(shop, "notifications").await?;
        evidence.jobs = list(shop, "jobs").await?;
        let mut after = json!(0);
        let mut orders = BTreeMap::new();
        while !after.is_null() {
            let mut page =
                providers.cards.get(&format!("/sandbox/ledger?after={after}")).await?.expect(200)?;
            for entry in each(&page, "data") {
                // A refund from the dashboard names only its payment.
                let of_payment = orders
                    .entry(text(entry, "payment_intent").to_owned())
                    .or_insert_with(|| text(&entry["metadata"], "order").to_owned());
                let order = entry["metadata"]["order"].as_str().unwrap_or(of_payment.as_str());
                evidence.ledger.entry(order.to_owned()).or_default().push(entry.clone());
            }
            after = page["next_after"].take();
        }
        for entry in providers.services.ledger()? {
            evidence.ledger.entry(text(&entry["metadata"], "order").to_owned()).or_default().push(entry);
        }
        evidence.labels = list(shop, "labels").await?;
        evidence.sold_labels = providers.services.labels();
        Ok(evidence)
    }

    /// Reads the rest. Fails if the shop has changed since [`Evidence::begin`].
    pub async fn complete(&mut self, nodes: &[Api], promotions: &[String]) -> Result<()> {
        let shop = nodes.first().context("a node")?;
        // Reading the rest would take minutes after a long run.
        self.check_unchanged(shop).await?;
        self.returns = list(shop, "returns").await?;
        self.invoices = list(shop, "invoices").await?;
        self.gift_cards = list(shop, "gift-cards").await?;
        self.products = list(shop, "products").await?;
        self.unmatched = list(shop, "payments/unmatched").await?;
        self.withdrawals = list(shop, "withdrawals").await?;
        for name in promotions {
            self.promotions.push(shop.get(&format!("/admin/v1/promotions/{name}")).await?.expect(200)?);
        }
        for (sku, _) in STOCK {
            self.stock.push(shopnode_tests::orders::stock(shop, sku).await?);
        }
        for customer in
            BTreeSet::from_iter(self.orders.iter().filter_map(|order| order["customer_id"].as_str()))
        {
            let body = json!({"currency": "EUR", "customer_id": customer, "lines": [{"sku": LIMITED[0], "quantity": LIMIT + 1}]});
            self.quotes_above_limit
                .insert(customer.to_owned(), shop.post("/store/v1/quotes", &body).await?.expect(200)?);
        }
        self.events = events(shop, self.last_seq).await?;
        let query = json!({"query": "SELECT status, count(*), sum(number), sum(total) FROM orders GROUP BY 1 ORDER BY 1"});
        for node in nodes {
            self.read_models.push(node.post("/admin/v1/sql", &query).await?.expect(200)?["rows"].take());
        }
        self.read_books(shop).await?;
        self.check_unchanged(shop).await
    }

    async fn check_unchanged(&self, shop: &Api) -> Result<()> {
        ensure!(last_seq(shop).await? == self.last_seq, "the shop still changes");
        Ok(())
    }

    async fn read_books(&mut self, shop: &Api) -> Result<()> {
        for orders in self.orders.chunks(1 + self.orders.len() / ROUNDS) {
            let reads = orders.iter().map(|order| text(order, "id")).map(async |id| {
                let entries = shop.get(&format!("/admin/v1/orders/{id}/ledger")).await?.expect(200)?;
                anyhow::Ok((id.to_owned(), entries))
            });
            self.order_ledgers.extend(try_join_all(reads).await?);
        }
        let mut result = shop.post("/admin/v1/sql", &json!({"query": TAXES})).await?.expect(200)?;
        self.taxes_in_sql = serde_json::from_value(result["rows"].take())?;
        let Some(order) = self.orders.first() else { return Ok(()) };
        let year: u32 = text(order, "created_at").get(..4).context("the year of an order")?.parse()?;
        let period = format!("date[gte]={}-12-01&date[lte]={}-01-31", year - 1, year + 1);
        for (name, report) in
            [("tax", &mut self.tax_report), ("sales", &mut self.sales_report), ("books", &mut self.books)]
        {
            *report = shop.get(&format!("/admin/v1/reports/{name}?{period}")).await?.expect(200)?;
        }
        Ok(())
    }

    /// Returns the refunds of an order that were made in the processor's dashboard.
    pub fn dashboard_refunds(&self, order: &Value) -> Vec<&Value> {
        let mut refunds = self.entries(order, &["refund"]);
        refunds.retain(|entry| entry["idempotency_key"].is_null() && entry["metadata"]["order"].is_null());
        refunds
    }

    /// Returns the event with which the shop has given up the payment of a provider's entry.
    pub fn giving_up(&self, entry: &Value) -> Option<&Value> {
        let mut own =
            self.events.iter().filter(|event| event["data"]["payment_id"] == entry["metadata"]["attempt"]);
        own.find(|event| match text(event, "type") {
            "shopnode.payment.failed.v1" => event["data"]["operation"] == "authorize",
            other => other == "shopnode.payment.canceled.v1",
        })
    }

    /// Returns the providers' entries of these kinds for an order.
    pub fn entries(&self, order: &Value, kinds: &[&str]) -> Vec<&Value> {
        let entries = self.ledger.get(text(order, "id")).into_iter().flatten();
        entries.filter(|entry| kinds.contains(&text(entry, "kind"))).collect()
    }

    pub fn moved(&self, order: &Value, kinds: &[&str]) -> i64 {
        self.entries(order, kinds).iter().map(|entry| number(entry, "amount")).sum()
    }

    /// Returns what the providers have refunded, less what has come back to them.
    pub fn refunded(&self, order: &Value) -> i64 {
        self.moved(order, &["refund"]) - self.moved(order, &["refund_failed"])
    }
}

async fn last_seq(shop: &Api) -> Result<u64> {
    let page = shop.get("/admin/v1/events?after=0&limit=1").await?.expect(200)?;
    page["last_seq"].as_u64().context("the number of the last event")
}

async fn events(shop: &Api, last_seq: u64) -> Result<Vec<Value>> {
    let length = ROUNDS * PAGE;
    let parts = (0..last_seq).step_by(length).map(async |after| {
        let mut events = Vec::new();
        let mut page = json!({"more": true, "next_after": after});
        while page["more"] == true && events.len() < length {
            let path = format!("/admin/v1/events?after={}&limit={PAGE}", page["next_after"]);
            page = shop.get(&path).await?.expect(200)?;
            events.extend(each(&page, "data").cloned());
        }
        events.truncate(length);
        anyhow::Ok(events)
    });
    Ok(try_join_all(parts).await?.into_iter().flatten().collect())
}

async fn list(shop: &Api, what: &str) -> Result<Vec<Value>> {
    let mut items = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = shop.get(&format!("/admin/v1/{what}?limit={PAGE}{cursor}")).await?.expect(200)?;
        items.extend(each(&page, "data").cloned());
        let Some(next) = page["next_cursor"].as_str() else { return Ok(items) };
        cursor = format!("&cursor={next}");
    }
}
