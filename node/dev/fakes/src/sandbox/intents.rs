//! Handles the requests that create, confirm, capture and cancel payments.
//!
//! Source: <https://docs.stripe.com/api/payment_intents>.

use shop::Currency;

use super::charge::{self, Executed, RequestContext, notice, render};
use super::form::Form;
use super::ledger::Kind;
use super::method::Method;
use super::refusal::Refusal;
use super::store::{Intent, IntentStatus, MAX_INTENTS, Store};

/// Parameters that the sandbox accepts and ignores.
const TAKEN_AND_IGNORED: [&str; 5] = [
    "automatic_payment_methods[enabled]",
    "confirmation_method",
    "description",
    "off_session",
    "receipt_email",
];

pub(super) fn create(
    store: &mut Store,
    mut form: Form,
    context: RequestContext<'_>,
) -> Result<Executed, Refusal> {
    let amount = form.take_i64("amount")?.ok_or_else(|| Refusal::parameter("amount", "parameter_missing"))?;
    let currency =
        form.take("currency").ok_or_else(|| Refusal::parameter("currency", "parameter_missing"))?;
    let method = form.take("payment_method");
    let manual_capture = manual_capture(&mut form, "capture_method")?;
    let confirm = form.take_bool("confirm")?.unwrap_or(false);
    let metadata = form.take_metadata()?;
    let return_url = form.take("return_url");
    let library = form.take_bool("use_stripe_sdk")?.unwrap_or(false);
    let cards_only = form.take_all("payment_method_types[]").iter().all(|kind| kind == "card");
    for name in TAKEN_AND_IGNORED {
        form.take(name);
    }
    form.finish()?;
    check_amount(amount, &currency)?;
    if !cards_only {
        return Err(Refusal::parameter("payment_method_types", "parameter_invalid"));
    }
    let method = method.map(|name| known_method(&name)).transpose()?;
    if confirm && method.is_none() {
        return Err(Refusal::parameter("payment_method", "parameter_missing"));
    }
    if store.intents.len() >= MAX_INTENTS {
        return Err(Refusal::full());
    }
    let id = store.fresh_id("pi");
    let status = match method {
        Some(_) => IntentStatus::RequiresConfirmation,
        None => IntentStatus::RequiresPaymentMethod,
    };
    let intent = Intent {
        id: id.clone(),
        amount,
        currency,
        manual_capture,
        method,
        metadata,
        return_url,
        library,
        of_session: false,
        status,
        charge: None,
        error: None,
        created_s: context.now_s,
        made_under: context.idempotency_key.map(str::to_owned),
    };
    store.intents.insert(id.clone(), intent);
    store.intent_order.push(id.clone());
    let created = notice(store, &id, "payment_intent.created", context.base_url);
    if !confirm {
        return Ok(Executed::with_intent(store, &id, context, vec![created]));
    }
    let mut executed = charge::confirm(store, &id, context);
    executed.notices.insert(0, created);
    Ok(executed)
}

pub(super) fn confirm(
    store: &mut Store,
    id: &str,
    mut form: Form,
    context: RequestContext<'_>,
) -> Result<Executed, Refusal> {
    let method = form.take("payment_method").map(|name| known_method(&name)).transpose()?;
    let return_url = form.take("return_url");
    let library = form.take_bool("use_stripe_sdk")?;
    form.finish()?;
    let intent = store.intent(id)?;
    let possible = match intent.status {
        IntentStatus::RequiresConfirmation => true,
        IntentStatus::RequiresPaymentMethod => method.is_some(),
        _ => false,
    };
    if !possible || intent.of_session {
        return Err(Refusal::unexpected_state(render(store, id, context.base_url, context.expand)));
    }
    let intent = store.intent_mut(id)?;
    intent.method = method.or(intent.method);
    intent.return_url = return_url.or(intent.return_url.take());
    intent.library = library.unwrap_or(intent.library);
    let made_under = intent.made_under.clone();
    let idempotency_key = made_under.as_deref().or(context.idempotency_key);
    Ok(charge::confirm(store, id, RequestContext { idempotency_key, ..context }))
}

pub(super) fn capture(
    store: &mut Store,
    id: &str,
    mut form: Form,
    context: RequestContext<'_>,
) -> Result<Executed, Refusal> {
    let amount = form.take_i64("amount_to_capture")?;
    form.finish()?;
    let intent = store.intent(id)?;
    if intent.status != IntentStatus::RequiresCapture {
        return Err(Refusal::unexpected_state(render(store, id, context.base_url, context.expand)));
    }
    let amount = amount.unwrap_or(intent.amount);
    if amount < 1 || amount > intent.amount {
        return Err(Refusal::parameter("amount_to_capture", "amount_too_large"));
    }
    if let Some(intent) = store.intents.get_mut(id) {
        intent.status = IntentStatus::Succeeded;
        if let Some(charge) = &mut intent.charge {
            charge.captured = amount;
        }
        store.ledger.payment(Kind::Capture, intent, amount, context.origin());
    }
    let notices = vec![notice(store, id, "payment_intent.succeeded", context.base_url)];
    Ok(Executed::with_intent(store, id, context, notices))
}

pub(super) fn cancel(
    store: &mut Store,
    id: &str,
    mut form: Form,
    context: RequestContext<'_>,
) -> Result<Executed, Refusal> {
    form.take("cancellation_reason");
    form.finish()?;
    let intent = store.intent(id)?;
    let is_left_to_session = intent.of_session && intent.status != IntentStatus::RequiresCapture;
    if is_left_to_session || matches!(intent.status, IntentStatus::Succeeded | IntentStatus::Canceled) {
        return Err(Refusal::unexpected_state(render(store, id, context.base_url, context.expand)));
    }
    if let Some(intent) = store.intents.get_mut(id) {
        intent.status = IntentStatus::Canceled;
        let amount = intent.amount;
        store.ledger.payment(Kind::Cancel, intent, amount, context.origin());
    }
    let notices = vec![notice(store, id, "payment_intent.canceled", context.base_url)];
    Ok(Executed::with_intent(store, id, context, notices))
}

/// Reads the capture method in the field `name`, and returns whether it is manual.
pub(super) fn manual_capture(form: &mut Form, name: &str) -> Result<bool, Refusal> {
    match form.take(name).as_deref() {
        None | Some("automatic" | "automatic_async") => Ok(false),
        Some("manual") => Ok(true),
        Some(_) => Err(Refusal::parameter(name, "parameter_invalid")),
    }
}

pub(super) fn check_amount(amount: i64, currency: &str) -> Result<(), Refusal> {
    let known = currency.to_ascii_uppercase().parse::<Currency>().is_ok();
    if !known || currency.bytes().any(|byte| byte.is_ascii_uppercase()) {
        return Err(Refusal::parameter("currency", "parameter_invalid"));
    }
    if amount < 1 {
        return Err(Refusal::parameter("amount", "parameter_invalid_integer"));
    }
    if amount < minimum(currency) {
        return Err(Refusal::parameter("amount", "amount_too_small"));
    }
    if amount > maximum(currency) {
        return Err(Refusal::parameter("amount", "amount_too_large"));
    }
    Ok(())
}

/// Returns the minimum amount for an account that settles in this currency. Source:
/// <https://docs.stripe.com/currencies#minimum-and-maximum-charge-amounts>.
fn minimum(currency: &str) -> i64 {
    match currency {
        "gbp" => 30,
        "aed" | "myr" | "pln" | "ron" => 200,
        "dkk" => 250,
        "nok" | "sek" => 300,
        "hkd" => 400,
        "mxn" | "thb" => 1_000,
        "czk" => 1_500,
        "huf" => 17_500,
        _ => 50,
    }
}

/// Returns the amount up to which that page allows every payment method.
fn maximum(currency: &str) -> i64 {
    match currency {
        "idr" => 999_999_999_999,
        "cop" => 9_999_999_999,
        "inr" => 999_999_999,
        _ => 99_999_999,
    }
}

fn known_method(name: &str) -> Result<Method, Refusal> {
    Method::parse(name).ok_or_else(|| Refusal::missing("PaymentMethod", name))
}
