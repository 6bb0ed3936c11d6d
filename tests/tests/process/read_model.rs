//! After a seeded mix of commands, killed nodes and a snapshot install, every node's rows equal its records, and every
//! report equals a sum over the API's orders, products and stock.

mod expected;

use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::network::with_network;
use shopnode_tests::{Answer, Api, Cluster, api, orders, wait};

use self::expected::{list, text};

const SEED: u64 = 30;
const ROUNDS: usize = 4;
const ORDERS_IN_A_ROUND: usize = 10;
const WITHIN: Duration = Duration::from_secs(120);
/// The SKUs with their prices and tax categories.
const GOODS: [(&str, u64, Option<&str>); 4] =
    [("TEA", 999, None), ("POT", 4_501, None), ("BOOK", 1_337, Some("books")), ("MAP", 705, Some("books"))];
/// The home country, another member state, and an export.
const PLACES: [(&str, &str); 3] = [("DE", "10115"), ("FR", "75001"), ("CH", "8001")];

/// Sends a request to one node after the other, until one gives an answer that waiting would not change.
async fn ask(nodes: &[Api], first: usize, method: Method, path: &str, body: &Value) -> Result<Answer> {
    let key = api::fresh_key();
    let mut turn = first;
    wait::until(&format!("an answer to {method} {path}"), WITHIN, || {
        turn += 1;
        let request = nodes[turn % nodes.len()].request(method.clone(), path);
        let request = match method {
            Method::GET => request.header("Consistency", "linearizable"),
            Method::PATCH => request.header("If-Match", "*").json(body),
            Method::POST if body.is_null() => request,
            Method::POST => request.header("Idempotency-Key", &key).json(body),
            _ => request.json(body),
        };
        async {
            let answer = api::answer(request).await.ok()?;
            (answer.status < 500 && answer.header("Retry-After").is_none()).then_some(answer)
        }
    })
    .await
}

async fn get(nodes: &[Api], path: &str) -> Result<Value> {
    ask(nodes, 0, Method::GET, path, &Value::Null).await?.expect(200)
}

fn money(amount: u64, currency: &str) -> Value {
    json!({"amount": amount, "currency": currency})
}

fn variant(sku: &str, price: u64, category: Option<&str>, cost: Option<u64>) -> Value {
    let details = json!({"tax_category": category, "cost": cost.map(|cost| money(cost, "EUR"))});
    json!({"sku": sku, "prices": [money(price, "EUR"), money(price + 100, "USD")], "details": details})
}

/// Sends the seeded commands.
struct Trader {
    nodes: Vec<Api>,
    random: u64,
    products: Vec<String>,
    gift_code: String,
    /// The kinds of commands that the shop has carried out.
    done: BTreeSet<&'static str>,
}

impl Trader {
    /// Sets up the shop. Returns the date, in a time zone in which it is about noon.
    async fn open(&mut self) -> Result<String> {
        let admin = self.nodes[0].clone();
        let mut now = String::new();
        for (sku, price, category) in GOODS {
            let variants = [variant(sku, price, category, None)];
            let product = json!({"title": sku, "status": "published", "variants": variants});
            let made = self.send(Method::POST, "/admin/v1/products", &product).await?.expect(201)?;
            self.products.push(text(&made["id"]).to_owned());
            now = text(&made["created_at"]).to_owned();
            self.send(Method::POST, "/admin/v1/stock/set", &json!({"sku": sku, "on_hand": 1_000}))
                .await?
                .expect(200)?;
        }
        let hour: i32 = now.get(11..13).context("a time")?.parse()?;
        let zone = if hour == 12 { "UTC".to_owned() } else { format!("Etc/GMT{:+}", hour - 12) };
        orders::set(
            &admin,
            &json!({"manual_payments": true, "manual_payments_for": "everyone", "time_zone": zone}),
        )
        .await?;
        let rates = json!([
            {"area": "DE", "name": "VAT", "percent": "19"}, {"area": "DE", "name": "VAT", "percent": "7", "category": "books"},
            {"area": "FR", "name": "TVA", "percent": "20"}, {"area": "FR", "name": "TVA", "percent": "5.5", "category": "books"},
        ]);
        // The one-stop shop needs a rate for every member state and category.
        let others = "AT BE BG CY CZ DK EE ES FI GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK".split(' ');
        let others = others.flat_map(|area| {
            [None, Some("books")]
                .map(|category| json!({"area": area, "name": "VAT", "percent": "21", "category": category}))
        });
        let rates: Vec<Value> = list(&rates).iter().cloned().chain(others).collect();
        let post = |currency| json!({"name": "post", "zone": ["*"], "price": money(490, currency)});
        for (path, body) in [
            (
                "tax",
                json!({"home": "DE", "prices_include_tax": true, "net_currencies": ["USD"], "one_stop_shop": true, "rates": rates}),
            ),
            ("shipping", json!({"methods": [post("EUR"), post("USD")]})),
            (
                "promotions/ten",
                json!({"name": "ten", "code": "TEN", "kind": "order_percentage", "percent": "10", "combines_with": ["shipping"]}),
            ),
            (
                "promotions/post",
                json!({"name": "post", "code": "POST", "kind": "free_shipping", "percent": "50", "combines_with": ["order"]}),
            ),
        ] {
            self.send(Method::PUT, &format!("/admin/v1/{path}"), &body).await?.expect(204)?;
        }
        let card = json!({"amount": money(10_000_000, "EUR")});
        let card = self.send(Method::POST, "/admin/v1/gift-cards", &card).await?.expect(201)?;
        self.gift_code = text(&card["code"]).to_owned();
        Ok(now[..10].to_owned())
    }

    /// Returns a number below `end`, by Knuth's linear congruential generator.
    fn below(&mut self, end: usize) -> usize {
        self.random =
            self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.random >> 33) as usize % end
    }

    async fn send(&mut self, method: Method, path: &str, body: &Value) -> Result<Answer> {
        let first = self.below(3);
        ask(&self.nodes, first, method, path, body).await
    }

    /// Sends a command that the state of its order may not allow.
    async fn attempt(&mut self, kind: &'static str, path: &str, body: Value) -> Result<()> {
        let answer = self.send(Method::POST, path, &body).await?;
        match answer.status {
            200..300 => drop(self.done.insert(kind)),
            409 | 422 => {}
            status => bail!("{kind}: {status} {}", answer.text),
        }
        Ok(())
    }

    /// Places an order, and takes it through a few steps.
    async fn trade(&mut self) -> Result<()> {
        let first = self.below(GOODS.len());
        let count = 1 + self.below(3);
        let (currency, provider) =
            [("EUR", "manual"), ("EUR", "gift_card"), ("USD", "manual")][self.below(3)];
        let (country, postal_code) = PLACES[self.below(PLACES.len())];
        let mut order = orders::order("", 1, provider, &self.gift_code);
        let line = |at: usize| json!({"sku": GOODS[at % GOODS.len()].0, "quantity": 2 + self.below(3)});
        order["lines"] = (first..first + count).map(line).collect();
        order["codes"] = ["TEN", "POST"].into_iter().filter(|_| self.below(3) == 0).collect();
        order["currency"] = currency.into();
        order["shipping_address"]["country"] = country.into();
        order["shipping_address"]["postal_code"] = postal_code.into();
        let placed = self.send(Method::POST, "/store/v1/orders", &order).await?.expect(201)?;
        let path = |action: &str| format!("/admin/v1/orders/{}/{action}", text(&placed["id"]));

        if self.below(4) == 0 {
            self.attempt("cancel units", &path("cancel"), json!({"lines": [{"line": 0, "quantity": 1}]}))
                .await?;
        }
        if provider == "manual" && self.below(5) > 0 {
            self.attempt("pay", &path("mark-paid"), json!({})).await?;
        }
        for _ in 0..4 {
            let unit = json!({"lines": [{"line": self.below(count), "quantity": 1}]});
            let amount = money(1 + self.below(240) as u64, currency);
            let product = self.below(GOODS.len());
            let (sku, price, category) = GOODS[product];
            match self.below(16) {
                0..=2 => self.attempt("cancel units", &path("cancel"), unit).await?,
                3..=5 => {
                    self.attempt("ship", &path("fulfilments"), unit.clone()).await?;
                    self.attempt("refund units", &path("refunds"), unit).await?;
                }
                6..=7 => {
                    self.attempt("refund shipping", &path("refunds"), json!({"shipping": amount})).await?
                }
                8..=10 => {
                    self.attempt("refund goodwill", &path("refunds"), json!({"amount": amount})).await?
                }
                11 => self.attempt("refund all", &path("refunds"), json!({})).await?,
                12 => self.attempt("cancel", &path("cancel"), json!({})).await?,
                13 => self.attempt("erase", &path("erase"), Value::Null).await?,
                14 => {
                    let count = json!({"sku": sku, "on_hand": 1_000 + self.below(1_000)});
                    self.attempt("count stock", "/admin/v1/stock/set", count).await?;
                }
                _ => {
                    let cost = (product > 0).then_some(price / 2);
                    let price = price + self.below(500) as u64;
                    let patch = json!({"title": format!("{sku} at {price}"), "variants": [variant(sku, price, category, cost)]});
                    let path = format!("/admin/v1/products/{}", self.products[product]);
                    self.send(Method::PATCH, &path, &patch).await?.expect(200)?;
                    self.done.insert("change a product");
                }
            }
        }
        Ok(())
    }
}

/// Kills a node while a round of orders is traded, and starts it again.
async fn round(cluster: &mut Cluster, trader: &mut Trader, number: usize) -> Result<()> {
    let leader = cluster.leader().await?;
    let victim = if number % 2 == 1 { leader } else { (leader + 1) % 3 };
    let traded = Cell::new(0);
    let trading = async {
        for _ in 0..ORDERS_IN_A_ROUND {
            trader.trade().await?;
            traded.set(traded.get() + 1);
        }
        anyhow::Ok(())
    };
    let killing = async {
        let is_time = || std::future::ready((traded.get() >= ORDERS_IN_A_ROUND / 2).then_some(()));
        wait::while_progressing("half a round", WITHIN, || traded.get(), is_time).await?;
        cluster.kill(victim)
    };
    tokio::try_join!(trading, killing)?;
    let takes_snapshot = number == 2;
    if takes_snapshot {
        let data = cluster.members[victim].data.clone();
        let peer = &cluster.members[leader];
        let peer = format!("{}={}:7080", peer.id, peer.machine.address);
        cluster
            .shopnode(victim, &["rejoin", "--data", &data.to_string_lossy(), "--peer", &peer])?
            .ended(0)?;
    }
    cluster.start_again(victim)?;
    cluster.ready(victim).await?;
    let has_fetched = cluster.members[victim].log().contains("fetching a copy of the leader's state");
    ensure!(has_fetched || !takes_snapshot, "the node has installed no snapshot");
    Ok(())
}

/// Checks a node's rows. It waits for a rebuild, so that the node computes later reports itself.
async fn check_rows(cluster: &Cluster, place: usize) -> Result<()> {
    let ran = wait::until("the read model", WITHIN, || {
        let ran = cluster.shopctl(place, &["sql", "check"]);
        let is_rebuilding = ran.as_ref().is_ok_and(|ran| ran.stderr.contains("read_model_unavailable"));
        std::future::ready((!is_rebuilding).then_some(ran))
    });
    ran.await??.ended(0).map(drop)
}

async fn trade_and_compare(cluster: &mut Cluster) -> Result<()> {
    let nodes: Vec<Api> = (0..3).map(|place| cluster.admin(place)).collect();
    let (products, gift_code, done) = Default::default();
    let mut trader = Trader { nodes: nodes.clone(), random: SEED, products, gift_code, done };
    let day = trader.open().await?;
    for number in 0..ROUNDS {
        round(cluster, &mut trader, number).await?;
    }
    ensure!(trader.done.len() == 11, "only these kinds of commands succeeded: {:?}", trader.done);

    let mut orders = Vec::new();
    for order in list(&get(&nodes, "/admin/v1/orders?limit=100").await?["data"]) {
        orders.push(get(&nodes, &format!("/admin/v1/orders/{}", text(&order["id"]))).await?);
    }
    ensure!(orders.len() == ROUNDS * ORDERS_IN_A_ROUND, "{} orders", orders.len());
    let mut reports = expected::of_orders(&orders, &day);
    let mut products = Vec::new();
    for id in &trader.products {
        products.push(get(&nodes, &format!("/admin/v1/products/{id}")).await?);
    }
    reports
        .insert("stock", expected::of_stock(&products, list(&get(&nodes, "/admin/v1/stock").await?["data"])));

    for place in 0..3 {
        check_rows(cluster, place).await?;
        for (name, expected) in &reports {
            let path = match *name {
                "stock" => "stock?currency=EUR".to_owned(),
                "tax" => format!("tax?date[gte]={day}&date[lte]={day}"),
                by => format!("sales?by={by}&date[gte]={day}&date[lte]={day}"),
            };
            let report = get(&nodes[place..=place], &format!("/admin/v1/reports/{path}")).await?;
            let found = expected::in_report(name, &report);
            ensure!(found == *expected, "{path} on node {place} has {found:#?} instead of {expected:#?}");
        }
    }
    let csv = cluster.shopctl(0, &["report", "sales", "--from", &day, "--to", &day, "-o", "csv"])?.done()?;
    ensure!(csv.lines().filter(|line| line.starts_with(&day)).count() == 2, "{csv}");
    for report in ["sales", "tax", "stock"] {
        let table = cluster.shopctl(0, &["report", report])?.done()?;
        ensure!(table.contains(" EUR"), "{table}");
    }
    Ok(())
}

#[test]
fn rows_and_reports_equal_the_records_after_kills_and_a_snapshot() -> Result<()> {
    with_network(|network| async move {
        let mut cluster = Cluster::start(network, 3, &[]).await?;
        let result = trade_and_compare(&mut cluster).await;
        result.map_err(|error| cluster.explain(&error))
    })
}
