//! The calls for Checkout Sessions.
//!
//! Source: `checkout/_session.py` and `params/checkout/` of Stripe's Python SDK, version 16.1.

use serde::Deserialize;
use shop::Money;
use tracing::Instrument;

use super::client::{Answer, Client, Fields, path_id};
use super::failure::{malformed, read_answer};
use super::objects::{
    Intent, Malformed, Metadata, brief, checked_id, checked_url, currency, minor_units, word_in,
};
use super::payments::{call_span, capture_method, stripe_amount};
use crate::payment::{
    CallError, Cancel, CreateSession, IdempotencyKey, NextAction, Observed, ObservedSession, PaymentStatus,
    Source,
};

pub(super) const SESSIONS: &str = "/v1/checkout/sessions";
/// Asks for the payment with every session, because `payment_status` does not tell whether an unpaid one is
/// authorized, clearing or failed.
const EXPAND: (&str, &str) = ("expand[]", "payment_intent.latest_charge");
/// The values of `locale`. Stripe rejects any other.
const LOCALES: &str = "bg cs da de el en en-GB es es-419 et fi fil fr fr-CA hi-IN hr hu id it ja ko lt lv ms mt nb nl pl \
    pt pt-BR ro ru sk sl sv th tr vi zh zh-HK zh-TW";

pub(super) async fn create(client: &Client, request: &CreateSession) -> Result<ObservedSession, CallError> {
    let mut form: Fields = vec![
        ("mode", "payment".to_owned()),
        ("line_items[0][quantity]", "1".to_owned()),
        ("line_items[0][price_data][currency]", request.amount.currency.as_str().to_ascii_lowercase()),
        ("line_items[0][price_data][unit_amount]", stripe_amount(request.amount)?),
        ("line_items[0][price_data][product_data][name]", request.title.clone()),
        // The shopper has agreed to a total in this currency.
        ("adaptive_pricing[enabled]", "false".to_owned()),
        ("success_url", request.return_url.0.clone()),
        ("cancel_url", request.return_url.0.clone()),
        ("expires_at", request.expires_at_s.to_string()),
        ("metadata[attempt]", request.attempt_id.clone()),
        ("metadata[order]", request.order_id.clone()),
        ("payment_intent_data[metadata][attempt]", request.attempt_id.clone()),
        ("payment_intent_data[metadata][order]", request.order_id.clone()),
        ("payment_intent_data[capture_method]", capture_method(request.capture).to_owned()),
        (EXPAND.0, EXPAND.1.to_owned()),
    ];
    form.extend(request.email.as_ref().map(|email| ("customer_email", email.0.clone())));
    form.extend(request.language.as_deref().and_then(locale).map(|locale| ("locale", locale.to_owned())));
    // Some accounts have Managed Payments by default. Stripe would then be the seller, and add its own tax.
    form.push(("managed_payments[enabled]", "false".to_owned()));
    let trace = request.traceparent.as_deref();
    match post(client, &form, &request.key, trace).await {
        Err(CallError::NotDone { code, detail, .. })
            if code == "parameter_unknown" && detail.contains("managed_payments") =>
        {
            form.pop();
            post(client, &form, &request.key.of_fallback(), trace).await
        }
        other => other,
    }
}

async fn post(
    client: &Client,
    form: &Fields,
    key: &IdempotencyKey,
    traceparent: Option<&str>,
) -> Result<ObservedSession, CallError> {
    let call = client.post(SESSIONS, form, key, traceparent);
    read(call.instrument(call_span("create_session", key)).await?, Source::Answer)
}

pub(super) async fn expire(client: &Client, request: &Cancel) -> Result<ObservedSession, CallError> {
    let id = path_id(&request.provider_id)?;
    let trace = request.traceparent.as_deref();
    let path = format!("{SESSIONS}/{id}/expire");
    let form: Fields = vec![(EXPAND.0, EXPAND.1.to_owned())];
    let call = client.post(&path, &form, &request.key, trace);
    match read(call.instrument(call_span("expire_session", &request.key)).await?, Source::Answer) {
        // Only an open session can be expired, and the error does not show what this one is instead.
        Err(refusal @ CallError::NotDone { .. }) => match retrieve(client, id, trace).await {
            Ok(seen) if !matches!(seen.payment.status, PaymentStatus::RequiresAction { .. }) => Ok(seen),
            _ => Err(refusal),
        },
        other => other,
    }
}

pub(super) async fn retrieve(
    client: &Client,
    id: &str,
    traceparent: Option<&str>,
) -> Result<ObservedSession, CallError> {
    let query: Fields = vec![(EXPAND.0, EXPAND.1.to_owned())];
    read(client.get(&format!("{SESSIONS}/{}", path_id(id)?), &query, traceparent).await?, Source::Poll)
}

fn read(answer: Answer, source: Source) -> Result<ObservedSession, CallError> {
    let session: Session = read_answer(answer, &source)?.or_not_done()?;
    session.observed(source).map_err(|error| malformed(&error))
}

/// Returns Stripe's locale for a language tag, or else for its language without the region.
fn locale(tag: &str) -> Option<&'static str> {
    let known = |tag: &str| LOCALES.split(' ').find(|locale| locale.eq_ignore_ascii_case(tag));
    known(tag).or_else(|| known(tag.split_once('-')?.0))
}

#[derive(Deserialize)]
struct Session {
    id: String,
    livemode: Option<bool>,
    status: String,
    amount_total: i64,
    currency: String,
    created: i64,
    url: Option<String>,
    metadata: Option<Metadata>,
    payment_intent: Option<Intent>,
}

impl Session {
    fn observed(self, source: Source) -> Result<ObservedSession, Malformed> {
        use PaymentStatus as P;
        let session_id = checked_id(&self.id)?;
        let payment = self.payment_intent.map(|intent| intent.observed(source.clone())).transpose()?;
        let status = match (self.status.as_str(), payment) {
            ("complete", Some(mut payment)) => {
                payment.status = match payment.status {
                    // The shopper still has to pay a voucher, make a transfer, or verify a bank account.
                    P::RequiresAction { .. } | P::RequiresConfirmation => P::Processing,
                    P::RequiresMethod => P::Declined { code: "payment_failed".to_owned() },
                    other => other,
                };
                return Ok(ObservedSession { session_id, payment });
            }
            ("open", Some(payment)) if matches!(payment.status, P::Authorized | P::Captured) => {
                return Ok(ObservedSession { session_id, payment });
            }
            // An expiry proves nothing about money that has moved, or still may.
            ("expired", Some(payment))
                if matches!(payment.status, P::Authorized | P::Captured | P::Processing) =>
            {
                return Ok(ObservedSession { session_id, payment });
            }
            ("open", _) => {
                let url = checked_url(self.url.as_deref().unwrap_or_default())?;
                P::RequiresAction { next_action: NextAction::Redirect { url } }
            }
            ("expired", _) => P::Canceled,
            (other, _) => {
                return Err(Malformed(format!("session status {:?} without a payment", brief(other))));
            }
        };
        let currency = currency(&self.currency)?;
        let payment = Observed {
            provider_id: session_id.clone(),
            attempt_id: word_in(self.metadata.as_ref(), "attempt"),
            order_id: word_in(self.metadata.as_ref(), "order"),
            status,
            amount: Money::new(minor_units(self.amount_total, currency)?, currency),
            authorized_minor: 0,
            captured_minor: 0,
            refunded_minor: 0,
            refunds: Vec::new(),
            refunds_complete: true,
            capture_before: None,
            card_country: None,
            transaction: None,
            is_test: self.livemode == Some(false),
            created_s: self.created,
            source,
        };
        Ok(ObservedSession { session_id, payment })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{Session, locale};
    use crate::payment::Source;

    #[test]
    fn a_session_and_its_payment_decide_together() {
        let check = |session: &str, payment: &str, expect: &str| {
            let intent =
                json!({"id": "pi_1", "amount": 5, "currency": "eur", "status": payment, "created": 1});
            let object = json!({"id": "cs_1", "status": session, "amount_total": 5, "currency": "eur", "created": 1,
                "url": "https://checkout.example/cs_1", "payment_intent": intent});
            let seen =
                serde_json::from_value::<Session>(object).unwrap().observed(Source::Poll).unwrap().payment;
            let seen = format!("{} {:?}", seen.provider_id, seen.status);
            assert!(seen.starts_with(expect), "{session} {payment}: {seen}");
        };
        for unpaid in ["requires_payment_method", "requires_action", "processing", "canceled"] {
            check("open", unpaid, "cs_1 RequiresAction");
        }
        check("open", "succeeded", "pi_1 Captured");
        check("expired", "canceled", "cs_1 Canceled");
        check("expired", "processing", "pi_1 Processing");
        check("complete", "requires_action", "pi_1 Processing");
        check("complete", "requires_payment_method", "pi_1 Declined");
    }

    #[test]
    fn only_locales_that_stripe_has_are_sent() {
        let tags = ["de", "de-AT", "pt-br", "uk", ""];
        assert_eq!(tags.map(locale), [Some("de"), Some("de"), Some("pt-BR"), None, None]);
    }
}
