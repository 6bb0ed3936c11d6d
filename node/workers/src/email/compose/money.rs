//! The sentences about an order's money, for each way to pay.

use shop::calendar::Calendar;
use shop::event::Event;
use shop::ids::RefundId;
use shop::order::{Order, Orders};
use shop::payment::gift_card::{GiftCard, GiftCards};
use shop::payment::offline::OfflineKind;
use shop::payment::{
    self, Attempt, DisputeStatus, Intent, Provider, Refund, RefundCause, RefundState, State, queries,
};
use shopnode_integrations::email::templates::{harmless, one_line};
use shopnode_theme::PaymentDue;
use storage::{Fault, Read};

use super::Facts;
use super::page::{Page, Payment, Row};

impl Facts<'_> {
    /// Says what the customer has paid.
    pub(super) fn paid(&self) -> Result<Vec<String>, Fault> {
        if self.order.totals.total == 0 {
            return Ok(vec![self.say("free", &[])]);
        }
        let sentence = |attempt: &Attempt| {
            let amount = self.money(attempt.captured);
            Ok(match attempt.provider {
                Provider::GiftCard => {
                    let card = self.name(self.gift_card(attempt)?.as_ref());
                    self.say("paid_by_gift_card", &[("amount", &amount), ("card", &card)])
                }
                _ => self.say(if is_card(attempt) { "charged" } else { "paid" }, &[("amount", &amount)]),
            })
        };
        // A reopened order may have payments that went back when it ended.
        let is_returned = |ordinal: u8, attempt: &Attempt| {
            let refunds = self.order.refunds.iter().filter(|refund| refund.payment.ordinal() == ordinal);
            refunds.filter(|refund| !refund.is_replaced()).map(|refund| refund.amount).sum::<i64>()
                >= attempt.captured
        };
        let kept =
            (1..).zip(&self.order.attempts).filter(|(ordinal, attempt)| !is_returned(*ordinal, attempt));
        kept.map(|(_, attempt)| sentence(attempt)).collect()
    }

    /// Says what is authorized and will be captured.
    pub(super) fn reserved(&self) -> Option<String> {
        let (_, attempt) = self.order.open_attempt().filter(|_| payment::is_wanted(self.order))?;
        let charge = match (attempt.state, attempt.intent) {
            (State::Authorized | State::Capturing, Some(Intent::Capture(amount))) => amount,
            (State::Authorized | State::Capturing, None) => attempt.authorized.min(self.order.due()),
            _ => return None,
        };
        let name = if charge == attempt.authorized { "reserved" } else { "reserved_part" };
        Some(self.say(name, &[("amount", &self.money(attempt.authorized)), ("part", &self.money(charge))]))
    }

    /// Adds what is due by a manual payment, and how to pay it.
    pub(super) fn ask_for_payment(&self, page: &mut Page) {
        let Some(due) = PaymentDue::of(self.frame, self.settings, self.order) else { return };
        let amount = self.money(due.amount.amount);
        let name = if due.kind == Some(OfflineKind::CashOnDelivery) { "due_on_delivery" } else { "due" };
        let mut sentences = vec![self.say(name, &[("amount", &amount)])];
        if due.kind == Some(OfflineKind::Prepayment) {
            sentences.push(self.say("due_first", &[]));
        }
        sentences.extend(due.pay_by.map(|at| self.say_deadline("due_by", at)));
        if due.instructions.is_none() && due.kind.is_none() {
            sentences.push(self.say("due_how", &[]));
        }
        page.paragraphs.push(sentences.join(" "));

        let mut rows = Vec::new();
        if let Some(account) = due.account {
            rows.push(self.row("holder", harmless(&account.holder)));
            rows.extend(due.national_numbers.into_iter().map(|(label, value)| Row { label, value }));
            rows.extend((!account.iban.is_empty()).then(|| self.row("iban", account.iban)));
            rows.extend(account.bic.map(|bic| self.row("bic", bic)));
            rows.extend([self.row("amount", amount), self.row("reference", due.reference)]);
        }
        page.payment = (due.title.is_some() || due.instructions.is_some()).then(|| Payment {
            title: due.title.as_deref().map_or_else(|| self.say("how_to_pay", &[]), harmless),
            rows,
            instructions: due.instructions.iter().flat_map(|text| text.lines()).map(one_line).collect(),
            has_qr_code: due.qr.is_some() && page.button.is_some(),
        });
    }

    /// Adds what is due while the customer has yet to choose how to pay it.
    pub(super) fn ask_for_balance(&self, page: &mut Page) {
        let amount = self.money(self.order.due());
        // An API client's order is paid through that client.
        let button = page.button.as_mut().filter(|_| self.order.owner.is_none());
        let text = if button.is_some() { "balance_due" } else { "balance_due_how" };
        if let Some(button) = button {
            button.label = self.say("pay_balance", &[("amount", &amount)]);
        }
        page.paragraphs.push(self.say(text, &[("amount", &amount)]));
    }

    /// Returns whether the order was canceled because its manual payment was late.
    pub(super) fn is_overdue(&self) -> bool {
        self.order
            .attempts
            .last()
            .is_some_and(|attempt| attempt.failure.as_deref() == Some(payment::DEADLINE_PASSED))
    }

    /// Says what becomes of a payment that was still open when the order was canceled.
    pub(super) fn not_collected(&self) -> Option<String> {
        let attempt = self
            .order
            .latest_attempt()
            .map(|(_, attempt)| attempt)
            .filter(|attempt| attempt.captured == 0)?;
        let name = match attempt.provider {
            Provider::Manual => "no_need_to_pay",
            _ if attempt.authorized > 0 => "not_charged",
            _ => return None,
        };
        Some(self.say(name, &[]))
    }

    /// Says what the refunds of this command return, and where to, and what it has withheld.
    pub(super) fn new_refunds(&self) -> Result<Vec<String>, Fault> {
        let refunds = self.created_refunds().filter_map(|id| Some((id, queries::refund(self.order, id)?)));
        let refunds = refunds.filter(|(_, refund)| refund.amount > 0 && !refund.is_replaced());
        let sentences = refunds.map(|(id, refund)| Ok(self.refund(id, refund)?.1));
        sentences.chain(self.withheld()?.into_iter().map(Ok)).collect()
    }

    /// Returns whether the money of a refund is known to have left the shop, and the sentence about it.
    pub(super) fn refund(&self, id: RefundId, refund: &Refund) -> Result<(bool, String), Fault> {
        if !self.order.has_passed_back(refund) || self.created_refunds().all(|created| created != id) {
            return self.refund_of(self.order, id, refund);
        }
        // The refunds that send the money were opened on earlier orders, just before this one.
        let created = self.events.iter().rev().filter_map(|event| match event {
            Event::Payment(payment::Event::RefundCreated { refund_id, .. }) => Some(*refund_id),
            _ => None,
        });
        let mut told = Vec::new();
        let mut unsent = refund.amount;
        for sent in created.skip_while(|other| *other != id).skip(1).take_while(|it| it.order() != self.id) {
            if let Some(order) = self.view.get::<Orders>(&sent.order())?
                && let Some(refund) = queries::refund(&order, sent).filter(|it| it.destination.is_none())
            {
                told.push(self.refund_of(&order, sent, refund)?);
                unsent -= refund.amount;
            }
        }
        let mut withheld = self.withheld_earlier()?;
        // Below active version 12, only a lost dispute withholds money, and no event says so.
        if withheld.is_empty() && unsent > 0 {
            withheld.push(self.say("refund_charged_back", &[("amount", &self.money(unsent))]));
        }
        told.extend(withheld.into_iter().map(|sentence| (false, sentence)));
        let (are_sent, sentences): (Vec<bool>, Vec<String>) = told.into_iter().unzip();
        Ok((!are_sent.contains(&false), sentences.join(" ")))
    }

    fn refund_of(&self, order: &Order, id: RefundId, refund: &Refund) -> Result<(bool, String), Fault> {
        let amount = self.money(refund.amount);
        let attempt = queries::attempt(order, refund.payment);
        let (to, is_sent) = match attempt {
            _ if refund.is_by_transfer() => ("by_transfer", true),
            Some(attempt) if attempt.provider == Provider::GiftCard => {
                let card = self.gift_card(attempt)?;
                let calendar = Calendar::read(self.view)?;
                let is_invalid = card.as_ref().is_some_and(|card| {
                    card.obstacle(&calendar, self.at).is_some() && card.balance.amount > 0
                });
                let name = if is_invalid { "back_on_invalid_gift_card" } else { "back_on_gift_card" };
                return Ok((
                    true,
                    self.say(name, &[("amount", &amount), ("card", &self.name(card.as_ref()))]),
                ));
            }
            // A refund from before active version 9 succeeded in the command that created it, before anybody sent it.
            Some(attempt) if attempt.provider == Provider::Manual => {
                ("to_you", !self.events.is_empty() && self.created_refunds().all(|created| created != id))
            }
            Some(attempt) if !is_card(attempt) => ("to_method", true),
            _ => ("to_card", true),
        };
        let (is_sent, name) = match refund.state {
            RefundState::Succeeded if is_sent => (true, "refunded"),
            _ if attempt.is_some_and(is_charged_back) => (false, "refund_disputed"),
            RefundState::Failed => (false, "refund_failed"),
            _ => (false, "will_refund"),
        };
        Ok((is_sent, self.say(name, &[("amount", &amount), ("to", &self.say(to, &[]))])))
    }

    fn name(&self, card: Option<&GiftCard>) -> String {
        match card {
            Some(card) => self.say("gift_card_ending", &[("ending", &card.code.ending)]),
            None => self.say("gift_card", &[]),
        }
    }

    pub(super) fn created_refunds(&self) -> impl Iterator<Item = RefundId> {
        self.events.iter().filter_map(|event| match event {
            Event::Payment(payment::Event::RefundCreated { refund_id, .. })
                if refund_id.order() == self.id =>
            {
                Some(*refund_id)
            }
            _ => None,
        })
    }

    fn gift_card(&self, attempt: &Attempt) -> Result<Option<GiftCard>, Fault> {
        attempt.method.parse().map_or(Ok(None), |id| self.view.get::<GiftCards>(&id))
    }
}

/// Returns whether the bank has yet to decide on a chargeback. The provider refuses refunds meanwhile.
pub(super) fn is_charged_back(attempt: &Attempt) -> bool {
    attempt
        .disputes
        .iter()
        .any(|dispute| matches!(dispute.status, DisputeStatus::NeedsResponse | DisputeStatus::UnderReview))
}

/// On a hosted page the customer may have chosen a wallet or a bank account instead.
pub(super) fn is_card(attempt: &Attempt) -> bool {
    attempt.provider.charges_cards() && attempt.method != shop::payment::HOSTED_METHOD
}

/// Names the text that says why money goes back. For an order that was never confirmed, no other email does.
pub(super) fn reason(refund: &Refund) -> &'static str {
    match refund.cause {
        RefundCause::Requested => "cause_requested",
        RefundCause::OrderCanceled => "cause_canceled",
        RefundCause::UnitsCanceled => "cause_partly_canceled",
        RefundCause::PaidTwice => "cause_paid_twice",
        RefundCause::OrderExpired => "cause_expired",
        RefundCause::LateMoney => "cause_late",
    }
}
