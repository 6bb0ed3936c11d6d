//! One run: a cluster sells while faults strike. Then everything heals, the shop must settle, and its promises are checked.

mod connected;
mod disaster;
mod faults;
mod lasting;
mod operator;
mod wrong_year;

use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use net::sim::Random;
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_tests::Api;
use tokio::time::Instant;

pub use self::disaster::DestinationFault;
pub use self::faults::Fault;
pub use self::lasting::OBSERVED;
use self::operator::Slot;
pub use self::wrong_year::REWIND;
use crate::disk::Disks;
use crate::invariants::usage_levels_off::{self, Usage};
use crate::invariants::{
    self, Evidence, digests_agree, files_readable, no_write_lost, one_charge, one_email, one_label,
    outcomes_resolved,
};
use crate::platform::{MACHINES, Platform};
use crate::providers::Providers;
use crate::trade::{self, STOCK, Trade, text};

/// How long the shop may take to finish all work after the last fault. It waits 10 minutes before it
/// believes that a payment does not exist, and up to 10 more for the next look-up (`node/shop/src/payment/step.rs`).
const SETTLE_WITHIN: Duration = Duration::from_secs(25 * 60);
/// How long the last order and one undisturbed reading of the books may take. After a long run, each attempt takes minutes.
const READ_WITHIN: Duration = Duration::from_secs(15 * 60);
/// The newest unpaid orders, whose stock and codes are still held at the last check.
const UNPAID_KEPT: usize = 50;
/// The time without commands after which nodes compute a digest.
const CHECKPOINT_AFTER: Duration = Duration::from_secs(10);

/// How often each fault has struck and each action has succeeded.
pub type Counts = BTreeMap<String, u64>;

pub struct Plan {
    pub seed: u64,
    pub nodes: usize,
    /// Whether the shop begins at the active version of the last release.
    pub is_old: bool,
    /// Whether the shop connects the services, once it can. Their unknown outcomes take minutes, which needs simulated time.
    pub connects: bool,
    /// Whether everything heals after each fault, so that faults never overlap.
    pub heals_each: bool,
    /// A machine whose node no fault ends, so that a leak shows.
    pub spared: Option<usize>,
    /// With any, the shop makes backups. At the end each strikes, all machines are lost, and the shop is restored.
    pub disasters: Vec<DestinationFault>,
    /// Whether the run ends with a leap of all clocks into the future, and the way back.
    pub has_wrong_year: bool,
}

struct Scenario<P> {
    platform: P,
    disks: Disks,
    providers: Providers,
    trade: Rc<Trade>,
    random: Random,
    admin: Api,
    slots: [Slot; MACHINES],
    /// The one machine whose files may be damaged. With more, a majority could be lost.
    suspect: Option<usize>,
    spared: Option<usize>,
    is_old: bool,
    connects: bool,
    /// The number of acknowledged writes that were read back.
    verified: usize,
    began: Instant,
}

/// `next_fault` gets the counts so far, and ends the faults with `None`.
pub async fn run<P: Platform>(
    platform: P,
    disks: Disks,
    home: &Path,
    plan: Plan,
    mut next_fault: impl FnMut(&Counts) -> Option<Fault>,
) -> Result<Counts> {
    let mut random = Random::new(plan.seed);
    let mut providers = Providers::start(&platform, home, plan.seed).await?;
    let passphrase = home.join("passphrase");
    if !plan.disasters.is_empty() {
        providers.configuration += &disaster::configure(&disks, &passphrase)?;
    }
    let trade = Trade::new(random.fork(), providers.cards.clone(), providers.services.clone());
    trade.history.borrow_mut().began_old = plan.is_old;
    let admin = providers.cards.clone();
    let (slots, suspect, verified) = Default::default();
    let is_old = plan.is_old;
    let began = Instant::now();
    let mut scenario = Scenario {
        platform,
        disks,
        providers,
        trade,
        random,
        admin,
        slots,
        suspect,
        spared: plan.spared,
        is_old,
        connects: plan.connects,
        verified,
        began,
    };
    scenario.open(plan.nodes).await.context("while opening the shop")?;
    let trade = scenario.trade.clone();
    let clients = scenario.trade.begin();
    let spared = plan.spared.and_then(|machine| scenario.platform.process_id(machine));
    let mut usage = Usage::default();

    while let Some(fault) = {
        let counts = trade.history.borrow().counts.clone();
        next_fault(&counts)
    } {
        scenario.wait_between(200, 1_500).await?;
        if let Some(pid) = spared {
            usage.sample(pid)?;
        }
        scenario.strike(fault).await.with_context(|| format!("during {fault:?}"))?;
        if plan.heals_each {
            scenario.recover().await?;
            scenario.verify().await?;
        } else if scenario.random.chance(600) {
            scenario.say("healing");
            scenario.heal().await?;
        }
    }
    scenario.say("the faults are over");
    // This prints the figures, which a failure of a later check must not lose.
    let levels_off = plan.spared.map_or(Ok(()), |_| usage_levels_off::check(&usage));
    scenario.recover().await?;
    trade.finish();
    scenario
        .until("every request to have an outcome", SETTLE_WITHIN, async |_| {
            Ok(clients.iter().all(|client| client.is_finished()))
        })
        .await?;
    scenario.check().await?;
    levels_off?;
    for fault in plan.disasters {
        scenario.survive(fault, &passphrase).await.with_context(|| format!("after {}", fault.name()))?;
    }
    if plan.has_wrong_year && !scenario.is_old {
        scenario.return_from_a_wrong_year().await.context("in a wrong year")?;
    }
    Ok(trade.history.borrow().counts.clone())
}

impl<P: Platform> Scenario<P> {
    fn say(&self, what: impl std::fmt::Display) {
        eprintln!("{:9.3} -- {what}", self.began.elapsed().as_secs_f64());
    }

    async fn open(&mut self, nodes: usize) -> Result<()> {
        self.prepare(0)?;
        let version = if self.is_old { shop::version::SERVED_FROM } else { shop::VERSIONS.most };
        let key = self.platform.init(0, version).await?;
        self.admin = self.admin.with_token(Some(&key));
        self.enlist(0)?;
        self.recover().await?;
        let admin = self.trade.any_node()?;
        let mut autopilot = admin.get("/admin/v1/cluster/autopilot").await?.expect(200)?;
        autopilot["stable_ms"] = 200.into();
        self.trade
            .insist(&self.trade.request("", Method::PUT, "/admin/v1/cluster/autopilot", autopilot))
            .await?
            .expect(200)?;
        self.set_prices(&admin).await?;
        self.issue_invoices().await?;
        self.trade.release_limited().await?;
        self.connect().await?;
        for machine in 1..nodes {
            self.add(machine).await?;
        }
        self.recover().await
    }

    /// The products take turns at two tax rates, and shipping bears both.
    async fn set_prices(&mut self, admin: &Api) -> Result<()> {
        let is_gross = self.random.chance(500);
        self.trade.count(if is_gross { "shop with gross prices" } else { "shop with net prices" }, 1);
        let rates = json!([
            {"area": "DE", "name": "VAT", "percent": "19"},
            {"area": "DE", "name": "VAT", "percent": "7", "category": "reduced"},
        ]);
        let post = json!({"name": "post", "zone": ["DE"], "price": {"amount": 490, "currency": "EUR"}});
        for (path, table) in [
            ("/admin/v1/tax", json!({"home": "DE", "prices_include_tax": is_gross, "rates": rates})),
            ("/admin/v1/shipping", json!({"methods": [post]})),
        ] {
            self.insist(Method::PUT, path, table).await?.expect(204)?;
        }
        for ((sku, units), category) in STOCK.into_iter().zip([None, Some("reduced")].into_iter().cycle()) {
            let price = json!({"amount": self.random.between(900, 1_100), "currency": "EUR"});
            let product = json!({
                "title": sku, "slug": sku.to_lowercase(), "status": "published", "category": "tea",
                "variants": [{"sku": sku, "options": {"size": "M"}, "prices": [price], "details": {"tax_category": category}}],
            });
            admin.post("/admin/v1/products", &product).await?.expect(201)?;
            admin.post("/admin/v1/stock/set", &json!({"sku": sku, "on_hand": units})).await?.expect(200)?;
        }
        Ok(())
    }

    async fn issue_invoices(&mut self) -> Result<()> {
        // Every card payment is a test, so the books of such a shop have only gift cards and transfers.
        let is_separate = self.random.chance(300);
        self.trade.history.borrow_mut().separates_test_orders = is_separate;
        let address = json!({"name": "Tea", "line1": "Weg 1", "postal_code": "10115", "city": "Berlin", "country": "DE"});
        for (path, patch) in [
            ("/admin/v1/settings", json!({"manual_payments": true, "manual_payments_for": "everyone"})),
            ("/admin/v1/storefront", json!({"access": "open", "identity": {"address": address}})),
            (
                "/admin/v1/invoice-settings",
                json!({"issue_on": "payment", "tax_number": "1/2/3", "separate_test_orders": is_separate}),
            ),
        ] {
            self.insist(Method::PATCH, path, patch).await?.expect(200)?;
        }
        Ok(())
    }

    /// Reads back the orders that were acknowledged since the last call, from every node.
    async fn verify(&mut self) -> Result<()> {
        let new = self.trade.history.borrow().acknowledged[self.verified..].to_vec();
        self.verified += new.len();
        for order in new.iter().filter(|write| write.is_order()) {
            for node in self.nodes() {
                let path = format!("/admin/v1/orders/{}", text(&order.response, "id"));
                // A node that has only just started may not serve yet.
                if let Some(response) = node.get(&path).await.ok().filter(|response| response.status < 500) {
                    no_write_lost::check(order, &response.json())?;
                    self.trade.count("read back", 1);
                }
            }
        }
        Ok(())
    }

    async fn check(&mut self) -> Result<()> {
        let began = Instant::now();
        let mut calm_order = None;
        let mut unfinished = String::new();
        let mut deadline = began + SETTLE_WITHIN;
        let evidence = loop {
            self.recover().await?;
            let evidence = Evidence::begin(&self.trade.any_node()?, &self.providers).await;
            // A second charge may keep the shop from settling, so this does not wait for that.
            if let Ok(evidence) = &evidence {
                one_charge::check(evidence)?;
                one_label::check(evidence)?;
            }
            match (self.complete(evidence, calm_order.as_ref()).await, &calm_order) {
                (Ok(evidence), Some(_)) => break evidence,
                (Ok(evidence), None) => {
                    self.trade.settle_balances(&evidence.orders).await?;
                    self.cancel_old_unpaid_orders(&evidence).await?;
                    calm_order = self.place_last_order().await?;
                    if calm_order.is_some() {
                        self.say("the shop has settled");
                        deadline = Instant::now() + READ_WITHIN;
                    }
                    ensure!(Instant::now() < deadline, "the shop refuses the last order");
                }
                (Err(error), _) => {
                    let before = std::mem::replace(&mut unfinished, format!("{error:#}"));
                    self.say(&unfinished);
                    ensure!(Instant::now() < deadline, error.context("the shop does not settle"));
                    // Skipping minutes freezes every node, which is a new fault for a call that has just begun.
                    if unfinished != before && began.elapsed() > SETTLE_WITHIN / 10 {
                        self.wait(Duration::from_secs(5)).await?;
                        continue;
                    }
                }
            }
            // Simulating minutes of heartbeats would take most of a seed's time.
            if calm_order.is_none() && !self.platform.skip(began.elapsed().min(SETTLE_WITHIN / 10)) {
                // Each look reads all orders.
                self.wait(began.elapsed() / 20).await?;
            }
            self.wait(Duration::from_millis(700)).await?;
        };
        invariants::check_at_rest(&evidence, &self.trade.history.borrow())?;
        files_readable::check(&self.trade).await?;
        one_email::check(&evidence.last_emails)?;
        let paid =
            evidence.orders.iter().filter(|order| evidence.moved(order, &["charge"]) > 0).count() as u64;
        // The last order does not count.
        self.trade.count("paid order", paid.saturating_sub(1));
        for order in evidence.orders.iter().filter(|order| order["customer_id"].is_string()) {
            self.trade.count(&format!("{} limited order", text(order, "status")), 1);
        }
        self.count_connected(&evidence);
        self.trade.count("invoice", evidence.invoices.len() as u64);
        let tests = evidence.invoices.iter().filter(|document| document["is_test"] == true);
        self.trade.count("separate test document", tests.count() as u64);
        let accepted = self.providers.control(json!({})).await?["webhooks"]["delivered"].as_u64();
        self.trade.count("accepted webhook", accepted.unwrap_or_default());
        let newest = self.trade.history.borrow().newest_index;
        self.until("the digests of all nodes", SETTLE_WITHIN, async |scenario| {
            scenario.recover().await?;
            let view = scenario.view().await?;
            digests_agree::check(&mut scenario.trade.history.borrow_mut().digests, &view)?;
            if digests_agree::covers(&view, newest) {
                return Ok(true);
            }
            scenario.platform.skip(CHECKPOINT_AFTER);
            scenario.wait(Duration::from_secs(1)).await.map(|()| false)
        })
        .await
    }

    async fn place_last_order(&self) -> Result<Option<Value>> {
        let lines = json!([{"sku": STOCK[0].0, "quantity": 1}]);
        let payment = json!({"provider": "sandbox", "method": "card_ok"});
        let order = trade::order(&self.trade.name("last"), lines, payment);
        let request = self.trade.request("order", Method::POST, "/store/v1/orders", order.clone());
        Ok(self.trade.write(request).await?.map(|_| order))
    }

    /// Fails while the shop has unfinished work. Reads the books only once the last order is placed.
    async fn complete(&self, begun: Result<Evidence>, calm_order: Option<&Value>) -> Result<Evidence> {
        let mut evidence = begun?;
        outcomes_resolved::check(&evidence, &self.trade.history.borrow())?;
        if let Some(order) = calm_order {
            let promotions = Vec::from_iter(self.trade.history.borrow().promotions.clone());
            evidence.complete(&self.nodes(), &promotions).await?;
            let list = self.providers.mail.get("/mail").await?.json();
            evidence.last_emails = one_email::received(&list, &order["email"])?;
        }
        Ok(evidence)
    }

    /// After a long run they expire one by one for half an hour, so the shop would never be at rest.
    async fn cancel_old_unpaid_orders(&self, evidence: &Evidence) -> Result<()> {
        let mut unpaid: Vec<_> =
            evidence.orders.iter().filter(|order| order["status"] == "pending_payment").collect();
        unpaid.sort_by_key(|order| order["number"].as_u64());
        for order in unpaid.iter().rev().skip(UNPAID_KEPT) {
            let path = format!("/admin/v1/orders/{}/cancel", text(order, "id"));
            self.trade.write(self.trade.request("cancellation", Method::POST, path, json!({}))).await?;
        }
        Ok(())
    }

    fn nodes(&self) -> Vec<Api> {
        self.trade.nodes.borrow().values().cloned().collect()
    }
}
