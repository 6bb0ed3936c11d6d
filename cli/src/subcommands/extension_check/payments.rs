//! Checks payments and refunds.

use std::time::{Duration, Instant};

use shop::{Currency, Money};
use shopnode_contract::manifest::PaymentRules;
use shopnode_contract::payment::{
    CancelPayment, CapturePayment, CreatePayment, CreateRefund, FindPayment, GetPayment, Payment,
    PaymentStatus, Refund, RefundStatus,
};
use shopnode_contract::{Call, NOT_FOUND, Response};

use super::effect::{self, Effect, MAX_PENDING, POLL};
use super::probe::{Probe, done, invalid, new_key};
use super::report::{Checked, Report, Stop, ensure};
use super::requests::rejects_live_mode;
use crate::subcommands::webhook::listen::now;

pub async fn check(
    probe: &Probe,
    report: &mut Report,
    rules: &PaymentRules,
    currency: Option<Currency>,
    wait: Option<Duration>,
) {
    let Some(rule) = rules.currencies.iter().find(|rule| Some(rule.currency) == currency) else {
        return report.skip("payment", "the manifest does not have the currency of --currency");
    };
    let step = rule.step.unwrap_or(1);
    let money = |amount: i64| Money::new((amount + step - 1) / step * step, rule.currency);
    // Converted through floating point, 1.15 and 19.99 lose a cent. The payment covers all refunds.
    let part = money(115);
    let model = CreatePayment {
        key: new_key(),
        amount: money(rule.minimum.max(1_999).max(15 * part.amount)),
        description: "Order 1001".to_owned(),
        order_number: 1001,
        language: Some("en".to_owned()),
        email: None,
        shipping_address: None,
        return_url: "https://example.com/orders/1001".to_owned(),
        callback_url: None,
        expires_at: now().plus_millis(3_600_000),
    };
    report
        .add("payment.mode", rejects_live_mode(probe, &probe.request(&FindPayment { key: new_key() })).await);
    report.add("payment.unknown", probe.lacks(&GetPayment { id: new_key() }).await);
    let made = effect::check(probe, report, &model, rules.key_lifetime_seconds).await;
    let Some((call, payment)) = made.first() else { return report.skip("refund", "refunds need a payment") };
    let refund = |amount| CreateRefund { key: new_key(), payment_id: payment.id.clone(), amount };
    report.add("payment.get", is_open(probe, call, &payment.id).await);
    report.add("refund.unpaid", refuses(probe, &refund(part), "an unpaid payment was refunded").await);
    if rules.can_cancel {
        report.add("payment.cancel", cancel(probe, &model).await);
    }
    let Some(wait) = wait else {
        return report.skip("refund", "captures and refunds need a paid payment: add --wait-for-payment 300");
    };
    report.output.say(&format!(
        "pay {} of test money at {}",
        call.amount,
        payment.url.as_deref().unwrap_or_default()
    ));
    if report.add("payment.pay", pay(probe, rules, call, &payment.id, wait).await).is_none() {
        return report.skip("refund", "refunds need a paid payment");
    }
    let refunds = effect::check(probe, report, &refund(part), rules.key_lifetime_seconds).await;
    report.add(
        "refund.excess",
        refuses(probe, &refund(money(10 * call.amount.amount)), "more was refunded than was paid").await,
    );
    report.add("payment.refunds", lists_refunds(probe, call, &payment.id, refunds.len()).await);
    report.add("payment.final", stays_paid(probe, rules, call, &payment.id).await);
}

/// Returns the status of a payment, whose key and amount must never change.
async fn status(probe: &Probe, call: &CreatePayment, id: &str) -> Checked<PaymentStatus> {
    let payment = probe.get(&GetPayment { id: id.to_owned() }).await?;
    call.check(&payment).map_err(|violation| invalid(GetPayment::TYPE, &violation.within("data")))?;
    Ok(payment.status)
}

async fn is_open(probe: &Probe, call: &CreatePayment, id: &str) -> Checked {
    let is_open = status(probe, call, id).await? == PaymentStatus::Open;
    ensure(is_open, "a payment that nobody has paid is not open", "report it as open until the buyer acts")
}

async fn cancel(probe: &Probe, call: &CreatePayment) -> Checked {
    let cancel = CancelPayment { id: effect::create(probe, call).await?.id };
    if probe.get(&cancel).await?.status == PaymentStatus::Open {
        return Err(Stop::Skipped("the service has left the page open".to_owned()));
    }
    let later = [probe.get(&cancel).await?.status, status(probe, call, &cancel.id).await?];
    ensure(
        later == [PaymentStatus::Canceled; 2],
        "a canceled payment does not stay canceled",
        "cancel it at the service, and return its status",
    )
}

async fn pay(probe: &Probe, rules: &PaymentRules, call: &CreatePayment, id: &str, wait: Duration) -> Checked {
    let mut end = Instant::now() + wait;
    let mut is_captured = false;
    let fix = "set shop_captures exactly if a payment stays approved until payment.capture";
    while Instant::now() < end {
        match status(probe, call, id).await? {
            PaymentStatus::Paid => {
                return ensure(is_captured == rules.shop_captures, "it was paid without a capture", fix);
            }
            PaymentStatus::Approved if !is_captured => {
                ensure(rules.shop_captures, "it is approved, but the shop would never capture it", fix)?;
                let response = probe.ask(&CapturePayment { id: id.to_owned() }).await?;
                if !matches!(response, Response::Pending) {
                    done::<CapturePayment>(response)?;
                }
                end = Instant::now() + MAX_PENDING;
                is_captured = true;
            }
            PaymentStatus::Failed | PaymentStatus::Canceled => {
                return Err(Stop::Skipped("the payment has failed or was canceled".to_owned()));
            }
            _ => tokio::time::sleep(POLL).await,
        }
    }
    Err(Stop::Skipped("the payment was not paid in time".to_owned()))
}

async fn lists_refunds(probe: &Probe, call: &CreatePayment, id: &str, made: usize) -> Checked {
    let by_id = probe.get(&GetPayment { id: id.to_owned() }).await?;
    let by_key = probe.get(&FindPayment { key: call.key.clone() }).await?;
    ensure(
        by_id.refunds.len() >= made && by_key.refunds.len() >= made,
        "a look-up of the payment lacks refunds",
        "return all refunds, each with its key, from both payment.get and payment.find",
    )
}

async fn stays_paid(probe: &Probe, rules: &PaymentRules, call: &CreatePayment, id: &str) -> Checked {
    let mut seen = Vec::new();
    if rules.shop_captures {
        seen.push(probe.get(&CapturePayment { id: id.to_owned() }).await?.status);
    }
    if rules.can_cancel {
        seen.push(probe.get(&CancelPayment { id: id.to_owned() }).await?.status);
    }
    seen.push(status(probe, call, id).await?);
    ensure(
        seen.iter().all(|status| *status == PaymentStatus::Paid),
        "a paid payment has changed its status",
        "keep it paid after a refund, a cancellation and a second capture",
    )
}

async fn refuses(probe: &Probe, call: &CreateRefund, problem: &str) -> Checked {
    match probe.ask(call).await? {
        Response::Done { data } => {
            ensure(data.status == RefundStatus::Failed, problem, "pass on the service's refusal")
        }
        Response::Refused { .. } => Ok(()),
        Response::Pending => Err(Stop::Skipped("the refund is pending".to_owned())),
    }
}

impl Effect for CreatePayment {
    const NAME: &'static str = "payment";

    fn another(&self, _: i64) -> Self {
        Self { key: new_key(), ..self.clone() }
    }

    fn id(payment: &Payment) -> &str {
        &payment.id
    }

    async fn find(&self, probe: &Probe) -> Checked<Response<Payment>> {
        let response = probe.ask(&FindPayment { key: self.key.clone() }).await?;
        if let Response::Done { data } = &response {
            self.check(data).map_err(|violation| invalid(FindPayment::TYPE, &violation.within("data")))?;
        }
        Ok(response)
    }
}

impl Effect for CreateRefund {
    const NAME: &'static str = "refund";

    /// The amounts differ, because Mollie rejects two equal refunds in a row.
    fn another(&self, nth: i64) -> Self {
        Self {
            key: new_key(),
            amount: Money::new(self.amount.amount * nth, self.amount.currency),
            ..self.clone()
        }
    }

    fn id(refund: &Refund) -> &str {
        &refund.id
    }

    async fn find(&self, probe: &Probe) -> Checked<Response<Refund>> {
        let mut refunds = probe.get(&GetPayment { id: self.payment_id.clone() }).await?.refunds;
        refunds.retain(|refund| refund.key.as_ref() == Some(&self.key));
        ensure(
            refunds.len() < 2,
            "the payment has several refunds with one key",
            "look for the key under a lock before you refund",
        )?;
        let Some(data) = refunds.pop() else {
            return Ok(Response::Refused { code: NOT_FOUND.to_owned(), message: String::new() });
        };
        self.check(&data)
            .map_err(|violation| invalid(GetPayment::TYPE, &violation.within("data.refunds[]")))?;
        Ok(Response::Done { data })
    }
}
