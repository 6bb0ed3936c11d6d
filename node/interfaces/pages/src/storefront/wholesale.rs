//! The pages of a shop that hides its prices or its products, and the amounts of a member who buys net.

use axum::response::Response;
use http::{StatusCode, Uri};
use shop::Money;
use shop::design::{Section, SettingValue};
use shop::order::{Order, Totals};
use shop::pricing::{Goods, half_up};
use shop::settings::Hidden;
use shopnode_api_types::cart::CartView;
use shopnode_api_types::pricing::QuoteView;
use shopnode_gateway::Problem;
use shopnode_theme::Theme;

use super::content::ContentPage;
use super::sections::body_only;
use super::summary::{Line, tax_note};
use super::visit::{Head, Visit, failed};

const PROMPT: &str = "parts/members_only.html";

/// Returns what a visitor must be allowed to see to open a path. A page that is not listed is for members only.
pub fn needed(path: &str) -> Option<Hidden> {
    match Vec::from_iter(path.split('/').skip(1))[..] {
        ["orders", _, _, "reorder"] => Some(Hidden::Prices),
        [
            "" | "legal-guarantee" | "pages" | "policies" | "blogs" | "orders" | "withdrawal" | "discount",
            ..,
        ]
        | ["localization" | "password" | "sitemap.xml" | "sitemap-pages.xml"]
        | ["cart", "thank-you"]
        | ["forms", "subscribe" | "contact"] => None,
        ["products" | "collections" | "search" | "sitemap-products.xml", ..] | ["forms", "back-in-stock"] => {
            Some(Hidden::Products)
        }
        _ => Some(Hidden::Prices),
    }
}

/// Responds instead of a hidden page. It reads no product, so it is the same for one that does not exist.
pub fn refusal(visit: &Visit, wanted: Option<&Uri>) -> Result<Response, Problem> {
    let (title, mut head) = (visit.text("members", "title"), visit.head(wanted.map_or("/", |_| &visit.path)));
    head.title = Some(title.clone());
    let next = wanted.and_then(Uri::path_and_query).map_or(head.path.as_str(), |target| target.as_str());
    let body = prompt(visit, next)?;
    let page = ContentPage { head, title, body, sections: body_only(visit)? };
    visit.personal(StatusCode::FORBIDDEN, "pages/page.html", &page)
}

pub fn prompt(visit: &Visit, next: &str) -> Result<String, Problem> {
    let head = Head { path: next.to_owned(), ..visit.head("/") };
    let page = serde_json::json!({"head": head});
    Theme::built_in().render(PROMPT, &visit.frame, &page).map_err(|error| failed(&error))
}

/// Returns whether a section links to a product, and so is likely to name it.
pub fn advertises(section: &Section) -> bool {
    let mut values = section.blocks.iter().chain([&section.settings]).flat_map(|values| values.values());
    values.any(|value| {
        matches!(value, SettingValue::Link { url, .. } | SettingValue::Text(url) if url.contains("/products/"))
    })
}

/// Takes the tax that the buyer does not owe out of each amount, instead of deducting it at the end. The total stays.
///
/// Returns `None` unless the catalogue has done the same.
pub async fn net_quote(
    visit: &Visit,
    cart: &CartView,
    gross: &QuoteView,
) -> Result<Option<QuoteView>, Problem> {
    let Some(member) = &visit.member else { return Ok(None) };
    if gross.tax.amount != 0
        || gross.tax_in_prices.amount <= 0
        || tax_note(visit, cart.currency) != Some("excluded")
    {
        return Ok(None);
    }
    let skus = Vec::from_iter(cart.items.iter().filter(|item| item.sellable).map(|item| item.sku.clone()));
    let records = visit.app.read_lines(skus.len(), move |view| {
        skus.into_iter()
            .map(|sku| Ok((shop::catalog::sku(view, &sku)?, sku)))
            .collect::<Result<Vec<_>, Problem>>()
    });
    let records = records.await?.value;
    let (mut quote, mut subtotal, mut goods) = (gross.clone(), 0, 0);
    for (line, (record, sku)) in quote.pricing.lines.iter_mut().zip(&records) {
        if let Some(record) = record {
            let variant = Goods { sku, details: &record.details, is_gift_card: record.is_gift_card };
            let net = |amount| member.taxed(variant, Money::new(amount, cart.currency)).price.amount;
            line.unit_price = net(line.unit_price);
            line.subtotal = line.total + net(line.discount);
        }
        subtotal += line.subtotal;
        goods += line.total;
    }
    quote.subtotal.amount = subtotal;
    quote.discount.amount = subtotal - goods;
    quote.shipping.amount = quote.total.amount - goods;
    quote.tax_in_prices.amount = 0;
    // Only the chosen method has been taxed. The others get its rate, or else that of the goods.
    let (part, whole) = match gross.shipping.amount {
        0 => (subtotal, gross.subtotal.amount),
        whole => (quote.shipping.amount, whole),
    };
    if whole > 0 && visit.rules.tax.as_ref().is_some_and(|table| !table.net_shipping) {
        for option in &mut quote.shipping_options {
            option.price.amount = half_up(option.price.amount, part, whole);
        }
    }
    Ok(Some(quote))
}

/// As [`net_quote`], for a member's order. Rates change, so it uses only the order's own amounts.
///
/// Changes `lines`, which has all of the order's, and returns the totals to show.
pub fn net_order(order: &Order, lines: &mut [Line]) -> Totals {
    let gross = order.totals;
    let is_member = order.pricing.as_ref().is_some_and(|pricing| pricing.group.is_some());
    if !is_member || gross.tax != 0 || gross.tax_in_prices() <= 0 {
        return gross;
    }
    let (mut subtotal, mut goods) = (0, 0);
    for (shown, line) in lines.iter_mut().zip(&order.lines) {
        let (part, whole) = match line.subtotal - line.discount {
            0 => (gross.total, gross.total + gross.tax_in_prices()),
            whole => (line.total, whole),
        };
        for money in [&mut shown.price, &mut shown.unit_price, &mut shown.subtotal].into_iter().flatten() {
            money.amount = half_up(money.amount, part, whole);
        }
        subtotal += half_up(line.subtotal, part, whole);
        goods += line.total;
    }
    Totals { subtotal, discount: subtotal - goods, shipping: gross.total - goods, ..gross }
}
