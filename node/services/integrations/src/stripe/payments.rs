//! The calls for payment intents.

use std::time::Duration;

use secrecy::SecretString;
use serde::Deserialize;
use shop::Money;
use tracing::{Instrument, Span, info_span};

use super::client::{Client, Fields, invalid, path_id};
use super::failure::{CallOutcome, malformed, read_answer};
use super::find::find;
use super::objects::{Intent, List, Malformed, RefundObject, refunds_of};
use super::pages::Pages;
use super::units::to_stripe;
use crate::payment::{
    Authorize, CallError, Cancel, Capture, CaptureMode, Confirm, Find, IdempotencyKey, Observed,
    PaymentStatus, Retrieve, Source,
};

const PAYMENTS: &str = "/v1/payment_intents";
/// Asks for the charge and its refunds with every payment, so that one call shows everything.
const EXPAND: (&str, &str) = ("expand[]", "latest_charge.refunds");
/// The most refunds of one payment that are read. The shop makes no more for one order.
const MAX_REFUNDS: usize = 500;

/// How a shopper reaches the bank's page and returns from it.
#[derive(Debug)]
pub(super) struct Browser {
    pub return_url: Option<String>,
    pub publishable_key: Option<String>,
}

impl Browser {
    /// Adds these fields to a confirmation.
    ///
    /// With an address to return to, the next action is a page to open. Without one, or when the shop's pages
    /// use the provider's library, the library does the step. A server without such a library gets no field for
    /// it.
    ///
    /// Source: <https://docs.stripe.com/api/payment_intents/create>, `return_url` and `use_stripe_sdk`.
    fn add_to(&self, form: &mut Fields, return_path: Option<&str>) {
        if let Some(url) = &self.return_url {
            let url =
                return_path.map_or_else(|| url.clone(), |path| url.trim_end_matches('/').to_owned() + path);
            form.push(("return_url", url));
        }
        if self.publishable_key.is_some() {
            form.push(("use_stripe_sdk", "true".to_owned()));
        }
    }
}

pub(super) async fn authorize(
    client: &Client,
    browser: &Browser,
    request: &Authorize,
) -> Result<Observed, CallError> {
    let trace = request.traceparent.as_deref();
    let mut form = new_payment(request)?;
    let Some(confirm_key) = &request.confirm_key else {
        browser.add_to(&mut form, request.return_path.as_deref());
        let span = call_span("authorize", &request.key);
        let outcome = change(client, PAYMENTS, form, &request.key, trace).instrument(span).await?;
        return declined_or_done(client, request, outcome).await;
    };
    let span = call_span("create", &request.key);
    let made = refusal_shown(change(client, PAYMENTS, form, &request.key, trace).instrument(span).await?)?;
    let confirm = Confirm {
        key: confirm_key.clone(),
        provider_id: made.provider_id.clone(),
        return_path: request.return_path.clone(),
        traceparent: request.traceparent.clone(),
    };
    Ok(match ask_for_money(client, browser, &confirm).await? {
        CallOutcome::Done(observed) => observed,
        CallOutcome::Declined { observed: Some(observed), .. } => *observed,
        CallOutcome::Declined { code, observed: None, .. } => {
            Observed { status: PaymentStatus::Declined { code }, ..made }
        }
    })
}

/// Returns the form that creates a payment. The same request confirms it, unless the confirmation has a key of
/// its own.
fn new_payment(request: &Authorize) -> Result<Fields, CallError> {
    let mut form: Fields = vec![
        ("amount", stripe_amount(request.amount)?),
        ("currency", request.amount.currency.as_str().to_ascii_lowercase()),
        ("payment_method", request.method.clone()),
        ("payment_method_types[]", "card".to_owned()),
    ];
    if request.confirm_key.is_none() {
        form.push(("confirm", "true".to_owned()));
    }
    form.extend([
        ("metadata[attempt]", request.attempt_id.clone()),
        ("metadata[order]", request.order_id.clone()),
        ("capture_method", capture_method(request.capture).to_owned()),
    ]);
    Ok(form)
}

/// Returns the payment, also a declined one. Stripe shows it with the refusal; for a server that does not, it
/// is looked up.
async fn declined_or_done(
    client: &Client,
    request: &Authorize,
    outcome: CallOutcome<Observed>,
) -> Result<Observed, CallError> {
    match outcome {
        CallOutcome::Done(observed) => Ok(observed),
        CallOutcome::Declined { observed: Some(observed), .. } => Ok(*observed),
        CallOutcome::Declined { code, detail, observed: None } => {
            match declined_payment(client, request).await {
                Some(mut observed) => {
                    observed.status = PaymentStatus::Declined { code };
                    Ok(observed)
                }
                None => Err(CallError::NotDone { code, detail, observed: None }),
            }
        }
    }
}

pub(super) async fn confirm(
    client: &Client,
    browser: &Browser,
    request: &Confirm,
) -> Result<Observed, CallError> {
    refusal_shown(ask_for_money(client, browser, request).await?)
}

async fn ask_for_money(
    client: &Client,
    browser: &Browser,
    request: &Confirm,
) -> Result<CallOutcome<Observed>, CallError> {
    let mut form = Fields::new();
    browser.add_to(&mut form, request.return_path.as_deref());
    let path = format!("{PAYMENTS}/{}/confirm", path_id(&request.provider_id)?);
    let trace = request.traceparent.as_deref();
    change(client, &path, form, &request.key, trace).instrument(call_span("confirm", &request.key)).await
}

pub(super) async fn capture(client: &Client, request: &Capture) -> Result<Observed, CallError> {
    let path = format!("{PAYMENTS}/{}/capture", path_id(&request.provider_id)?);
    let mut form = Fields::new();
    if let Some(amount) = request.amount {
        form.push(("amount_to_capture", stripe_amount(amount)?));
    }
    let trace = request.traceparent.as_deref();
    let span = call_span("capture", &request.key);
    refusal_shown(change(client, &path, form, &request.key, trace).instrument(span).await?)
}

pub(super) async fn cancel(client: &Client, request: &Cancel) -> Result<Observed, CallError> {
    let path = format!("{PAYMENTS}/{}/cancel", path_id(&request.provider_id)?);
    let trace = request.traceparent.as_deref();
    let span = call_span("cancel", &request.key);
    refusal_shown(change(client, &path, Fields::new(), &request.key, trace).instrument(span).await?)
}

pub(super) async fn retrieve(client: &Client, request: &Retrieve) -> Result<Observed, CallError> {
    let id = path_id(&request.provider_id)?;
    let trace = request.traceparent.as_deref();
    let mut observed = retrieve_intent(client, id, trace).await?;
    if !observed.refunds_complete {
        let query: Fields = vec![("payment_intent", id.to_owned())];
        let mut pages = Pages::new(client, "/v1/refunds", trace);
        let mut refunds = Vec::new();
        let mut after = None;
        while !observed.refunds_complete && refunds.len() < MAX_REFUNDS {
            let answer = pages.next(&query, after.as_deref()).await?;
            let list = read_answer::<List<RefundObject>>(answer, &Source::Poll)?.or_not_done()?;
            after = list.data.last().map(|refund| refund.id().to_owned());
            observed.refunds_complete = !list.has_more || after.is_none();
            refunds.extend(refunds_of(list.data, &Source::Poll).map_err(|error| malformed(&error))?);
        }
        observed.refunds = refunds;
    }
    Ok(observed)
}

#[derive(Deserialize)]
struct Secret {
    client_secret: Option<String>,
}

pub(super) async fn client_secret(client: &Client, request: &Retrieve) -> Result<SecretString, CallError> {
    let path = format!("{PAYMENTS}/{}", path_id(&request.provider_id)?);
    let answer = client.get(&path, &Fields::new(), request.traceparent.as_deref()).await?;
    let intent: Secret = read_answer(answer, &Source::Poll)?.or_not_done()?;
    intent
        .client_secret
        .map(SecretString::from)
        .ok_or_else(|| malformed(&Malformed("a payment without a client secret".to_owned())))
}

/// Returns the payment with at most its ten newest refunds.
pub(super) async fn retrieve_intent(
    client: &Client,
    id: &str,
    traceparent: Option<&str>,
) -> Result<Observed, CallError> {
    let query: Fields = vec![(EXPAND.0, EXPAND.1.to_owned())];
    let answer = client.get(&format!("{PAYMENTS}/{}", path_id(id)?), &query, traceparent).await?;
    let intent: Intent = read_answer(answer, &Source::Poll)?.or_not_done()?;
    intent.observed(Source::Poll).map_err(|error| malformed(&error))
}

async fn change(
    client: &Client,
    path: &str,
    mut form: Fields,
    key: &IdempotencyKey,
    traceparent: Option<&str>,
) -> Result<CallOutcome<Observed>, CallError> {
    form.push((EXPAND.0, EXPAND.1.to_owned()));
    let result = client.post(path, &form, key, traceparent).await.and_then(|answer| {
        match read_answer::<Intent>(answer, &Source::Answer)? {
            CallOutcome::Done(intent) => {
                intent.observed(Source::Answer).map(CallOutcome::Done).map_err(|error| malformed(&error))
            }
            CallOutcome::Declined { code, detail, observed } => {
                Ok(CallOutcome::Declined { code, detail, observed })
            }
        }
    });
    if let Err(error) = &result {
        Span::current().record("failure", error.code());
    }
    result
}

/// Turns a refusal that shows the payment into an observation of it.
fn refusal_shown(outcome: CallOutcome<Observed>) -> Result<Observed, CallError> {
    match outcome {
        CallOutcome::Declined { observed: Some(observed), .. } => Ok(*observed),
        other => other.or_not_done(),
    }
}

async fn declined_payment(client: &Client, request: &Authorize) -> Option<Observed> {
    let find_request = Find {
        attempt_id: request.attempt_id.clone(),
        created_from_s: 0,
        created_to_s: u32::MAX.into(),
        now_s: 0,
        traceparent: request.traceparent.clone(),
    };
    let look =
        tokio::time::timeout(client.total_timeout.min(Duration::from_secs(5)), find(client, &find_request));
    look.await.ok()?.ok()?.payments.into_iter().next()
}

pub(super) fn capture_method(capture: CaptureMode) -> &'static str {
    match capture {
        CaptureMode::Automatic => "automatic",
        CaptureMode::Manual => "manual",
    }
}

pub(super) fn stripe_amount(money: Money) -> Result<String, CallError> {
    if money.amount <= 0 {
        return Err(invalid("the amount must be greater than zero"));
    }
    to_stripe(money)
        .map(|amount| amount.to_string())
        .ok_or_else(|| invalid("the provider cannot express this amount in this currency"))
}

pub(super) fn call_span(operation: &'static str, key: &IdempotencyKey) -> Span {
    info_span!("payment_provider_call", operation, idempotency_key = %key, failure = tracing::field::Empty)
}
