//! Orders on which credits, refunds at the processor, a failed refund, a dispute and an exchange meet in any order.
//!
//! Only one client changes such an order, so it knows what the buyer is owed. The shop hears of the processor whenever it does.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Result, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::time::sleep;

use super::actions::euros;
use super::{STOCK, Trade, order, text};
use crate::invariants::{balance_kept, each, number};

/// The action that places such an order. No other action picks it.
pub(super) const TANGLED: &str = "tangled order";

/// What staff have entered on an order.
#[derive(Debug, Default)]
pub struct Tangle {
    /// The minor units by which they have lowered the sale.
    pub credits: i64,
    /// The refunds at the processor that they have explained.
    answered: BTreeSet<String>,
}

#[derive(Debug, Clone, Copy)]
enum Step {
    RefundAtProcessor,
    Answer,
    Reduce,
    CorrectTax,
    Return,
    Exchange,
    FailRefund,
    RepeatRefund,
    /// The first opens a dispute, and the second decides it.
    Dispute,
}

/// Together, they give back less than the order costs.
const STEPS: [Step; 9] = [
    Step::RefundAtProcessor,
    Step::RefundAtProcessor,
    Step::Answer,
    Step::Reduce,
    Step::CorrectTax,
    Step::Return,
    Step::Exchange,
    Step::FailRefund,
    Step::RepeatRefund,
];

/// The dispute of the order's payment, as the processor has it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Dispute {
    Absent,
    Open,
    Lost,
    Won,
}

impl Trade {
    pub(super) async fn tangle(&self) -> Result<()> {
        let Some(mut order) = self.place_tangled().await? else { return Ok(()) };
        let id = text(&order, "id").to_owned();
        let intent = text(&order["payment_attempt"], "provider_object").to_owned();
        let mut steps = STEPS.to_vec();
        if self.chance(40) {
            steps.extend([Step::Dispute; 2]);
        }
        let mut dispute = Dispute::Absent;
        while !steps.is_empty() {
            match steps.swap_remove(self.between(0, steps.len() as u64 - 1) as usize) {
                Step::RefundAtProcessor => self.refund_at_the_processor(&intent).await?,
                Step::Answer => self.answer_tangled(&order).await?,
                Step::Reduce => {
                    let body = json!({"reason": "price_reduction", "amount": euros(self.between(1, 700)), "line": 1});
                    self.adjust_tangled("price reduction", &id, body).await?;
                }
                Step::CorrectTax => {
                    let body = json!({"reason": "tax_correction", "proof": "certificate"});
                    self.adjust_tangled("tax correction", &id, body).await?;
                }
                Step::Return => self.return_tangled(&id).await?,
                Step::Exchange => self.exchange_tangled(&id, dispute).await?,
                Step::FailRefund => self.fail_refund(&order).await?,
                Step::RepeatRefund => self.repeat_failed_refunds(&order).await?,
                Step::Dispute => dispute = self.advance_dispute(&intent, dispute).await?,
            }
            sleep(Duration::from_millis(self.between(0, 150))).await;
            let seen = self.look_at(&format!("/admin/v1/orders/{id}")).await?;
            if seen["id"] == order["id"] {
                order = seen;
            }
            self.count("waiting money", (number(&order["balance"], "waiting") > 0).into());
            balance_kept::check(&order, self.with_tangle(&id, |tangle| tangle.credits))?;
        }
        Ok(())
    }

    /// Does what is left to staff once the shop has heard of everything. On shared orders, nobody has entered the items of a
    /// refund at the processor, so it was goodwill.
    pub async fn settle_balances(&self, orders: &[Value]) -> Result<()> {
        for order in orders {
            if self.history.borrow().tangles.contains_key(text(order, "id")) {
                self.repeat_failed_refunds(order).await?;
                self.answer_tangled(order).await?;
            } else {
                for refund in made_at_the_processor(order) {
                    self.classify(refund, "goodwill").await?;
                }
            }
        }
        Ok(())
    }

    /// Returns an order that is paid and shipped.
    async fn place_tangled(&self) -> Result<Option<Value>> {
        if self.history.borrow().began_old {
            return Ok(None);
        }
        let lines = json!([{"sku": STOCK[0].0, "quantity": 4}, {"sku": STOCK[1].0, "quantity": 2}]);
        let payment = json!({"provider": "sandbox", "method": "card_ok", "capture": "automatic"});
        let body = order(&self.name("buyer"), lines, payment);
        let Some(mut order) = self.post(TANGLED, "/store/v1/orders", body).await? else { return Ok(None) };
        let id = text(&order, "id").to_owned();
        let Some(payment) = self.await_attempt(&id, "captured").await? else { return Ok(None) };
        order["payment_attempt"] = payment;
        let shipment = self.change("tangled shipment", &id, "fulfilments", json!({})).await?;
        Ok(shipment.map(|_| order))
    }

    fn with_tangle<T>(&self, order: &str, change: impl FnOnce(&mut Tangle) -> T) -> T {
        change(self.history.borrow_mut().tangles.entry(order.to_owned()).or_default())
    }

    fn credit(&self, order: &str, amount: i64) {
        self.with_tangle(order, |tangle| tangle.credits += amount);
    }

    async fn adjust_tangled(&self, action: &'static str, id: &str, body: Value) -> Result<()> {
        let order = self.change(action, id, "adjustments", body).await?.unwrap_or_default();
        self.credit(id, each(&order, "adjustments").last().map_or(0, |last| number(last, "amount")));
        Ok(())
    }

    async fn return_tangled(&self, id: &str) -> Result<()> {
        let value = self.value_of_a_unit(id).await?;
        if self.change("return", id, "returns", return_of_a_unit(json!({}))).await?.is_some() {
            self.credit(id, value);
        }
        Ok(())
    }

    async fn exchange_tangled(&self, id: &str, dispute: Dispute) -> Result<()> {
        let value = self.value_of_a_unit(id).await?;
        let Some(returned) = self.exchange_a_unit(id).await? else { return Ok(()) };
        self.credit(id, value);
        if matches!(dispute, Dispute::Open | Dispute::Lost) {
            balance_kept::check_disputed(&returned)?;
        }
        Ok(())
    }

    async fn value_of_a_unit(&self, id: &str) -> Result<i64> {
        let path = format!("/admin/v1/orders/{id}/returns/preview");
        let request = self.request("", Method::POST, path, return_of_a_unit(json!({})));
        Ok(number(&self.insist(&request).await?.expect(200)?, "items"))
    }

    async fn answer_tangled(&self, order: &Value) -> Result<()> {
        let id = text(order, "id");
        for refund in made_at_the_processor(order) {
            if !self.with_tangle(id, |tangle| tangle.answered.insert(text(refund, "id").to_owned())) {
                continue;
            }
            let is_goodwill = self.chance(50);
            self.classify(refund, if is_goodwill { "goodwill" } else { "items" }).await?;
            if is_goodwill {
                self.credit(id, number(refund, "amount"));
            }
        }
        Ok(())
    }

    async fn classify(&self, refund: &Value, class: &str) -> Result<()> {
        let path = format!("/admin/v1/refunds/{}/classify", text(refund, "id"));
        let response = self.insist(&self.request("", Method::POST, path, json!({"class": class}))).await?;
        // The old rules may have given it items already.
        let is_answered =
            response.status == 200 || (response.status == 409 && self.history.borrow().began_old);
        ensure!(is_answered, "the shop refuses an answer for {refund}: {}", response.text);
        self.count("classification", 1);
        Ok(())
    }

    /// The buyer's bank sends a refund of the shop back.
    async fn fail_refund(&self, order: &Value) -> Result<()> {
        let mut own =
            each(order, "refunds").filter(|it| it["status"] == "succeeded" && it["origin"] != "provider");
        if let Some(refund) = own.find_map(|refund| refund["provider_object"].as_str()) {
            self.cards.post("/sandbox/control", &json!({"fail_refund": refund})).await?.expect(200)?;
            self.count("failed refund", 1);
        }
        Ok(())
    }

    async fn repeat_failed_refunds(&self, order: &Value) -> Result<()> {
        let owed: i64 = each(order, "refunds").map(|refund| number(refund, "owed")).sum();
        if owed > 0 {
            // If less were owed by now, the rest would be a further credit.
            let body = json!({"amount": euros(owed.unsigned_abs()), "if_revision": order["revision"]});
            let path = format!("/admin/v1/orders/{}/refunds", text(order, "id"));
            let response = self.insist(&self.request("", Method::POST, path, body)).await?;
            self.count("repeated refund", (response.status < 300).into());
        }
        Ok(())
    }

    async fn advance_dispute(&self, intent: &str, dispute: Dispute) -> Result<Dispute> {
        if dispute == Dispute::Absent {
            return self.open_dispute(intent).await.map(|()| Dispute::Open);
        }
        let is_lost = self.chance(50);
        self.decide_dispute(intent, is_lost).await?;
        Ok(if is_lost { Dispute::Lost } else { Dispute::Won })
    }
}

/// Returns the body of a return of one unit of the first line.
pub(super) fn return_of_a_unit(refund: Value) -> Value {
    json!({"lines": [{"line": 0, "quantity": 1}], "receive": {"restock": true}, "refund": refund})
}

fn made_at_the_processor(order: &Value) -> impl Iterator<Item = &Value> {
    each(order, "refunds").filter(|refund| refund["origin"] == "provider" && refund["status"] == "succeeded")
}
