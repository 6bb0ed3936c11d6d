//! A product in the visitor's language and currency. Pages, JSON-LD and the feed all take prices and stock from here.

use serde::Serialize;
use shop::catalog::{Product, Translation, Variant, image_in};
use shop::ids::ProductId;
use shop::inventory::queries::{orderable_units, stock_of};
use shop::pricing::history::{self, CurrentPrice};
use shop::pricing::{Goods, QuantityPrice};
use shop::{Money, Timestamp};
use shopnode_cluster::replica::changes::stock_tags;
use shopnode_theme::Image;
use storage::{Fault, ReadBytes, View};

use super::visit::{Dependencies, Visit};

/// A page that shows the stock of more SKUs depends on all stock, so that its header stays short.
const MAX_STOCK_TAGS: usize = 64;

/// The price of a variant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Offer {
    pub price: Money,
    /// The price before a reduction. It is never above the lowest price of the 30 days before.
    pub compare_at: Option<Money>,
    pub lowest_30_days: Option<Money>,
    /// The reduction, rounded down.
    pub percent_off: Option<i64>,
    /// The price per `unit`.
    pub unit_price: Option<Money>,
    pub unit: Option<&'static str>,
    /// Present if a member pays less for larger quantities.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub breaks: Vec<QuantityPrice>,
}

/// A colour or an image that stands for an option's value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Swatch {
    colour: Option<String>,
    image: Option<String>,
}

pub struct Offered<'a> {
    pub id: ProductId,
    pub product: &'a Product,
    pub view: &'a View<'a>,
    pub visit: &'a Visit,
    translation: Option<&'a Translation>,
}

impl<'a> Offered<'a> {
    pub fn new(visit: &'a Visit, view: &'a View<'a>, id: ProductId, product: &'a Product) -> Self {
        Self { id, product, view, visit, translation: visit.frame.translation(&product.details.translations) }
    }

    pub fn url(&self) -> String {
        self.visit.frame.path("products", &self.product.slug)
    }

    pub fn title(&self) -> &'a str {
        self.translation.and_then(|translation| translation.title.as_deref()).unwrap_or(&self.product.title)
    }

    /// Returns the description as it is stored: plain text or HTML.
    pub fn description(&self) -> &'a str {
        self.translation
            .and_then(|translation| translation.description.as_deref())
            .unwrap_or(&self.product.description)
    }

    /// Returns the title and the description for search engines. Those of another language are not used.
    pub fn seo(&self) -> [Option<&'a String>; 2] {
        match self.translation {
            Some(texts) => [texts.seo_title.as_ref(), texts.seo_description.as_ref()],
            None => [self.product.details.seo_title.as_ref(), self.product.details.seo_description.as_ref()],
        }
    }

    /// Translates an option's name or value, an alt text or a warning.
    pub fn translate(&self, text: &str) -> String {
        let own = self.translation.and_then(|translation| translation.texts.get(text));
        own.cloned().unwrap_or_else(|| self.visit.frame.translate(text))
    }

    /// Returns whether the shopper sees the options. Shopify gives a product without any the value `Default Title`.
    pub fn has_options(&self) -> bool {
        !matches!(self.product.variants.as_slice(), [only] if only.options.is_empty() || only.options == ["Default Title"])
    }

    /// Returns a variant's option values, such as `Green / M`.
    pub fn options(&self, variant: &Variant) -> String {
        let values = variant.options.iter().filter(|_| self.has_options()).map(|value| self.translate(value));
        values.collect::<Vec<_>>().join(" / ")
    }

    /// Returns `None` if the variant has no price in the visitor's currency, or the visitor may not see it.
    pub fn offer(&self, variant: &Variant) -> Result<Option<Offer>, Fault> {
        if self.visit.hides_prices() {
            return Ok(None);
        }
        let currency = self.visit.frame.currency;
        let details = &variant.details;
        let current = if details.price_rules.is_empty() && details.compare_at.is_empty() {
            let price = variant.prices.iter().find(|price| price.currency == currency);
            price.map(|price| CurrentPrice { price: *price, compare_at: None, lowest_30_days: None })
        } else {
            let record = self.product.sku_record(self.id, variant);
            let prices =
                history::current(self.view, &variant.sku, &record, self.product.created_at, self.visit.now)?;
            prices.into_iter().find(|current| current.price.currency == currency)
        };
        Ok(current.map(|CurrentPrice { price: public, compare_at, lowest_30_days }| {
            let mut own = self.own_prices(variant).into_iter();
            let price = own.next().map_or(public, |first| first.price);
            // The shop knows only the history of the public price.
            let compare_at = compare_at.filter(|_| price == public);
            let unit_price = details.net_content.and_then(|content| content.unit_price(price.amount));
            let percent_off = compare_at
                .and_then(|before| ((before.amount - price.amount) * 100).checked_div(before.amount));
            Offer {
                price,
                compare_at,
                lowest_30_days: lowest_30_days.filter(|_| compare_at.is_some()),
                percent_off: percent_off.filter(|percent| *percent > 0),
                unit_price: unit_price.map(|amount| Money::new(amount, currency)),
                unit: details.net_content.map(|content| content.unit.base().0.as_str()),
                breaks: own.collect(),
            }
        }))
    }

    /// Returns a member's price and its quantity breaks.
    pub fn own_prices(&self, variant: &Variant) -> Vec<QuantityPrice> {
        let base = variant.prices.iter().find(|price| price.currency == self.visit.frame.currency);
        let member = self.visit.member.as_ref().zip(base);
        let mut prices =
            member.map(|(member, base)| member.prices(self.goods(variant), *base)).unwrap_or_default();
        prices.retain(|price| {
            self.product.details.max_per_customer.is_none_or(|limit| price.min_quantity <= limit)
        });
        prices
    }

    /// Returns an amount that is taxed like the variant as the visitor pays it, unless prices are hidden.
    pub fn amount(&self, variant: &Variant, amount: Money) -> Option<Money> {
        let own = self.visit.member.as_ref().map(|member| member.taxed(self.goods(variant), amount).price);
        (!self.visit.hides_prices()).then_some(own.unwrap_or(amount))
    }

    fn goods<'v>(&self, variant: &'v Variant) -> Goods<'v> {
        Goods {
            sku: &variant.sku,
            details: &variant.details,
            is_gift_card: self.product.details.is_gift_card,
        }
    }

    pub fn is_in_stock(&self, variant: &Variant) -> Result<bool, Fault> {
        self.is_in_stock_in(self.view, variant)
    }

    /// Returns whether this state has the smallest quantity that the visitor can order.
    pub fn is_in_stock_in(&self, read: &dyn ReadBytes, variant: &Variant) -> Result<bool, Fault> {
        Ok(self.units_in(read, variant)? > 0)
    }

    /// Returns how many units the visitor can order in this state; `u32::MAX` if the stock is no limit.
    pub fn units_in(&self, read: &dyn ReadBytes, variant: &Variant) -> Result<u32, Fault> {
        let units =
            orderable_units(read, &variant.sku, variant.backorder, &variant.details, self.visit.group())?;
        Ok(units.unwrap_or(u32::MAX))
    }

    /// Returns whether unpaid orders hold units of a variant.
    pub fn is_held(&self, variant: &Variant) -> Result<bool, Fault> {
        Ok(stock_of(self.view, &variant.sku)?.iter().any(|level| level.row.levels.held > 0))
    }

    /// Records that a page shows the product, and whether these variants are in stock.
    pub fn add_to(&self, shows: &mut Dependencies, variants: &[Variant]) {
        shows.add(self.id);
        shows.end_at(self.next_price_change());
        stock_tags(variants, MAX_STOCK_TAGS).for_each(|tag| shows.add(tag));
    }

    fn next_price_change(&self) -> Option<Timestamp> {
        let rules = self.product.variants.iter().flat_map(|variant| &variant.details.price_rules);
        rules.flat_map(|rule| [rule.from, rule.until]).flatten().filter(|at| self.visit.now < *at).min()
    }

    /// Returns the images that pages can show: those that the shop stores itself.
    pub fn images(&self) -> impl Iterator<Item = &'a String> + use<'a> {
        self.product.images.iter().filter(|url| image_in(url).is_some())
    }

    /// Returns the URL of a variant's first image. It may be on another host.
    pub fn image_of(&self, variant: &Variant) -> Option<&'a String> {
        let images = &self.product.images;
        let shown = &self.product.details.image_variants;
        images
            .iter()
            .find(|url| shown.get(*url).is_some_and(|skus| skus.contains(&variant.sku)))
            .or(images.first())
    }

    /// Returns `None` for an image on another host.
    pub fn image(&self, url: &str) -> Result<Option<Image>, Fault> {
        let alt = self.product.details.image_texts.get(url).map(|text| self.translate(text));
        stored_image(self.view, url, alt.as_deref().unwrap_or(self.title()))
    }

    pub fn swatch(&self, value: &str) -> Option<Swatch> {
        match self.product.details.swatches.get(value)? {
            colour if colour.starts_with('#') => Some(Swatch { colour: Some(colour.clone()), image: None }),
            url => image_in(url).map(|_| Swatch { colour: None, image: Some(url.clone()) }),
        }
    }
}

/// Returns an image unless it is on another host: pages load nothing from there.
pub fn stored_image(view: &View<'_>, url: &str, alt: &str) -> Result<Option<Image>, Fault> {
    image_in(url).map(|_| Image::read(view, url, alt)).transpose()
}
