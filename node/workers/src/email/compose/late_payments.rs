//! The emails about a payment that fails or arrives after the checkout.

use shop::event::Event;
use shop::ids::PaymentId;
use shop::order::Status;
use shop::payment::{self, queries};
use storage::Fault;

use super::page::Page;
use super::{Facts, money};

impl Facts<'_> {
    pub(super) fn payment_failed(&self) -> Result<Option<Page>, Fault> {
        if !payment::is_wanted(self.order) || self.order.open_attempt().is_some() {
            return Ok(None);
        }
        let mut page = self.begin("payment_failed", self.order.due(), self.say("payment_failed", &[]));
        self.ask_for_balance(&mut page);
        page.paragraphs
            .extend(self.order.payable_until().ok().map(|at| self.say_deadline("reserved_until", at)));
        self.with_order(page).map(Some)
    }

    pub(super) fn expired(&self) -> Result<Option<Page>, Fault> {
        if self.order.status != Status::Expired {
            return Ok(None);
        }
        let mut page = self.begin("expired", self.order.totals.total, self.say("expired", &[]));
        self.add_list(&mut page, "list_canceled", &self.units(|_, line| line.quantity))?;
        Ok(Some(page))
    }

    pub(super) fn payment_received(&self, ordinal: u8) -> Result<Option<Page>, Fault> {
        let attempt = queries::attempt(self.order, PaymentId::of(self.id, ordinal));
        let Some(attempt) = attempt.filter(|attempt| attempt.captured > 0) else { return Ok(None) };
        let lead = self.say("paid", &[("amount", &self.money(attempt.captured))]);
        let mut page = self.begin("payment_received", attempt.captured, lead);
        let refund = self.created_refunds().find_map(|id| queries::refund(self.order, id));
        let refund = refund.filter(|refund| !refund.is_replaced());
        page.paragraphs.extend(refund.map(|refund| self.say(money::reason(refund), &[])));
        page.paragraphs.extend(self.new_refunds()?);
        self.ask_for_payment(&mut page);
        Ok(Some(page))
    }

    /// Acknowledges the money that came with this command.
    pub(super) fn new_payment(&self) -> Option<String> {
        self.events.iter().find_map(|event| match event {
            Event::Payment(payment::Event::Captured { order_id, payment_id, amount })
                if *order_id == self.id =>
            {
                // Staff may have reversed it since.
                let amount = amount.amount.min(queries::attempt(self.order, *payment_id)?.captured);
                (amount > 0).then(|| self.say("paid", &[("amount", &self.money(amount))]))
            }
            _ => None,
        })
    }
}
