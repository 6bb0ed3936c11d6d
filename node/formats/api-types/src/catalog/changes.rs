//! Changes of many products or variants in one request.

use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize};
use shop::catalog::{Content, PriceEdit, Sku, Slug, Status};
use shop::ids::ProductId;
use shop::money::{Currency, Money};
use shop::pricing::{Percent, PriceRule, drop_ended_rules};
use shop::rejection::Rejection;
use shop::time::Timestamp;
use shop::{Detail, detail};
use utoipa::ToSchema;

use super::check_content;
use crate::inventory::SetStockInput;
use crate::pricing::check_price_rules;
use crate::{Checks, Reference, item, member};

pub const MAX_CHANGED_PRODUCTS: usize = 100;
/// This many prices, and as many counts, fit into one command.
pub const MAX_CHANGED_VALUES: usize = 1_000;

/// The body of `POST /admin/v1/product-changes`. Fields that are omitted change nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ProductChanges {
    /// The ID, the slug or a SKU of each product.
    #[schema(value_type = Vec<String>, min_items = 1, max_items = 100)]
    pub products: Vec<Reference<ProductId>>,
    pub status: Option<Status>,
    pub add_tags: Vec<String>,
    pub remove_tags: Vec<String>,
    /// An existing category. It becomes the main one of products that have none.
    pub add_category: Option<Slug>,
    /// Also takes the products off its picked ones. Those that its conditions or subcategories have stay in the collection.
    pub remove_category: Option<Slug>,
    pub sale: Option<Sale>,
    /// The price list whose rules are removed.
    pub end_sale: Option<Slug>,
}

/// A lower price for every variant. It replaces the rules of its price list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Sale {
    pub list: Slug,
    /// The reduction of the prices in all currencies, rounded half up. Specify this or `price`.
    pub percent_off: Option<Percent>,
    /// Rounds the result of `percent_off` to the nearest price that ends in these two digits. A price is not rounded if that
    /// would make it free, or leave no reduction.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 99)]
    pub ending: Option<u8>,
    pub price: Option<Money>,
    pub from: Option<Timestamp>,
    pub until: Option<Timestamp>,
}

/// The result for one product.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProductChanged {
    /// The product as the request named it.
    pub product: String,
    /// Null if there is no such product.
    pub title: Option<String>,
    /// False if the product was already as requested, or has an `error`.
    pub is_changed: bool,
    #[schema(value_type = Option<String>)]
    pub error: Option<Detail>,
}

impl ProductChanges {
    /// Checks what is the same for all products.
    pub fn check(&self, now: Timestamp) -> Result<(), Rejection> {
        let mut checks = Checks::new();
        checks.length("/products", self.products.len(), 1..=MAX_CHANGED_PRODUCTS, "products");
        if *self == (Self { products: self.products.clone(), ..Self::default() }) {
            checks.fail("", detail!("specify what to change"));
        }
        if let Some(sale) = &self.sale {
            if sale.percent_off.is_some() == sale.price.is_some() {
                checks.fail("/sale/percent_off", detail!("enter either a percentage or a sale price"));
            }
            if sale.ending.is_some_and(|ending| ending > 99 || sale.percent_off.is_none()) {
                checks
                    .fail("/sale/ending", detail!("rounding needs a percentage, and an ending from 0 to 99"));
            }
            sale.price.into_iter().for_each(|price| checks.money("/sale/price", price));
            if sale.until.is_some_and(|until| until <= sale.from.unwrap_or(now).max(now)) {
                checks.fail("/sale/until", detail!("the end must be in the future, and after the start"));
            }
        }
        checks.finish()
    }

    /// Returns a product's content after the changes. Applying them again changes nothing more.
    pub fn apply(&self, mut content: Content, now: Timestamp) -> Result<Content, Rejection> {
        let mut checks = Checks::new();
        let is_among =
            |tags: &[String], tag: &str| tags.iter().any(|other| other.to_lowercase() == tag.to_lowercase());
        content.status = self.status.unwrap_or(content.status);
        content.tags.retain(|tag| !is_among(&self.remove_tags, tag));
        for tag in &self.add_tags {
            if !is_among(&content.tags, tag) {
                content.tags.push(tag.clone());
            }
        }
        if let Some(slug) = &self.remove_category {
            content.category.take_if(|main| main == slug);
            content.details.categories.retain(|other| other != slug);
        }
        if let Some(slug) =
            self.add_category.as_ref().filter(|slug| !content.details.categories.contains(slug))
            && content.category.get_or_insert_with(|| slug.clone()) != slug
        {
            content.details.categories.push(slug.clone());
            checks.length("/details/categories", content.details.categories.len(), 0..=50, "categories");
        }
        for variant in &mut content.variants {
            let rules = &mut variant.details.price_rules;
            rules.retain(|rule| Some(&rule.list) != self.end_sale.as_ref());
            let Some(sale) = &self.sale else { continue };
            rules.retain(|rule| rule.list != sale.list);
            let added: Vec<_> = variant.prices.iter().filter_map(|price| sale.rule(*price)).collect();
            if added.is_empty() && !variant.prices.is_empty() {
                checks.fail(
                    "/sale",
                    detail!("the sale price is not below the price of {sku:?}", sku = variant.sku.as_str()),
                );
            }
            rules.extend(added);
            rules.sort_by(|one, other| one.list.cmp(&other.list));
            drop_ended_rules(rules, now);
            check_price_rules(&mut checks, "/sale", rules);
        }
        check_content(&content, &mut checks);
        checks.finish().map(|()| content)
    }
}

impl Sale {
    pub fn makes_free(&self) -> bool {
        self.percent_off == Some(Percent::ALL) || self.price.is_some_and(|price| price.amount == 0)
    }

    /// Returns the price during the sale, if it is below the regular one.
    pub fn price_of(&self, regular: Money) -> Option<Money> {
        let reduced = self.percent_off.map(|size| {
            let change = PercentChange { is_decrease: true, size };
            let rounded = change.of(regular, self.ending);
            let amount = if rounded < regular.amount { rounded } else { change.of(regular, None) };
            Money::new(amount, regular.currency)
        });
        reduced
            .or(self.price)
            .filter(|price| price.currency == regular.currency && price.amount < regular.amount)
    }

    fn rule(&self, regular: Money) -> Option<PriceRule> {
        let price = self.price_of(regular)?;
        let list = self.list.clone();
        let from = self.from;
        let until = self.until;
        Some(PriceRule { price, list, from, until, min_quantity: None, group: None, areas: Vec::new() })
    }
}

/// The body of `POST /admin/v1/variant-changes`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct VariantChanges {
    #[schema(max_items = 1000)]
    pub prices: Vec<PriceChange>,
    /// Requires the scope `stock:write`.
    #[schema(max_items = 1000)]
    pub stock: Vec<SetStockInput>,
}

/// A change of one price. It has one of `amount`, `percent` and `remove`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceChange {
    pub sku: Sku,
    pub currency: Currency,
    /// Whether to change the compare-at price instead of the price.
    #[serde(default)]
    pub compare_at: bool,
    /// The new price in minor units.
    pub amount: Option<i64>,
    /// A change from -100 to 100 per cent, rounded half up.
    #[schema(example = "-12.5")]
    pub percent: Option<String>,
    /// Rounds the result of `percent` to the nearest price that ends in these two digits: 99 for 12.99, or 0 for 13.00. A
    /// price is not rounded if that would make it free, or turn the change into its opposite.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 99)]
    pub ending: Option<u8>,
    #[serde(default)]
    pub remove: bool,
    /// The expected price, or null to expect none. If it differs, the request is rejected with `precondition_failed`.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<i64>)]
    pub if_amount: Option<Option<i64>>,
}

fn present<'de, D: Deserializer<'de>>(source: D) -> Result<Option<Option<i64>>, D::Error> {
    Option::deserialize(source).map(Some)
}

impl PriceChange {
    /// Returns the edit. `current` is the variant's price now, and `at` the position of this change.
    pub fn edit(self, current: Option<i64>, at: usize, checks: &mut Checks) -> PriceEdit {
        let pointer = item("/prices", at);
        let mut amount = self.amount;
        let mut if_amount = self.if_amount;
        if [amount.is_some(), self.percent.is_some(), self.remove]
            .into_iter()
            .filter(|is_said| *is_said)
            .count()
            != 1
        {
            checks.fail(pointer.clone(), "specify one of `amount`, `percent` and `remove`");
        }
        if self.ending.is_some_and(|ending| ending > 99 || self.percent.is_none()) {
            checks
                .fail(member(&pointer, "ending"), "specify an ending from 0 to 99, together with `percent`");
        }
        if let Some(percent) = &self.percent {
            let base = *if_amount.get_or_insert(current);
            if base.is_none() {
                checks.fail(
                    member(&pointer, "sku"),
                    format!("{} has no such price in {}", self.sku, self.currency),
                );
            }
            let base = base.inspect(|base| checks.money(&pointer, Money::new(*base, self.currency)));
            let change = checks.parse::<PercentChange>(&member(&pointer, "percent"), percent);
            amount = change
                .zip(base)
                .filter(|_| checks.is_clean())
                .map(|(change, base)| change.of(Money::new(base, self.currency), self.ending));
        }
        amount.into_iter().for_each(|amount| checks.money(&pointer, Money::new(amount, self.currency)));
        PriceEdit {
            sku: self.sku,
            currency: self.currency,
            is_compare_at: self.compare_at,
            amount,
            if_amount,
        }
    }
}

/// A percentage with a sign.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PercentChange {
    is_decrease: bool,
    size: Percent,
}

impl PercentChange {
    pub fn makes_free(self) -> bool {
        self.is_decrease && self.size == Percent::ALL
    }

    /// Returns the changed amount, rounded as [`PriceChange::ending`] says.
    pub fn of(self, price: Money, ending: Option<u8>) -> i64 {
        let amount = price.amount;
        let exact =
            if self.is_decrease { amount - self.size.of(amount) } else { amount + self.size.of(amount) };
        let Some(ending) = ending.filter(|_| exact > 0) else { return exact };
        // Without decimals, the ending is the last two digits, as in 1,990 yen.
        let step = 10_i64.pow(price.currency.exponent().max(2));
        let ending = i64::from(ending) * step / 100;
        let rounded = (exact - ending + step / 2).div_euclid(step) * step + ending;
        let is_opposite = (rounded - amount).signum() * (exact - amount).signum() < 0;
        if rounded <= 0 || is_opposite { exact } else { rounded }
    }
}

impl FromStr for PercentChange {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let decrease = text.strip_prefix(['-', '\u{2212}']);
        let size = decrease.or(text.strip_prefix('+')).unwrap_or(text).parse();
        let size = size.map_err(|_| detail!("enter a percentage between -100 and 100"))?;
        Ok(Self { is_decrease: decrease.is_some(), size })
    }
}
