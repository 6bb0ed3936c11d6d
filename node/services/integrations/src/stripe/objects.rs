//! Reads Stripe's objects, and what each of them proves about a payment.
//!
//! Sources: <https://docs.stripe.com/api/payment_intents/object>, `/api/charges/object`, `/api/refunds/object`,
//! `/api/disputes/object`. Fields that compatible servers leave out are optional here, and unknown fields are ignored.

use std::collections::BTreeMap;

use reqwest::Url;
use serde::Deserialize;
use serde_json::Value;
use shop::money::MAX_AMOUNT_MINOR;
use shop::payment::{Dispute, DisputeStatus};
use shop::{Currency, Money, Timestamp};

use super::config::is_loopback;
use super::units::from_stripe;
use crate::payment::{
    NextAction, Observed, ObservedDispute, ObservedRefund, PaymentStatus, RefundStatus, Source,
};

/// An object that this code cannot interpret. It proves nothing.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("not an object of this protocol: {0}")]
pub struct Malformed(pub String);

pub(super) type Metadata = BTreeMap<String, Value>;

#[derive(Debug, Deserialize)]
pub(super) struct Intent {
    id: String,
    livemode: Option<bool>,
    amount: i64,
    amount_capturable: Option<i64>,
    amount_received: Option<i64>,
    currency: String,
    status: String,
    created: i64,
    metadata: Option<Metadata>,
    next_action: Option<Action>,
    last_payment_error: Option<PaymentError>,
    latest_charge: Option<Expandable<Charge>>,
}

/// What identifies a payment or a session.
#[derive(Debug, Deserialize)]
pub(super) struct Head {
    pub id: String,
    pub created: i64,
    metadata: Option<Metadata>,
}

impl Head {
    /// Returns the attempt for which the object was made.
    pub(super) fn attempt_id(&self) -> Option<String> {
        word_in(self.metadata.as_ref(), "attempt")
    }

    pub(super) fn is_of(&self, attempt_id: &str) -> bool {
        self.attempt_id().as_deref() == Some(attempt_id)
    }
}

/// One page of a list.
#[derive(Debug, Deserialize)]
pub(super) struct List<T> {
    pub data: Vec<T>,
    #[serde(default)]
    pub has_more: bool,
}

/// An object that is sent either whole or as its id.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum Expandable<T> {
    Object(Box<T>),
    Id(String),
}

#[derive(Debug, Deserialize)]
pub(super) struct Charge {
    id: String,
    livemode: Option<bool>,
    amount: i64,
    amount_captured: Option<i64>,
    amount_refunded: Option<i64>,
    #[serde(default)]
    captured: bool,
    currency: String,
    status: Option<String>,
    #[serde(default)]
    created: i64,
    payment_intent: Option<Expandable<Identified>>,
    metadata: Option<Metadata>,
    refunds: Option<List<RefundObject>>,
    payment_method_details: Option<MethodDetails>,
}

#[derive(Debug, Deserialize)]
struct MethodDetails {
    card: Option<CardDetails>,
}

#[derive(Debug, Deserialize)]
struct CardDetails {
    capture_before: Option<u32>,
    country: Option<String>,
}

#[derive(Debug, Deserialize)]
pub(super) struct DisputeObject {
    id: String,
    amount: i64,
    currency: String,
    status: String,
    reason: Option<String>,
    payment_intent: Option<Expandable<Identified>>,
    evidence_details: Option<EvidenceDetails>,
}

#[derive(Debug, Deserialize)]
struct EvidenceDetails {
    /// 0 or null if the bank accepts no evidence.
    due_by: Option<u32>,
}

#[derive(Debug, Deserialize)]
struct Identified {
    id: String,
}

#[derive(Debug, Deserialize)]
pub(super) struct RefundObject {
    id: String,
    amount: i64,
    currency: String,
    status: Option<String>,
    failure_reason: Option<String>,
    pending_reason: Option<String>,
    #[serde(default)]
    created: i64,
    payment_intent: Option<Expandable<Identified>>,
    metadata: Option<Metadata>,
}

#[derive(Debug, Deserialize)]
struct Action {
    #[serde(rename = "type")]
    kind: String,
    redirect_to_url: Option<Redirect>,
}

#[derive(Debug, Deserialize)]
struct Redirect {
    url: String,
}

#[derive(Debug, Deserialize)]
struct PaymentError {
    code: Option<String>,
    decline_code: Option<String>,
}

impl Intent {
    /// Returns what this payment proves.
    pub(super) fn observed(self, source: Source) -> Result<Observed, Malformed> {
        let currency = currency(&self.currency)?;
        let minor = |amount: i64| minor_units(amount, currency);
        let amount_minor = minor(self.amount)?;
        let status = self.status()?;
        let (charge, never_charged) = match self.latest_charge {
            Some(Expandable::Object(charge)) => (Some(*charge), false),
            Some(Expandable::Id(_)) => (None, false),
            None => (None, true),
        };
        let paid = charge.as_ref().filter(|charge| charge.status.as_deref() == Some("succeeded"));
        let authorized_minor = match status {
            PaymentStatus::Authorized => minor(self.amount_capturable.unwrap_or(self.amount))?,
            PaymentStatus::Captured => amount_minor,
            PaymentStatus::Canceled => paid.map(|charge| minor(charge.amount)).transpose()?.unwrap_or(0),
            _ => 0,
        };
        let captured_minor = match (self.amount_received, &status) {
            (Some(received), _) => minor(received)?,
            (None, PaymentStatus::Captured) => minor(charge.as_ref().map_or(self.amount, Charge::captured))?,
            (None, _) => 0,
        };
        let refunded_minor = minor(charge.as_ref().and_then(|charge| charge.amount_refunded).unwrap_or(0))?;
        let capture_before = charge.as_ref().and_then(Charge::capture_before);
        let card_country = charge.as_ref().and_then(Charge::card_country);
        let (refunds, refunds_complete) = match charge.and_then(|charge| charge.refunds) {
            Some(list) => (refunds_of(list.data, &source)?, !list.has_more),
            None => (Vec::new(), never_charged),
        };
        Ok(Observed {
            provider_id: checked_id(&self.id)?,
            attempt_id: word_in(self.metadata.as_ref(), "attempt"),
            order_id: word_in(self.metadata.as_ref(), "order"),
            status,
            amount: Money::new(amount_minor, currency),
            authorized_minor,
            captured_minor,
            refunded_minor,
            refunds,
            refunds_complete,
            capture_before,
            card_country,
            transaction: None,
            is_test: self.livemode == Some(false),
            created_s: self.created,
            source,
        })
    }

    fn status(&self) -> Result<PaymentStatus, Malformed> {
        Ok(match self.status.as_str() {
            "requires_confirmation" => PaymentStatus::RequiresConfirmation,
            "requires_action" => PaymentStatus::RequiresAction { next_action: self.next_action()? },
            "processing" => PaymentStatus::Processing,
            "requires_capture" => PaymentStatus::Authorized,
            "succeeded" => PaymentStatus::Captured,
            "canceled" => PaymentStatus::Canceled,
            // A new payment has this status. After a refusal it has it again, and names the refusal. Source:
            // <https://docs.stripe.com/payments/paymentintents/lifecycle>.
            "requires_payment_method" => match &self.last_payment_error {
                Some(error) => PaymentStatus::Declined { code: error.code() },
                None => PaymentStatus::RequiresMethod,
            },
            other => return Err(Malformed(format!("payment status {:?}", brief(other)))),
        })
    }

    fn next_action(&self) -> Result<NextAction, Malformed> {
        let Some(action) = &self.next_action else { return Ok(NextAction::ProviderLibrary) };
        match &action.redirect_to_url {
            Some(redirect) if action.kind == "redirect_to_url" => {
                Ok(NextAction::Redirect { url: checked_url(&redirect.url)? })
            }
            _ => Ok(NextAction::ProviderLibrary),
        }
    }
}

impl PaymentError {
    fn code(&self) -> String {
        let code = self.decline_code.as_deref().or(self.code.as_deref());
        code.map_or_else(|| "payment_method_required".to_owned(), clean_code)
    }
}

impl Charge {
    fn card_country(&self) -> Option<String> {
        let code = self.payment_method_details.as_ref()?.card.as_ref()?.country.as_deref()?;
        shop::input::country(code).map(str::to_owned)
    }

    fn capture_before(&self) -> Option<Timestamp> {
        time(self.payment_method_details.as_ref()?.card.as_ref()?.capture_before?)
    }

    fn captured(&self) -> i64 {
        match (self.amount_captured, self.captured) {
            (Some(amount), _) => amount,
            (None, true) => self.amount,
            (None, false) => 0,
        }
    }

    /// Returns what a charge alone proves about its payment. Stripe copies the payment's metadata into the
    /// charge.
    pub(super) fn observed(self, source: Source) -> Result<Observed, Malformed> {
        let currency = currency(&self.currency)?;
        let minor = |amount: i64| minor_units(amount, currency);
        let status = match (self.status.as_deref(), self.captured) {
            (Some("succeeded"), true) => PaymentStatus::Captured,
            (Some("succeeded"), false) => PaymentStatus::Authorized,
            (Some("pending"), _) => PaymentStatus::Processing,
            (Some("failed"), _) => PaymentStatus::Declined { code: "charge_failed".to_owned() },
            (other, _) => return Err(Malformed(format!("charge status {:?}", brief(other.unwrap_or(""))))),
        };
        let succeeded = matches!(status, PaymentStatus::Captured | PaymentStatus::Authorized);
        let amount_minor = minor(self.amount)?;
        let captured_minor = minor(self.captured())?;
        let refunded_minor = minor(self.amount_refunded.unwrap_or(0))?;
        let capture_before = self.capture_before();
        let card_country = self.card_country();
        let (refunds, refunds_complete) = match self.refunds {
            Some(list) => (refunds_of(list.data, &source)?, !list.has_more),
            None => (Vec::new(), false),
        };
        Ok(Observed {
            provider_id: checked_id(&id_of(self.payment_intent).unwrap_or(self.id))?,
            attempt_id: word_in(self.metadata.as_ref(), "attempt"),
            order_id: word_in(self.metadata.as_ref(), "order"),
            status,
            amount: Money::new(amount_minor, currency),
            authorized_minor: if succeeded { amount_minor } else { 0 },
            captured_minor,
            refunded_minor,
            refunds,
            refunds_complete,
            capture_before,
            card_country,
            transaction: None,
            is_test: self.livemode == Some(false),
            created_s: self.created,
            source,
        })
    }
}

impl RefundObject {
    pub(super) fn id(&self) -> &str {
        &self.id
    }

    /// Returns what this refund proves.
    pub(super) fn observed(self, source: Source) -> Result<ObservedRefund, Malformed> {
        let currency = currency(&self.currency)?;
        let status = match self.status.as_deref() {
            Some("succeeded") => RefundStatus::Succeeded,
            Some("pending" | "requires_action") | None => RefundStatus::Pending,
            Some(end @ ("failed" | "canceled")) => {
                RefundStatus::Failed { code: clean_code(self.failure_reason.as_deref().unwrap_or(end)) }
            }
            Some(other) => return Err(Malformed(format!("refund status {:?}", brief(other)))),
        };
        Ok(ObservedRefund {
            provider_refund_id: checked_id(&self.id)?,
            provider_id: id_of(self.payment_intent),
            lacks_funds: status == RefundStatus::Pending
                && self.pending_reason.as_deref() == Some("insufficient_funds"),
            refund_id: word_in(self.metadata.as_ref(), "refund"),
            attempt_id: word_in(self.metadata.as_ref(), "attempt"),
            status,
            amount: Money::new(minor_units(self.amount, currency)?, currency),
            created_s: self.created,
            source,
        })
    }
}

impl DisputeObject {
    pub(super) fn observed(self) -> Result<ObservedDispute, Malformed> {
        let currency = currency(&self.currency)?;
        // Stripe adds values also to older API versions. Staff should look at such a dispute, so it counts as open.
        let unknown = match self.status.split('_').next() {
            Some("warning") => DisputeStatus::WarningNeedsResponse,
            Some("appeal") => DisputeStatus::AppealNeedsResponse,
            _ => DisputeStatus::NeedsResponse,
        };
        let dispute = Dispute {
            object: checked_id(&self.id)?,
            status: serde_json::from_value(Value::String(self.status)).unwrap_or(unknown),
            amount: Money::new(minor_units(self.amount, currency)?, currency),
            reason: clean_code(self.reason.as_deref().unwrap_or_default()),
            respond_by: self.evidence_details.and_then(|details| time(details.due_by?)),
        };
        let provider_id = id_of(self.payment_intent).as_deref().map(checked_id).transpose()?;
        Ok(ObservedDispute { provider_id, dispute })
    }
}

fn time(seconds: u32) -> Option<Timestamp> {
    (seconds > 0).then(|| Timestamp::from_millis(u64::from(seconds) * 1_000))
}

/// Returns the refunds of a list, each with the list's source.
pub(super) fn refunds_of(
    objects: Vec<RefundObject>,
    source: &Source,
) -> Result<Vec<ObservedRefund>, Malformed> {
    objects.into_iter().map(|refund| refund.observed(source.clone())).collect()
}

fn id_of(reference: Option<Expandable<Identified>>) -> Option<String> {
    match reference? {
        Expandable::Object(object) => Some(object.id),
        Expandable::Id(id) => Some(id),
    }
}

/// Returns a URL to which the shopper may be sent.
pub(super) fn checked_url(text: &str) -> Result<String, Malformed> {
    let safe = text.len() <= 2048
        && Url::parse(text)
            .is_ok_and(|url| url.scheme() == "https" || (url.scheme() == "http" && is_loopback(&url)));
    safe.then(|| text.to_owned()).ok_or_else(|| Malformed("a next action whose URL is not https".to_owned()))
}

pub(super) fn checked_id(id: &str) -> Result<String, Malformed> {
    super::client::path_id(id).map(str::to_owned).map_err(|_| Malformed("an invalid id".to_owned()))
}

pub(super) fn currency(code: &str) -> Result<Currency, Malformed> {
    code.to_ascii_uppercase().parse().map_err(|_| Malformed(format!("currency {:?}", brief(code))))
}

pub(super) fn minor_units(amount: i64, currency: Currency) -> Result<i64, Malformed> {
    from_stripe(amount, currency)
        .filter(|minor| (0..=MAX_AMOUNT_MINOR).contains(minor))
        .ok_or_else(|| Malformed(format!("an amount of {amount} {currency}")))
}

/// Returns an id that this shop put into the metadata. A text in another form belongs to someone else.
pub(super) fn word_in(metadata: Option<&Metadata>, key: &str) -> Option<String> {
    let word = metadata?.get(key)?.as_str()?;
    let plain = !word.is_empty()
        && word.len() <= 64
        && word.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'_' | b'-'));
    plain.then(|| word.to_owned())
}

/// Returns a code of the provider in the form in which it is stored and shown: `[a-z0-9_]{1,64}`.
pub(super) fn clean_code(code: &str) -> String {
    let clean: String = code
        .chars()
        .filter(|c| c.is_ascii_alphanumeric() || *c == '_')
        .map(|c| c.to_ascii_lowercase())
        .take(64)
        .collect();
    if clean.is_empty() { "unspecified".to_owned() } else { clean }
}

/// Returns enough of a foreign text to recognize it in an error.
pub(super) fn brief(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).take(120).collect()
}
