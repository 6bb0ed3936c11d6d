//! Payments and refunds.

use shop::Money;
use shopnode_contract::manifest::PaymentRules;
use shopnode_contract::payment::PaymentStatus::{self, Approved, Canceled, Open, Paid, Processing};
use shopnode_contract::payment::{CreatePayment, Payment, Refund, RefundStatus};
use shopnode_contract::{Callback, Request};
use tokio::time::Instant;

use super::{Answer, Fake, MISSING, done, now};

pub(super) struct Record {
    pub payment: Payment,
    pub request: CreatePayment,
    expires: Instant,
}

impl Record {
    pub fn now(&self) -> Payment {
        Payment { status: self.status(), ..self.payment.clone() }
    }

    fn status(&self) -> PaymentStatus {
        match self.payment.status {
            Open | Approved if Instant::now() >= self.expires => Canceled,
            status => status,
        }
    }
}

impl Fake {
    /// Pays as the buyer, or approves if the shop captures. See [`Fake::finish`].
    pub fn pay(&mut self, id: &str) -> bool {
        let shop_captures = self.manifest.payments.as_ref().is_some_and(|rules| rules.shop_captures);
        self.finish(id, if shop_captures { Approved } else { Paid })
    }

    /// Changes the payment with this id or URL as its buyer or their bank would. Returns false if it is too late.
    pub fn finish(&mut self, id: &str, status: PaymentStatus) -> bool {
        let found = self.position(id.rsplit('/').next().unwrap_or(id));
        let Some(at) = found.filter(|at| matches!(self.payments[*at].status(), Open | Processing)) else {
            return false;
        };
        self.payments[at].payment.status = status;
        self.payment_changed(at);
        true
    }

    /// Refunds as staff would in the provider's dashboard.
    pub fn refund_outside(&mut self, id: &str, amount: Money) -> bool {
        self.refund(id, None, amount).is_ok()
    }

    pub(super) fn payment_call(&mut self, request: &Request) -> Option<Answer> {
        let rules = self.manifest.payments.clone()?;
        Some(match request {
            Request::CreatePayment(call) => self.create(call, &rules),
            Request::FindPayment(call) => {
                let all = self.payments.iter().filter(|record| record.payment.key == call.key);
                all.max_by_key(|record| record.status() == Paid)
                    .map(Record::now)
                    .ok_or(MISSING)
                    .and_then(done)
            }
            Request::GetPayment(call) => self.change(&call.id, &[], Open),
            Request::CapturePayment(call) if rules.shop_captures => self.change(&call.id, &[Approved], Paid),
            Request::CancelPayment(call) if rules.can_cancel => {
                self.change(&call.id, &[Open, Approved], Canceled)
            }
            Request::CreateRefund(call) => self.refund(&call.payment_id, Some(&call.key), call.amount),
            _ => return None,
        })
    }

    fn create(&mut self, call: &CreatePayment, rules: &PaymentRules) -> Answer {
        if let Some(first) = self.keys.get(&call.key).and_then(|at| self.payments.get(*at)) {
            return done(first.now());
        }
        let Money { amount, currency } = call.amount;
        let rule = rules.currencies.iter().find(|rule| rule.currency == currency);
        if !rule.is_some_and(|rule| {
            amount >= rule.minimum && amount.checked_rem(rule.step.unwrap_or(1)) == Some(0)
        }) {
            return Err(("invalid_amount", "The amount or its currency is not supported."));
        }
        let id = self.new_id("tr_");
        let url = Some(format!("{}/fake/pay/{id}", self.base_url));
        let payment = Payment {
            id,
            key: call.key.clone(),
            status: Open,
            amount: call.amount,
            test_mode: self.manifest.test_mode,
            url,
            refunds: Vec::new(),
        };
        self.keys.insert(&call.key, self.payments.len());
        self.payments.push(Record {
            payment: payment.clone(),
            request: call.clone(),
            expires: Instant::now() + self.page_lifetime,
        });
        done(payment)
    }

    fn change(&mut self, id: &str, from: &[PaymentStatus], to: PaymentStatus) -> Answer {
        let at = self.position(id).ok_or(MISSING)?;
        let record = &mut self.payments[at];
        if from.contains(&record.status()) {
            record.payment.status = to;
        }
        done(record.now())
    }

    fn refund(&mut self, payment: &str, key: Option<&str>, amount: Money) -> Answer {
        let at = self.position(payment).ok_or(MISSING)?;
        let id = self.new_id("re_");
        let payment = &mut self.payments[at].payment;
        if let Some(first) = key.and_then(|key| payment.refunds.get(*self.keys.get(key)?)) {
            return done(first);
        }
        let left =
            payment.amount.amount - payment.refunds.iter().map(|refund| refund.amount.amount).sum::<i64>();
        if payment.status != Paid
            || amount.currency != payment.amount.currency
            || !(1..=left).contains(&amount.amount)
        {
            return Err(("not_refundable", "The payment does not have this amount left."));
        }
        if let Some(key) = key {
            self.keys.insert(key, payment.refunds.len());
        }
        let refund = Refund {
            id,
            key: key.map(str::to_owned),
            status: RefundStatus::Succeeded,
            amount,
            created_at: now(),
        };
        payment.refunds.push(refund.clone());
        self.payment_changed(at);
        done(refund)
    }

    pub(super) fn position(&self, id: &str) -> Option<usize> {
        self.payments.iter().rposition(|record| record.payment.id == id)
    }

    fn payment_changed(&self, at: usize) {
        let request = &self.payments[at].request;
        self.call_back(request.callback_url.as_deref(), &Callback::Payment { key: request.key.clone() });
    }
}
