//! The checkout: one page and one form. The form holds all input, and a copy is kept with the cart.
//!
//! A form names a revision of its cart, which becomes an order at most once. So a repeated request from any tab, to any node,
//! cannot place another.

pub(super) mod advice;
mod delivery;
mod draft;
pub(super) mod estimate;
mod fields;
mod points;
mod saved;
mod waiver;

use axum::response::{IntoResponse, Response};
use http::StatusCode;
use http::header::{HeaderValue, IF_MATCH};
use serde::Serialize;
use shop::Code;
use shop::catalog::LineFieldType;
use shop::ids::OrderId;
use shopnode_api_types::cart::CartStatus;
use shopnode_api_types::etag;
use shopnode_api_types::order::PlaceCartInput;
use shopnode_api_types::payment::PaymentInput;
use shopnode_app::browser_carts::BrowserCart;
use shopnode_app::carts::place_cart;
use shopnode_app::orders::{order_of, pay_order};
use shopnode_app::providers::meta::track_purchase;
use shopnode_gateway::{Call, CommandResult, Problem, orders_need_ticket};
use shopnode_theme::Prepared;

use self::delivery::Delivery;
use self::draft::{Code as EnteredCode, Draft, ShippingChoice};
use self::fields::{AddressFields, Field};
use super::bill::BillView;
use super::cart::{OwnCart, UnpaidOrder, named, remember};
use super::cart_links::with_codes;
use super::line_fields::FieldInput;
use super::order::with_token;
use super::payment::PaymentMethod;
use super::summary::Line;
use super::visit::{Head, Visit};
use crate::form::Form;
use crate::response::{see_other, with_cookie};
use crate::waiting_room::{self, Admitted};

/// How long the checkout leads to the order that the browser has placed. Others may use the browser later.
const PLACED_MILLIS: u64 = 2 * 60 * 60 * 1_000;

#[derive(Serialize)]
struct CheckoutPage<'a> {
    head: Head,
    is_signed_in: bool,
    unpaid_order: Option<UnpaidOrder>,
    /// A customer's addresses, each on one line. The field `saved_address` takes a position.
    saved_addresses: Vec<String>,
    /// What the form has to send back, by name: the cart, the total and the codes that the shopper has seen.
    hidden: Vec<(&'static str, String)>,
    email: Prepared,
    /// The value of the newsletter's box if it is ticked, and else empty.
    newsletter: &'a str,
    /// Whether the address is for a delivery. Otherwise it is the billing address.
    is_delivered: bool,
    delivery: Delivery,
    address: Prepared,
    billing: Prepared,
    vat_id: Prepared,
    /// `None` if a checkout field takes its place.
    purchase_order: Option<Prepared>,
    note: Prepared,
    /// The shop's own fields, if it has any. They have their errors themselves.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    checkout_fields: Vec<FieldInput>,
    shipping_methods: &'a [ShippingChoice],
    /// Present if the chosen method delivers to a pickup point.
    #[serde(skip_serializing_if = "Option::is_none")]
    pickup_points: Option<&'a points::Points>,
    shipping_error: Option<&'static str>,
    payment_methods: &'a [PaymentMethod],
    payment: Option<&'a str>,
    payment_error: Option<&'static str>,
    code: Prepared,
    codes: &'a [EnteredCode],
    lines: Vec<Line>,
    bill: &'a BillView,
    is_estimate: bool,
    /// Present if the cart has a download.
    #[serde(skip_serializing_if = "Option::is_none")]
    waiver: Option<waiver::Waiver>,
    /// Present if an extension prevents the order: its message, or that it has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    refusal: Option<String>,
    /// Why the order was not placed: the name of a text in `[problem]`.
    problem: Option<&'static str>,
    /// The names of the fields with an error, and of their texts in `[wrong]`.
    errors: &'a [(String, &'static str)],
}

pub async fn show(visit: Visit, call: Call) -> Result<Response, Problem> {
    let call = call.reading_own_writes();
    let cart = match orderable(&visit, &call).await? {
        Ok(cart) => cart,
        Err(elsewhere) => return Ok(elsewhere),
    };
    let admitted = match admit(&visit, &cart).await? {
        Ok(admitted) => admitted,
        Err(waiting_room) => return Ok(waiting_room),
    };
    shopnode_gateway::traffic::record_checkout(&call, cart.stored.id);
    let form = saved::form(&cart).await?;
    let Some(draft) = Draft::read(&visit, &cart, form).await? else { return Ok(to_cart(&visit)) };
    admitted.remember(&call, page(&visit, &cart, draft, StatusCode::OK).await?)
}

/// Shows the page again after a change of the country, the shipping method or the codes.
pub async fn update(visit: Visit, call: Call, form: Form) -> Result<Response, Problem> {
    let call = call.reading_own_writes();
    let cart = match orderable(&visit, &call).await? {
        Ok(cart) => cart,
        Err(elsewhere) => return Ok(elsewhere),
    };
    let form = saved::with_chosen_address(&call, form).await?;
    let Some(draft) = Draft::read(&visit, &cart, form).await? else { return Ok(to_cart(&visit)) };
    if draft.form.has("back") {
        saved::keep(&call, &cart.stored, Some(&draft.form), Some(draft.code_values())).await;
        return Ok(to_cart(&visit));
    }
    page(&visit, &cart, draft, StatusCode::OK).await
}

/// Keeps what the shopper has typed so far. The script sends it, and may overtake a change of the codes, so they stay.
pub async fn save(_: Visit, call: Call, form: Form) -> Result<Response, Problem> {
    let call = call.reading_own_writes();
    if let Ok(Some(cart)) = BrowserCart::find(&call, named(&call), false).await {
        saved::keep(&call, &cart, Some(&fields::with_regions(form)), None).await;
    }
    Ok(StatusCode::NO_CONTENT.into_response())
}

pub async fn place(visit: Visit, call: Call, form: Form) -> Result<Response, Problem> {
    let call = call.reading_own_writes();
    let cart = match orderable(&visit, &call).await? {
        Ok(cart) => cart,
        Err(elsewhere) => return Ok(elsewhere),
    };
    let fingerprint = form.fingerprint();
    let Some(mut draft) = Draft::read(&visit, &cart, form).await? else { return Ok(to_cart(&visit)) };
    let Some((input, later_payments)) = draft.order(&visit, &cart) else {
        return page(&visit, &cart, draft, StatusCode::UNPROCESSABLE_ENTITY).await;
    };
    if let Err(problem) = call.charge_order() {
        draft.refuse(&problem);
        return page(&visit, &cart, draft, problem.status()).await;
    }
    let admitted = match admit(&visit, &cart).await? {
        Ok(admitted) => admitted,
        Err(waiting_room) => {
            saved::keep(&call, &cart.stored, Some(&draft.form), Some(draft.code_values())).await;
            return Ok(waiting_room);
        }
    };
    // The order has the fields, and the codes have rarely changed. So most orders need no further command.
    saved::keep(&call, &cart.stored, None, Some(draft.code_values())).await;
    match submit(&call, &cart, admitted, input, fingerprint).await {
        Ok(placed) => go_to_payment(&visit, &call, &draft.form, &placed, later_payments, fingerprint).await,
        Err(problem) => Box::pin(show_refusal(&visit, &call, cart, draft, problem)).await,
    }
}

/// Places the revision of the cart that the shopper has seen.
async fn submit(
    call: &Call,
    cart: &OwnCart,
    admitted: Admitted,
    input: PlaceCartInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let revision = HeaderValue::try_from(etag(cart.view.revision))
        .map_err(|_| Problem::new(Code::Internal, "invalid revision"))?;
    let placing = admitted.with_ticket(cart.call.with_header(IF_MATCH, revision));
    cart.stored.end_earlier_payment(call).await?;
    Box::pin(place_cart(&placing, cart.view.id, input, fingerprint)).await
}

/// Does the rest of what the form asks for, and leads to the new order's payment.
async fn go_to_payment(
    visit: &Visit,
    call: &Call,
    form: &Form,
    placed: &CommandResult,
    later_payments: Vec<PaymentInput>,
    fingerprint: [u8; 32],
) -> Result<Response, Problem> {
    let (order, record) = order_of(placed)?;
    let tracked = track_purchase(call, order).await;
    for payment in later_payments {
        // The order's page offers to pay what is left.
        if pay_order(&with_token(&call.follow_up()?, order), order, payment, fingerprint).await.is_err() {
            break;
        }
    }
    if form.has("newsletter") {
        Box::pin(super::forms::sign_up_buyer(visit, call, form)).await;
    }
    with_codes(visit, "", with_cookie(tracked, to_order(visit, order, record.link_generation, "/pay")))
}

/// Shows the form again, with the current cart and the reason why it was not placed.
async fn show_refusal(
    visit: &Visit,
    call: &Call,
    cart: OwnCart,
    draft: Draft,
    problem: Problem,
) -> Result<Response, Problem> {
    // Another request may have placed the order, or this one although its outcome was lost.
    let cart = match orderable(visit, call).await {
        Ok(Err(elsewhere)) => return Ok(elsewhere),
        Ok(Ok(current)) => current,
        Err(_) => cart,
    };
    if problem.code() == Code::InWaitingRoom {
        saved::keep(call, &cart.stored, Some(&draft.form), None).await;
        return Ok(see_other(&visit.frame.link("/checkout")));
    }
    let draft = match problem.status().is_client_error() {
        true => Draft::read(visit, &cart, draft.form).await?,
        false => Some(draft),
    };
    let Some(mut draft) = draft else { return Ok(to_cart(visit)) };
    draft.refuse(&problem);
    page(visit, &cart, draft, problem.status()).await
}

/// Returns the cart if it can be ordered, or else the way to its order or to the cart's page.
async fn orderable(visit: &Visit, call: &Call) -> Result<Result<OwnCart, Response>, Problem> {
    let Some(cart) = OwnCart::find(call).await? else { return Ok(Err(to_cart(visit))) };
    match cart.view.order_id {
        // The back button must not lead to the provider's page again.
        Some(order) if visit.now.since(cart.view.updated_at) < PLACED_MILLIS => {
            // A second click can end the first request right after it has placed the order.
            let (tracked, rest) =
                if call.method.is_safe() { (None, "") } else { (track_purchase(call, order).await, "/pay") };
            let generation =
                visit.app.read_now(|view| Ok(shop::order::queries::link_generation(view, order)?))?.value;
            Ok(Err(with_cookie(tracked, to_order(visit, order, generation, rest))))
        }
        // The cart's page moves the items to the visitor's currency, and shows their new prices.
        _ if call.method.is_safe() && cart.view.currency != visit.frame.currency => {
            Ok(Err(see_other(&format!("{}/cart?currency={}", visit.frame.root, visit.frame.currency))))
        }
        // A form with input stays, and shows what has to change.
        _ if call.method.is_safe() && cart.is_blocked() => Ok(Err(to_cart(visit))),
        _ if cart.view.status != CartStatus::Open || cart.view.sellable().is_empty() => {
            Ok(Err(to_cart(visit)))
        }
        _ => Ok(Ok(cart)),
    }
}

async fn admit(visit: &Visit, cart: &OwnCart) -> Result<Result<Admitted, Response>, Problem> {
    if !orders_need_ticket(&visit.app)? {
        return Ok(Ok(Admitted::default()));
    }
    waiting_room::admit(&cart.call, Some(cart.view.id), &visit.frame.link("/checkout")).await
}

fn to_cart(visit: &Visit) -> Response {
    see_other(&visit.frame.link("/cart"))
}

fn to_order(visit: &Visit, order: OrderId, generation: u32, step: &str) -> Response {
    let path = visit.frame.order_path(order, &visit.app.keys.guests.for_link(order, generation));
    see_other(&format!("{path}{step}"))
}

async fn page(visit: &Visit, cart: &OwnCart, draft: Draft, status: StatusCode) -> Result<Response, Problem> {
    if !cart.call.method.is_safe() && !status.is_server_error() {
        saved::keep(&cart.call, &cart.stored, Some(&draft.form), Some(draft.code_values())).await;
    }
    let addresses = saved::addresses(&cart.call).await?;
    let items = cart.view.items.clone();
    let bill = draft.quote.bill();
    let reader = visit.clone();
    let lines = visit
        .app
        .read_lines(cart.view.items.len(), move |view| Ok(Line::of_cart(&reader, view, &items, Some(&bill))?))
        .await?
        .value;
    let error = |name: &str| draft.errors.iter().find(|(field, _)| field == name).map(|(_, text)| *text);
    let page = CheckoutPage {
        head: visit.head("/checkout"),
        is_signed_in: cart.call.principal.customer().is_some(),
        unpaid_order: cart.unpaid_order(visit),
        saved_addresses: addresses
            .iter()
            .map(|address| shopnode_theme::address::lines(address, &visit.frame.texts).join(", "))
            .collect(),
        hidden: draft.hidden(cart),
        email: Field::of(&draft, "email", "email").required().prepared(visit)?,
        newsletter: draft.form.text("newsletter"),
        is_delivered: draft.is_delivered,
        delivery: draft.delivery,
        address: AddressFields::of(visit, &draft, fields::MAIN)?,
        billing: AddressFields::of(visit, &draft, fields::BILLING)?,
        vat_id: Field::of(&draft, "vat_id", "off").prepared(visit)?,
        purchase_order: visit
            .settings
            .checkout_fields
            .iter()
            .all(|field| field.kind != LineFieldType::PurchaseOrder)
            .then(|| Field::of(&draft, "purchase_order", "off").prepared(visit))
            .transpose()?,
        note: Field::of(&draft, "note", "off").prepared(visit)?,
        checkout_fields: FieldInput::of_checkout(visit, &draft.form, &draft.filled),
        shipping_methods: &draft.shipping_methods,
        pickup_points: draft.points.as_ref(),
        shipping_error: error("shipping_method"),
        payment_methods: &draft.payment_methods,
        payment: draft.payment().map(|method| method.value.as_str()),
        payment_error: error("payment"),
        code: Field::of(&draft, "code", "off").prepared(visit)?,
        codes: &draft.codes,
        lines,
        bill: &draft.bill,
        is_estimate: draft.quote.tax_is_estimate,
        waiver: draft.waiver,
        refusal: advice::message(visit, &draft.quote),
        problem: draft.problem,
        errors: &draft.errors,
    };
    let themed = waiver::visit_with_box(visit, page.waiver, &page);
    let response = themed.personal(status, "pages/checkout.html", &page)?;
    let response = remember(visit, cart.stored.id, &cart.stored.cart, response)?;
    // A link's code would otherwise come back after the shopper has removed it.
    if draft.form.has("remove") { with_codes(visit, "", response) } else { Ok(response) }
}
