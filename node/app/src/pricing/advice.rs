//! Asks extensions for advice before a quote or an order is priced.

use futures::future::join_all;
use shop::advice::{Advice, AdviceAddress, AdviceCart, Adviser, GivenAdvice, colliding_rate};
use shop::order::PlaceOrder;
use shop::providers::{Connection, connections};
use shop::user::{Address, normalize_email};
use shop::{Halt, Private};
use shopnode_api_types::user::PostalCodeError;
use shopnode_contract::advice::Advise;
use shopnode_contract::{Call as _, Response};
use shopnode_gateway::{Call, ClientAddress, Problem};
use shopnode_integrations::advice::VALID_MILLIS;
use shopnode_theme::address::AddressFormat;
use storage::ReadBytes;

use super::quotes::prepare;
use crate::orders::placing;
use crate::providers::connections::report;

#[derive(Clone, Copy, PartialEq)]
enum Purpose {
    Quote,
    Order,
}

/// The call to one extension.
struct Question {
    connection: Connection,
    request: Advise,
    hash: [u8; 32],
    cached: Option<GivenAdvice>,
}

/// Puts the advice of all extensions into an order. Apply decides what it means, so a refusal or a failure is no error here.
///
/// # Errors
/// As [`Call::read`].
pub(crate) async fn advise_order(call: &Call, order: &mut PlaceOrder) -> Result<(), Problem> {
    if takes_advice(call) {
        // Boxed, so that orders without advice stay small futures.
        let advice = Box::pin(gather(call, order.clone(), Purpose::Order));
        order.checkout.advice = advice.await?;
    }
    Ok(())
}

/// As [`advise_order`], once the address is known and within the budget. `email` is one that pricing must not see.
pub(super) async fn advise_quote(
    call: &Call,
    order: &mut PlaceOrder,
    email: Option<Private<String>>,
) -> Result<(), Problem> {
    if takes_advice(call) {
        let mut asked = Box::new(order.clone());
        if let Some(email) = email.and_then(|typed| normalize_email(typed.reveal()).ok()) {
            asked.personal.0.email = email;
        }
        let advice = Box::pin(gather(call, *asked, Purpose::Quote));
        order.checkout.advice = advice.await?;
    }
    Ok(())
}

fn takes_advice(call: &Call) -> bool {
    call.app.connected().iter().any(|connection| connection.is_offered && connection.advice.is_some())
}

async fn gather(call: &Call, order: PlaceOrder, purpose: Purpose) -> Result<Vec<GivenAdvice>, Problem> {
    // This also brings the node up to date, so that it describes the cart as apply will.
    if purpose == Purpose::Order && call.is_repeated(order.clone()).await? {
        return Ok(Vec::new());
    }
    let asking = call.clone();
    let read = call.read(move |view| match questions(&asking, view, &order, purpose) {
        // The quote or the order meets the same rejection.
        Err(Halt::Rejected(_)) => Ok(Vec::new()),
        questions => Ok(questions?),
    });
    let questions = read.await?.value;
    let cache = &call.app.connections.advice;

    let is_budgeted = purpose == Purpose::Quote && questions.iter().any(|question| question.cached.is_none());
    // The storefront quotes an order before it places it, and other shoppers must not be able to prevent that.
    let is_shared = is_budgeted && (call.method.is_safe() || !call.path.ends_with("/checkout"));
    let permit = is_shared.then(|| cache.admit_quote()).flatten();
    let may_call = (!is_budgeted || is_within_share(call))
        && (!is_shared || (permit.is_some() && call.app.rate_limits.charge_advice_quote()));
    if !may_call {
        call.app.metrics.shop.advice_skipped.inc();
    }
    let mut calls = Vec::new();
    for question in &questions {
        calls.push(async move {
            if may_call && question.cached.is_none() { Some(ask(call, question).await) } else { None }
        });
    }
    let responses = join_all(calls).await;
    drop(permit);

    let mut all = Vec::new();
    let mut reports = Vec::new();
    for (Question { connection, hash, cached, .. }, response) in questions.into_iter().zip(responses) {
        let mut given = cached.unwrap_or_else(|| GivenAdvice {
            extension: connection.name.clone(),
            cart: hash,
            expires_at: call.app.health.shop_time().plus_millis(VALID_MILLIS),
            advice: None,
        });
        let mut outcome = response.map(|response| response.map(|advice| given.advice = Some(advice)));
        if let Some(at) = given.advice.as_ref().and_then(|advice| colliding_rate(advice, &all)) {
            given.advice = None;
            outcome = Some(Err(format!(
                "invalid response: data.rates[{at}].name: expected a name that no other extension's rate has"
            )));
        }
        if let Some(outcome) = outcome {
            cache.insert(&connection, given.clone(), call.request);
            reports
                .push(async move { report(call, &connection, Advise::TYPE, outcome.err().as_deref()).await });
        }
        all.push(given);
    }
    join_all(reports).await;
    Ok(all)
}

fn questions(
    call: &Call,
    view: &dyn ReadBytes,
    order: &PlaceOrder,
    purpose: Purpose,
) -> Result<Vec<Question>, Halt> {
    let (order, occasion) = prepare(call, view, order)?;
    let rules = call.app.rules.get(view)?;
    let Some(cart) = order.advice_cart(view, &rules, occasion)? else { return Ok(Vec::new()) };
    let is_ready = purpose == Purpose::Order || rules.is_pickup(&order.checkout) || is_located(&cart);
    let connections = connections(view)?;
    let payment_methods = payment_methods(call, view, &connections)?;
    let mut questions = Vec::new();
    for connection in connections {
        let is_it = |adviser: &&Adviser| adviser.name == connection.name;
        let Some(cart) = rules.advisers.iter().find(is_it).map(|adviser| cart.shown_to(adviser)) else {
            continue;
        };
        let hash = cart.hash()?;
        let cached = call.app.connections.advice.get(&connection, hash, call.request);
        let cached = cached.filter(|given| occasion.now < given.expires_at);
        if is_ready || cached.is_some() {
            let request = Advise { cart, payment_methods: payment_methods.clone() };
            questions.push(Question { connection, request, hash, cached });
        }
    }
    Ok(questions)
}

/// Returns whether the shopper has entered enough of the address, if the cart has one.
fn is_located(cart: &AdviceCart) -> bool {
    let Some(address) = cart.shipping_address.as_ref().or(cart.billing_address.as_ref()) else {
        return cart.lines.iter().all(|line| !line.needs_shipping);
    };
    let AdviceAddress { country, postal_code, .. } = address.clone();
    match postal_code {
        None => !AddressFormat::of(&country).fields(&country).contains(&("postal_code", true)),
        Some(_) => PostalCodeError::of(&Address { country, postal_code, ..Address::default() }).is_none(),
    }
}

/// Returns the names by which advice can hide the shop's payment methods.
fn payment_methods(
    call: &Call,
    view: &dyn ReadBytes,
    connections: &[Connection],
) -> Result<Vec<String>, Halt> {
    let providers = call.app.providers();
    let settings = shop::settings::settings(view)?;
    let cards = [(providers.stripe, "stripe"), (providers.sandbox, "sandbox")];
    let cards = cards.into_iter().filter(|(is_on, _)| *is_on).map(|(_, name)| name.to_owned());
    let connected = connections.iter().filter(|it| it.is_offered && it.payments.is_some());
    let offline = settings.offline_methods.iter().map(|method| format!("manual:{}", method.id));
    Ok(cards.chain(connected.map(|it| format!("connected:{}", it.name))).chain(offline).collect())
}

/// Counts a quote against the shopper's IP address. An API client quotes for many shoppers from one address.
fn is_within_share(call: &Call) -> bool {
    let placing = placing(call);
    let is_shopper = placing.is_guest || placing.customer.is_some();
    !is_shopper || call.app.rate_limits.charge_advice_lookup(ClientAddress(call.address))
}

/// Returns valid advice, or the cause of the failure for the merchant.
async fn ask(call: &Call, Question { connection, request, .. }: &Question) -> Result<Advice, String> {
    let extension = call.app.connections.extension(connection).map_err(|error| error.to_string())?;
    let has_rates = connection.advice.is_some_and(|settings| settings.shipping_rates);
    match extension.call(request, None).await.map_err(|error| error.to_string())? {
        Response::Done { data } if has_rates || data.rates.is_empty() => Ok(data),
        // The contract allows no other status.
_ => Err("invalid response: data.rates: expected none, because the manifest does not declare `shipping_rates`".to_owned()),
    }
}
