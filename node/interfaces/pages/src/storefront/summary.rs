//! Lines and shipping, as the cart, the checkout and an order's page show them.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;
use shop::bill::{self, Bill};
use shop::catalog::{FilledField, LineField, NetContent, Sku, Slug, indexed_product, sku};
use shop::ids::ProductId;
use shop::order::{Order, Recipient};
use shop::pricing::QuantityPrice;
use shop::pricing::shipping::ShippingMethod;
use shop::{Currency, Money, Private};
use shopnode_api_types::cart::{ItemProblem, ItemView};
use shopnode_theme::Prepared;
use storage::{Fault, View};

use super::offer::Offered;
use super::quantities::QuantityField;
use super::structured::variant_path;
use super::visit::{Dependencies, Visit};

#[derive(Debug, Default, Serialize)]
pub struct Line {
    /// The id of a cart's item.
    pub id: Option<String>,
    pub title: String,
    pub options: String,
    /// Null if the product is no longer for sale.
    pub url: Option<String>,
    pub image: Option<Prepared>,
    pub quantity: u32,
    /// Only in a cart, if a rule restricts the quantity.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quantity_field: Option<Box<QuantityField>>,
    pub price: Option<Money>,
    /// The price as text, if it needs more decimals than the currency has to give the subtotal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exact_price: Option<String>,
    pub subtotal: Option<Money>,
    /// The price per `unit`.
    pub unit_price: Option<Money>,
    pub unit: Option<&'static str>,
    /// Present in a member's cart if a larger quantity costs less per unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_break: Option<QuantityPrice>,
    pub problems: Vec<ItemProblem>,
    /// Only for a pre-order.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ships_from: Option<shop::calendar::Date>,
    /// Only for a gift card. Its fields are null if the buyer gets it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recipient: Option<Private<Recipient>>,
    /// What the shopper has entered. Absent if there is nothing.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<FilledField>,
}

/// What a line shows of a variant. Lines share it.
#[derive(Clone)]
struct Description {
    title: String,
    options: String,
    url: String,
    image: Option<Prepared>,
    net_content: Option<NetContent>,
    own_prices: Vec<QuantityPrice>,
    /// The translations of the labels and choices of its line fields, if it has any.
    texts: Option<Arc<BTreeMap<String, String>>>,
}

impl Description {
    fn read(visit: &Visit, view: &View<'_>, id: ProductId, of: &Sku) -> Result<Option<Description>, Fault> {
        let Some(product) = indexed_product(view, id)? else { return Ok(None) };
        let Some(variant) = product.variant(of) else { return Ok(None) };
        let offered = Offered::new(visit, view, id, &product);
        let image = product.image_of(of).map(|url| offered.image(url)).transpose()?.flatten();
        let fields = &product.details.line_fields;
        let texts =
            fields.iter().flat_map(LineField::texts).map(|text| (text.clone(), offered.translate(text)));
        Ok(Some(Description {
            title: offered.title().to_owned(),
            options: offered.options(variant),
            url: variant_path(&offered, variant),
            image: image.map(|image| Prepared::of(&image)),
            net_content: variant.details.net_content,
            own_prices: offered.own_prices(variant),
            texts: (!fields.is_empty()).then(|| Arc::new(texts.collect())),
        }))
    }
}

impl Line {
    /// Returns the title with the variant's options, for lists that have one text for each line.
    pub fn name(&self) -> String {
        if self.options.is_empty() { self.title.clone() } else { format!("{}, {}", self.title, self.options) }
    }

    /// Shows the amounts of a line of the bill.
    pub fn billed(self, visit: &Visit, line: &bill::Line, currency: Currency) -> Line {
        let price = line.unit_price;
        Line {
            price: Some(Money::new(price.times(1), currency)),
            exact_price: price.has_further_digits().then(|| visit.frame.texts.unit_price(price, currency)),
            subtotal: Some(Money::new(line.subtotal, currency)),
            ..self
        }
    }

    /// Returns the line with what the catalogue says of its SKU now.
    pub fn described(mut self, visit: &Visit, view: &View<'_>, of: &Sku) -> Result<Line, Fault> {
        let Some(record) = sku(view, of)?.filter(|_| !visit.hides_products()) else { return Ok(self) };
        let name = format!("{} {of}", record.product);
        let found =
            visit.part(&visit.app.response_cache.lines, &name, &mut Dependencies::default(), |shows| {
                shows.add(record.product);
                Description::read(visit, view, record.product, of)
            });
        let Some(variant) = found? else { return Ok(self) };
        // An order keeps the words with which it was placed.
        if self.title == record.title && self.options == record.options || self.id.is_some() {
            self.title = variant.title;
            self.options = variant.options;
        }
        if let Some(texts) = &variant.texts {
            for field in &mut self.fields {
                *field = field.translated(|text| texts.get(text).map_or(text, String::as_str).to_owned());
            }
        }
        self.url = record.sellable.then_some(variant.url);
        self.image = variant.image;
        // The prices of the breaks have no surcharges.
        let mut breaks =
            variant.own_prices.into_iter().skip(1).filter(|_| self.id.is_some() && self.fields.is_empty());
        self.next_break = breaks.find(|each| each.min_quantity > self.quantity);
        self.next_break
            .take_if(|next| self.quantity_field.as_ref().is_some_and(|field| next.min_quantity > field.max));
        if visit.member.is_some() {
            // The cart notices changes of the public price, which a member may not be paying.
            self.problems.retain(|problem| problem.now.is_none() || problem.now == self.price);
        }
        if let Some((content, price)) = variant.net_content.zip(self.price) {
            self.unit_price =
                content.unit_price(price.amount).map(|amount| Money::new(amount, price.currency));
            self.unit = Some(content.unit.base().0.as_str());
        }
        Ok(self)
    }

    /// The bill has a line for each item that is for sale.
    pub fn of_cart(
        visit: &Visit,
        view: &View<'_>,
        items: &[ItemView],
        bill: Option<&Bill>,
    ) -> Result<Vec<Line>, Fault> {
        let mut billed = bill.into_iter().flat_map(|bill| &bill.lines);
        let line = |item: &ItemView| {
            let mut line = Line {
                id: Some(item.id.to_string()),
                title: item.sku.to_string(),
                quantity: item.quantity,
                price: item.unit_price,
                subtotal: item.subtotal.filter(|_| item.sellable),
                problems: item.problems.clone(),
                ships_from: item.ships_from,
                fields: item.fields.clone(),
                recipient: item.is_gift_card.then(|| item.recipient.clone().unwrap_or_default()),
                ..Line::default()
            };
            if item.sellable
                && let Some((bill, amounts)) = bill.zip(billed.next())
            {
                line = line.billed(visit, amounts, bill.currency);
            }
            if let Some(choices) = item.quantities {
                line.quantity_field = sku(view, &item.sku)?
                    .map(|record| Box::new(QuantityField::of_item(visit, &record, choices)));
            }
            // `left` is the only number that templates put into the text of a problem.
            line.problems.iter_mut().for_each(|it| it.left = it.left.or(it.quantity.map(i64::from)));
            line.described(visit, view, &item.sku)
        };
        items.iter().map(line).collect()
    }
}

pub fn method_title(visit: &Visit, title: Option<&str>, is_pickup: bool) -> String {
    let standard = || visit.text("bill", if is_pickup { "pickup" } else { "shipping" });
    title.map_or_else(standard, |title| visit.frame.translate(title))
}

/// Returns the area of a pickup method, such as "CO 80202, United States". It stands in for a missing address.
pub fn pickup_area(visit: &Visit, name: &Slug) -> Option<String> {
    let method = visit.rules.shipping.as_ref()?.methods.iter().find(|method| method.name == *name)?;
    let area = method.pickup_at.as_ref()?;
    let local = [area.region(), area.postal_code()].join(" ");
    let country = visit.frame.texts.country(area.country());
    Some(if local.trim().is_empty() { country.to_owned() } else { format!("{}, {country}", local.trim()) })
}

/// Returns the lines that say where an order is picked up. There are none if it is not.
pub fn pickup_place(visit: &Visit, order: &Order) -> Vec<String> {
    if let Some(point) = order.delivery_point() {
        return shopnode_theme::address::point_lines(point, &visit.frame.texts);
    }
    let charge = order.pricing.as_ref().and_then(|pricing| pricing.shipping.as_ref());
    let Some((title, charge)) = order.pickup().zip(charge) else { return Vec::new() };
    let address = charge.pickup_address.clone().or_else(|| pickup_area(visit, &charge.method));
    [visit.frame.translate(&title)].into_iter().chain(address).collect()
}

/// The cheapest delivery in the shop's own country.
#[derive(Debug, Serialize)]
pub struct Shipping {
    price: Money,
    free_from: Option<Money>,
    min_days: Option<u16>,
    max_days: Option<u16>,
    /// Whether another address, or a larger or heavier order, can cost more.
    is_estimate: bool,
}

impl Shipping {
    /// Shoppers would count the days from today.
    pub fn without_days(self) -> Shipping {
        Shipping { min_days: None, max_days: None, ..self }
    }

    pub fn standard(visit: &Visit) -> Option<Shipping> {
        let home = home_country(visit);
        let methods = visit.rules.shipping.iter().flat_map(|table| &table.methods);
        let mut deliveries = methods
            .filter(|method| method.pickup_at.is_none() && method.price.currency == visit.frame.currency);
        let is_abroad =
            |method: &ShippingMethod| !method.zone.iter().any(|area| Some(area.country()) == home);
        let method = deliveries.clone().min_by_key(|method| (is_abroad(method), method.price.amount))?;
        let ShippingMethod { price, free_from, min_days, max_days, .. } = *method;
        let is_estimate = visit.rules.takes_advice()
            || !method.tiers.is_empty()
            || method.min_grams.or(method.max_grams).is_some()
            || deliveries.any(|other| other.zone != method.zone);
        Some(Shipping { price, free_from, min_days, max_days, is_estimate })
    }
}

pub fn home_country(visit: &Visit) -> Option<&str> {
    let seller = visit.storefront.settings.identity.address.as_ref().map(|address| address.country.as_str());
    visit.rules.tax.as_ref().map(|tax| tax.home.country()).or(seller)
}

/// Returns the name of the text in `[tax]` that says whether prices include tax.
pub fn tax_note(visit: &Visit, currency: Currency) -> Option<&'static str> {
    let tax = visit.rules.tax.as_ref()?;
    let is_deducted = sample(visit, currency).is_some_and(|own| !own.includes_tax);
    Some(if tax.prices_include_tax && !tax.net_currencies.contains(&currency) && !is_deducted {
        "included"
    } else {
        "excluded"
    })
}

/// An amount that is large enough for any tax to show.
const SAMPLE: i64 = 100_000;

fn sample(visit: &Visit, currency: Currency) -> Option<QuantityPrice> {
    visit.member.as_ref()?.taxed_as_standard(Money::new(SAMPLE, currency))
}

/// Returns whether a member's prices have another tax than the shop's own.
pub fn is_tax_adjusted(visit: &Visit) -> bool {
    sample(visit, visit.frame.currency).is_some_and(|own| own.price.amount != SAMPLE)
}

/// Returns the country for which a cart is priced before the checkout.
pub fn assumed_country(visit: &Visit) -> Option<&str> {
    let own = visit.member.as_ref().and_then(|member| member.address.as_ref());
    own.map(|address| address.country()).or_else(|| home_country(visit))
}
