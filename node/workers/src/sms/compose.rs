//! Composes one text message. The result has the same bytes every time, because a look-up searches for them.

use shop::order::{Order, Orders};
use shop::settings::settings;
use shop::sms::{Kind, Message};
use shopnode_api_types::{Phone, phone};
use shopnode_integrations::sms::{MAX_BODY_CHARS, Text};
use shopnode_languages::{Texts, texts_of};
use storage::{Fault, Read, View};

/// Why there is no text message to send.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Unsendable {
    /// The order's personal data was erased.
    #[error("the order no longer has a phone number")]
    Gone,
    /// Orders from before the shop checked phone numbers may have such a number.
    #[error(
        "the phone number of the shipping address cannot get text messages: call the customer or send a mail"
    )]
    NoNumber,
}

/// Returns the text message, or why there is none.
pub fn text(view: &View<'_>, message: &Message) -> Result<Result<Text, Unsendable>, Fault> {
    let Some(order) = view.get::<Orders>(&message.order)? else { return Ok(Err(Unsendable::Gone)) };
    let to = match reachable(&order) {
        Some(Phone::Number(to)) => to,
        Some(Phone::Local | Phone::Nobody) => return Ok(Err(Unsendable::NoNumber)),
        None => return Ok(Err(Unsendable::Gone)),
    };
    let shop = settings(view)?.store_name;
    let texts = texts_of(view, &order)?;
    Ok(body(&shop, &order, message.kind, &texts).map(|body| Text { to, body }).ok_or(Unsendable::Gone))
}

/// Returns the phone number at the shipping address, read as a number of that country. `None` if the customer
/// gave none.
pub fn reachable(order: &Order) -> Option<Phone> {
    let personal = order.personal.as_ref()?.reveal();
    let address = personal.shipping_address.as_ref()?;
    let typed = address.phone.as_deref().filter(|typed| !typed.trim().is_empty())?;
    // For a present sent abroad, the number may be the customer's or the recipient's, of either country. It is
    // then read without a country, so that no stranger learns of the order.
    let is_abroad =
        personal.billing_address.as_ref().is_some_and(|billing| billing.country != address.country);
    let country = (!is_abroad).then_some(address.country.as_str());
    Some(phone(typed, country))
}

/// Returns a text that is unique within the shop: parcels are counted from one within an order.
fn body(shop: &str, order: &Order, kind: Kind, texts: &Texts) -> Option<String> {
    let Kind::Shipped(ordinal) = kind;
    let fulfilment =
        order.fulfilments.get(usize::from(ordinal).checked_sub(1)?).filter(|it| !it.is_canceled())?;
    let parcel = ordinal.to_string();
    let number = order.number.to_string();
    let say = |name| texts.say("sms", name, &[("shop", shop), ("parcel", &parcel), ("number", &number)]);
    if order.pickup().is_some() {
        let is_whole =
            (0..).zip(&order.lines).all(|(position, line)| fulfilment.units(position) == line.quantity);
        return Some(say(if is_whole { "ready" } else { "partly_ready" }));
    }
    let sentence = say("shipped");
    let url = fulfilment.tracking.as_ref().and_then(|tracking| tracking.url.as_ref());
    let with_url = url.map(|url| format!("{sentence} {url}"));
    Some(with_url.filter(|text| text.chars().count() <= MAX_BODY_CHARS).unwrap_or(sentence))
}
