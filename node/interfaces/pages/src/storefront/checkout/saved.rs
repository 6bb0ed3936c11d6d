//! What the checkout remembers: the input that is kept with the cart, and a customer's addresses.

use shop::cart::CheckoutInput;
use shop::order::Order;
use shop::user::{Address, normalize_email};
use shopnode_app::browser_carts::BrowserCart;
use shopnode_app::customer::load_customer;
use shopnode_app::pricing::members;
use shopnode_gateway::{Call, Problem};

use super::fields::{BILLING, MAIN};
use super::points;
use crate::form::Form;
use crate::storefront::cart::OwnCart;
use crate::storefront::line_fields;

const ADDRESS_FIELDS: [&str; 10] =
    ["name", "line1", "city", "country", "line2", "region", "postal_code", "phone", "company", "district"];
const OTHER_FIELDS: [&str; 8] =
    ["email", "delivery", "vat_id", "purchase_order", "note", "shipping_method", "payment", "newsletter"];
/// The most characters that are kept of a field, and of the note. The form accepts fewer.
const MAX_CHARS: usize = 256;
const MAX_NOTE_CHARS: usize = 2_000;

/// Keeps the form's fields and the codes, as far as they are given. The checkout goes on if that fails.
pub async fn keep(call: &Call, cart: &BrowserCart, form: Option<&Form>, codes: Option<Vec<String>>) {
    if let Err(problem) = cart.save(call, form.map(|form| input(call, form)), codes).await
        && problem.status().is_server_error()
    {
        tracing::warn!(code = %problem.code(), "the input of a checkout was not saved");
    }
}

fn input(call: &Call, form: &Form) -> CheckoutInput {
    let mut input =
        CheckoutInput { email: normalize_email(form.text("email")).ok(), ..CheckoutInput::default() };
    let names = ADDRESS_FIELDS.into_iter().chain(OTHER_FIELDS).map(str::to_owned);
    for name in names.chain(ADDRESS_FIELDS.map(|name| format!("{BILLING}{name}"))) {
        let most = if name == "note" { MAX_NOTE_CHARS } else { MAX_CHARS };
        if let Some(value) = form.optional(&name) {
            input.fields.insert(name, value.chars().take(most).collect());
        }
    }
    for name in [points::FIELD, points::POST_NUMBER, points::SEARCH] {
        if let Some(value) = form.optional(name) {
            input.fields.insert(name.to_owned(), value.chars().take(MAX_CHARS).collect());
        }
    }
    for (name, value) in line_fields::inputs(form).filter(|(_, value)| !value.is_empty()) {
        input.fields.insert(name.to_owned(), value.chars().take(MAX_NOTE_CHARS).collect());
    }
    // A customer who has emptied the field buys privately. A guest has only not filled it in.
    if call.principal.customer().is_some() && form.has("vat_id") {
        input.fields.entry("vat_id".to_owned()).or_default();
    }
    input
}

/// Returns the form as the shopper has left it.
pub fn as_left(cart: &OwnCart) -> Form {
    let typed = &cart.stored.checkout.input.reveal().fields;
    let form = match &cart.stored.last_order {
        Some((_, order)) if typed.is_empty() => of_order(order),
        _ => Form::of(typed.clone()),
    };
    form.with("codes", cart.codes.join("\t"))
}

/// Returns that form with its gaps filled from a customer's account.
pub async fn form(cart: &OwnCart) -> Result<Form, Problem> {
    let typed = &cart.stored.checkout.input.reveal().fields;
    let mut form = as_left(cart);
    if let Some(id) = cart.call.principal.customer() {
        let (_, known) = load_customer(&cart.call, id).await?;
        if !super::fields::is_filled(&form, MAIN) {
            form = match addresses(&cart.call).await?.into_iter().next() {
                Some(address) => with_address(form, MAIN, address),
                None => with_defaults(form, [("name", known.name), ("phone", known.phone)]),
            };
        }
        if !typed.contains_key("vat_id") {
            form = with_defaults(form, [("vat_id", known.details.vat_id)]);
        }
        form = with_defaults(form, [("email", Some(known.email))]);
    }
    Ok(form)
}

fn of_order(order: &Order) -> Form {
    let mut form = line_fields::form_of(order.checkout_fields());
    let Some(personal) = order.personal.clone().map(shop::Private::into_inner) else { return form };
    let addresses = personal.shipping_address.into_iter().chain(personal.billing_address);
    for (address, prefix) in addresses.zip([MAIN, BILLING]) {
        form = with_address(form, prefix, address);
    }
    let shipping = order.pricing.as_ref().and_then(|pricing| pricing.shipping.as_ref());
    let values = [
        ("email", Some(personal.email)),
        ("vat_id", personal.details.vat_id),
        ("purchase_order", personal.details.purchase_order),
        (points::FIELD, order.pickup_point().map(|point| point.id.clone())),
        (points::POST_NUMBER, order.pickup_point().and_then(|point| point.post_number.clone())),
        ("note", personal.details.note),
        ("shipping_method", shipping.map(|charge| charge.method.as_str().to_owned())),
    ];
    with_defaults(form, values)
}

fn with_defaults(mut form: Form, values: impl IntoIterator<Item = (&'static str, Option<String>)>) -> Form {
    for (name, value) in values {
        if form.optional(name).is_none() {
            form = form.with(name, value.unwrap_or_default());
        }
    }
    form
}

fn with_address(form: Form, prefix: &str, address: Address) -> Form {
    let Address { name, line1, line2, city, region, postal_code, country, phone, company, district } =
        address;
    let optional = [line2, region, postal_code, phone, company, district].map(Option::unwrap_or_default);
    let values = [name, line1, city, country].into_iter().chain(optional);
    values.zip(ADDRESS_FIELDS).fold(form, |form, (value, name)| form.with(&format!("{prefix}{name}"), value))
}

/// Returns the addresses in a customer's account, and then those of their latest orders.
pub async fn addresses(call: &Call) -> Result<Vec<Address>, Problem> {
    let Some(id) = call.principal.customer() else { return Ok(Vec::new()) };
    Ok(call.app.read_local(move |view| Ok(members::addresses(view, id)?)).await?.value)
}

/// Fills in the address whose button was pressed.
pub async fn with_chosen_address(call: &Call, form: Form) -> Result<Form, Problem> {
    let Ok(position) = form.text("saved_address").parse::<usize>() else { return Ok(form) };
    Ok(match addresses(call).await?.into_iter().nth(position) {
        Some(address) => with_address(form, MAIN, address),
        None => form,
    })
}
