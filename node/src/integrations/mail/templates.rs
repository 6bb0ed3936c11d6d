//! Writes mails. Those about an order (confirmed, shipped, refunded, canceled) are plain text and simple HTML.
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

/// What happened to the order.
#[derive(Clone)]
pub enum Occasion {
    /// The order is paid, or will be paid later by agreement, and will be fulfilled.
    Confirmed,
    /// The order, or a part of it, is on its way.
    Shipped { tracking: Option<Tracking> },
    /// The shop refunds money, in minor units of the order's currency.
    Refunded { amount_minor: i64 },
    /// As `Refunded`, to the gift card that has paid.
    Credited { amount_minor: i64 },
    /// The whole order is canceled. The shop refunds what was paid, and confirms that in a mail of its own.
    Canceled { is_paid: bool },
    /// Units that had not shipped are canceled. The mail shows the order without them.
    PartlyCanceled { is_paid: bool },
}

/// The order that a mail shows.
#[derive(Clone)]
pub struct OrderMail {
    pub occasion: Occasion,
    pub shop_name: String,
    pub order_number: String,
    pub currency: Currency,
    pub lines: Vec<Line>,
    pub subtotal_minor: i64,
    /// Above zero when the order has a discount.
    pub discount_minor: i64,
    pub shipping_minor: i64,
    pub tax_minor: i64,
    /// The tax that gross prices contain.
    pub tax_in_prices_minor: i64,
    pub total_minor: i64,
    pub address: Option<Address>,
}

/// One line of the order.
#[derive(Clone)]
pub struct Line {
    pub title: String,
    pub sku: String,
    pub quantity: u64,
    /// The price of the whole line, before discounts.
    pub total_minor: i64,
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

/// Writes the mail. The same order gives the same bytes.
pub fn render(mail: &OrderMail) -> Rendered {
    let view = View::of(mail);
    Rendered { subject: view.subject(), text: text::write(&view), html: html::write(&view) }
}

/// The order with sanitized values and formatted amounts.
struct View {
    shop: String,
    number: String,
    lead: String,
    lines: Vec<ViewLine>,
    /// How many lines are not listed.
    more: usize,
    /// Labels and amounts, the total last.
    totals: Vec<(&'static str, String)>,
    address: Vec<String>,
    tracking: Option<ViewTracking>,
    event: &'static str,
}

struct ViewLine {
    quantity: u64,
    title: String,
    sku: String,
    total: String,
}

struct ViewTracking {
    carrier: String,
    number: String,
    url: Option<String>,
}

impl View {
    fn of(mail: &OrderMail) -> View {
        let money = |minor: i64| Money::new(minor, mail.currency).to_string();
        let (event, lead) = match &mail.occasion {
            Occasion::Confirmed => ("confirmed", "Thank you for your order. We have received it.".to_owned()),
            Occasion::Shipped { .. } => ("shipped", "Your order is on its way.".to_owned()),
            Occasion::Refunded { amount_minor } => {
                ("refunded", format!("We have refunded {} to you.", money(*amount_minor)))
            }
            Occasion::Credited { amount_minor } => {
                ("refunded", format!("{} is back on your gift card. Keep its code.", money(*amount_minor)))
            }
            Occasion::Canceled { is_paid } => {
                let money = if *is_paid { " You get back what you have paid." } else { "" };
                ("canceled", format!("Your order is canceled: nothing of it will be shipped.{money}"))
            }
            Occasion::PartlyCanceled { is_paid } => {
                let money = if *is_paid { " You get back what you have paid for it." } else { "" };
                let lead = "A part of your order is canceled and will not be shipped.";
                ("partly canceled", format!("{lead}{money} This is your order without it."))
            }
        };
        let line = |line: &Line| ViewLine {
            quantity: line.quantity,
            title: harmless(&line.title),
            sku: harmless(&line.sku),
            total: money(line.total_minor),
        };
        let mut totals = vec![("Subtotal", money(mail.subtotal_minor))];
        if mail.discount_minor != 0 {
            totals.push(("Discount", money(mail.discount_minor.saturating_neg())));
        }
        totals.push(("Shipping", money(mail.shipping_minor)));
        let in_prices = mail.tax_in_prices_minor;
        let is_included = in_prices > 0 && in_prices == mail.tax_minor;
        if in_prices > 0 && !is_included {
            totals.push(("Tax in prices", money(-in_prices)));
        }
        totals.push((if is_included { "Included tax" } else { "Tax" }, money(mail.tax_minor)));
        totals.push(("Total", money(mail.total_minor)));
        View {
            shop: harmless(&mail.shop_name),
            number: harmless(&mail.order_number),
            lead,
            lines: mail.lines.iter().take(MAX_LINES).map(line).collect(),
            more: mail.lines.len().saturating_sub(MAX_LINES),
            totals,
            address: mail.address.as_ref().map(Address::view).unwrap_or_default(),
            tracking: match &mail.occasion {
                Occasion::Shipped { tracking } => tracking.as_ref().map(Tracking::view),
                _ => None,
            },
            event,
        }
    }

    fn subject(&self) -> String {
        format!("{}: order {} {}", self.shop, self.number, self.event)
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

/// Returns a value on one line, without characters that control the text flow.
fn harmless(value: &str) -> String {
    let moves = |c: char| {
        c.is_control()
            || matches!(c, '\u{2028}' | '\u{2029}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    let spaced: String =
        value.chars().take(MAX_VALUE_CHARS).map(|c| if moves(c) { ' ' } else { c }).collect();
    spaced.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests;
