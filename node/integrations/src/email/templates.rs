//! Writes emails. Those about an order are plain text and simple HTML.
//!
//! Every value comes from outside and is sanitized. Control characters, line breaks and marks that reverse the
//! text direction become spaces. HTML is escaped, and only an https URL becomes a link.

mod app_signed_out;
mod code;
mod email_change;
mod html;
mod invitation;
mod text;

use shop::{Currency, Money};

pub use app_signed_out::render_app_signed_out;
pub use code::render_code;
pub use email_change::{render_address_changed, render_new_address};
pub use invitation::render_invitation;

/// The most lines that a mail lists; it counts the others.
const MAX_LINES: usize = 100;
/// The most characters of one value. Longer values are cut, so that a long product title does not fill the
/// mail.
const MAX_VALUE_CHARS: usize = 300;

/// An email about an order. The caller chooses its sentences.
#[derive(Clone, Default)]
pub struct OrderMail {
    pub shop_name: String,
    pub order_number: String,
    /// The subject after the shop's name: `order 1042 confirmed`.
    pub subject: String,
    pub paragraphs: Vec<String>,
    /// The merchant's text about how to pay. Its lines stay.
    pub instructions: Option<String>,
    pub tracking: Option<Tracking>,
    /// Lines under their headings. Empty lists are left out.
    pub lists: Vec<(&'static str, Vec<Line>)>,
    pub totals: Option<Totals>,
    pub place: Option<Place>,
}

/// Units of one line of the order.
#[derive(Clone)]
pub struct Line {
    pub title: String,
    pub sku: String,
    pub quantity: u32,
    /// The price of these units, before discounts.
    pub total: Option<Money>,
}

/// The sums of the order, in minor units.
#[derive(Clone)]
pub struct Totals {
    pub currency: Currency,
    pub amounts: shop::order::Totals,
    /// The name of the delivery's row; `None` if nothing is delivered.
    pub delivery: Option<&'static str>,
}

/// Where the customer gets the goods.
#[derive(Clone)]
pub enum Place {
    Address(Box<Address>),
    Pickup(String),
}

/// The shipping address.
#[derive(Clone)]
pub struct Address {
    pub name: String,
    pub line1: String,
    pub line2: Option<String>,
    pub city: String,
    pub region: Option<String>,
    pub postal_code: String,
    /// ISO 3166-1 alpha-2.
    pub country: String,
    pub company: Option<String>,
    pub district: Option<String>,
}

/// The tracking data of the parcel.
#[derive(Clone)]
pub struct Tracking {
    pub carrier: String,
    pub number: String,
    /// Becomes a link if it is https; otherwise the mail omits it.
    pub url: Option<String>,
}

/// A mail's content.
#[derive(Clone, PartialEq, Eq)]
pub struct Rendered {
    pub subject: String,
    pub text: String,
    /// The HTML part. It is empty if the mail has only text.
    pub html: String,
}

/// Writes the mail. The same content gives the same bytes.
pub fn render(mail: &OrderMail) -> Rendered {
    let view = View::of(mail);
    Rendered { text: text::write(&view), html: html::write(&view), subject: view.subject }
}

/// The mail with sanitized values and formatted amounts.
struct View {
    shop: String,
    number: String,
    subject: String,
    /// The lines of each paragraph.
    paragraphs: Vec<Vec<String>>,
    tracking: Option<ViewTracking>,
    lists: Vec<ViewList>,
    /// Labels and amounts, the total last.
    totals: Vec<(&'static str, String)>,
    /// A heading and its lines.
    place: Option<(&'static str, Vec<String>)>,
}

struct ViewList {
    heading: &'static str,
    lines: Vec<ViewLine>,
    /// How many lines are not listed.
    more: usize,
}

struct ViewLine {
    quantity: u32,
    title: String,
    sku: String,
    /// Empty in a list without prices.
    total: String,
}

struct ViewTracking {
    carrier: String,
    number: String,
    url: Option<String>,
}

impl View {
    fn of(mail: &OrderMail) -> View {
        let line = |line: &Line| ViewLine {
            quantity: line.quantity,
            title: harmless(&line.title),
            sku: harmless(&line.sku),
            total: line.total.map(|total| total.to_string()).unwrap_or_default(),
        };
        let lists =
            mail.lists.iter().filter(|(_, lines)| !lines.is_empty()).map(|(heading, lines)| ViewList {
                heading,
                lines: lines.iter().take(MAX_LINES).map(line).collect(),
                more: lines.len().saturating_sub(MAX_LINES),
            });
        let sentences = mail.paragraphs.iter().map(|paragraph| vec![one_line(paragraph)]);
        let instructions = mail.instructions.iter().map(|text| text.lines().map(one_line).collect());
        let shop = harmless(&mail.shop_name);
        View {
            subject: format!("{shop}: {}", harmless(&mail.subject)),
            shop,
            number: harmless(&mail.order_number),
            paragraphs: sentences.chain(instructions).collect(),
            tracking: mail.tracking.as_ref().map(Tracking::view),
            lists: lists.collect(),
            totals: mail.totals.as_ref().map(Totals::view).unwrap_or_default(),
            place: mail.place.as_ref().map(|place| match place {
                Place::Address(address) => ("Shipping address", address.view()),
                Place::Pickup(name) => ("Pickup location", vec![harmless(name)]),
            }),
        }
    }
}

impl Totals {
    fn view(&self) -> Vec<(&'static str, String)> {
        let amounts = &self.amounts;
        let mut rows = vec![("Subtotal", amounts.subtotal)];
        if amounts.discount != 0 {
            rows.push(("Discount", -amounts.discount));
        }
        let delivery = self.delivery.or((amounts.shipping != 0).then_some("Shipping"));
        rows.extend(delivery.map(|name| (name, amounts.shipping)));
        let in_prices = amounts.tax_in_prices();
        let is_included = in_prices > 0 && in_prices == amounts.tax;
        if in_prices > 0 && !is_included {
            rows.push(("Tax in prices", -in_prices));
        }
        rows.push((if is_included { "Included tax" } else { "Tax" }, amounts.tax));
        rows.push(("Total", amounts.total));
        rows.into_iter().map(|(label, minor)| (label, Money::new(minor, self.currency).to_string())).collect()
    }
}

impl Address {
    fn view(&self) -> Vec<String> {
        let place = [Some(&self.postal_code), Some(&self.city), self.region.as_ref()];
        let place: Vec<&str> = place.into_iter().flatten().map(String::as_str).collect();
        let rows = [
            Some(&self.name),
            self.company.as_ref(),
            Some(&self.line1),
            self.line2.as_ref(),
            self.district.as_ref(),
            Some(&place.join(" ")),
            Some(&self.country),
        ];
        rows.into_iter().flatten().map(|row| harmless(row)).filter(|row| !row.is_empty()).collect()
    }
}

impl Tracking {
    fn view(&self) -> ViewTracking {
        let link = self.url.as_ref().filter(|url| {
            url.len() <= 2048
                && url.starts_with("https://")
                && url.bytes().all(|byte| byte.is_ascii_graphic())
        });
        ViewTracking { carrier: harmless(&self.carrier), number: harmless(&self.number), url: link.cloned() }
    }
}

/// Returns a value on one line of limited length.
fn harmless(value: &str) -> String {
    one_line(&value.chars().take(MAX_VALUE_CHARS).collect::<String>())
}

/// Returns a text on one line, without characters that control the text flow.
fn one_line(value: &str) -> String {
    let moves = |c: char| {
        c.is_control()
            || matches!(c, '\u{2028}' | '\u{2029}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    let spaced: String = value.chars().map(|c| if moves(c) { ' ' } else { c }).collect();
    spaced.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests;
