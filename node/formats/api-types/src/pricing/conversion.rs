//! What has no price in a currency, and how it gets one from another currency.

use serde::{Deserialize, Serialize};
use shop::catalog::{Content, MAX_PRICE_RULES, MAX_PRICES, Slug};
use shop::ids::ProductId;
use shop::invoice::ExchangeRate;
use shop::money::MAX_AMOUNT_MINOR;
use shop::pricing::promotion::Promotion;
use shop::pricing::shipping::{ShippingBasis, ShippingMethod, ShippingTable};
use shop::pricing::{PriceRule, drop_ended_rules};
use shop::{Currency, Money, Rejection, Timestamp, detail};
use utoipa::{IntoParams, ToSchema};

use crate::{Checks, Cursor};

#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct MissingPricesQuery {
    /// Defaults to the shop's currency.
    pub currency: Option<Currency>,
}

/// What shoppers cannot use in a currency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MissingPricesView {
    pub currency: Currency,
    /// The number of products with a variant that has no price. Archived products do not count.
    pub product_count: u64,
    /// Whether only the first 20,000 products were examined.
    pub count_capped: bool,
    /// The first 10 of these products.
    pub products: Vec<UnpricedProduct>,
    pub shipping_methods: Vec<UnpricedRule>,
    /// The offline payment methods whose `max_total` has another currency.
    pub payment_methods: Vec<UnpricedRule>,
    /// The promotions whose amounts or minimum subtotals lack the currency. Those that have ended do not count.
    pub promotions: Vec<UnpricedRule>,
    /// The currencies in which all these have prices, the most frequent first.
    pub priced_in: Vec<Currency>,
}

impl MissingPricesView {
    pub fn is_empty(&self) -> bool {
        let rules = [&self.shipping_methods, &self.payment_methods, &self.promotions];
        self.product_count == 0 && rules.iter().all(|rules| rules.is_empty())
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UnpricedProduct {
    pub id: ProductId,
    pub title: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UnpricedRule {
    pub name: Slug,
    pub title: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConversionInput {
    pub from: Currency,
    pub to: Currency,
    /// What one unit of `from` is worth in `to`. `1` keeps the numbers.
    #[schema(example = "1.08")]
    pub rate: String,
    /// The `next_cursor` of the previous response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConversionView {
    /// The number of products that this request has changed.
    pub product_count: u64,
    /// If set, products are left: repeat the request with it as `cursor`.
    pub next_cursor: Option<Cursor>,
}

/// Adds prices in one currency from those in another. It never replaces a price. Each method returns `None` if it has nothing
/// to add, or if the result would exceed a limit.
#[derive(Debug, Clone)]
pub struct Conversion(ExchangeRate);

impl ConversionInput {
    pub fn conversion(&self) -> Result<Conversion, Rejection> {
        let currency = self.from;
        let tax_currency = self.to;
        let rate = self.rate.trim().to_owned();
        let rate = ExchangeRate { currency, tax_currency, rate, valid_from: String::new() };
        let mut checks = Checks::new();
        if self.from == self.to {
            checks.fail("/from", detail!("the two currencies must differ"));
        }
        if rate.convert(0).is_none() {
            checks.fail(
                "/rate",
                detail!("expected a rate above 0 and below a million with up to 8 decimals, like 0.8534"),
            );
        }
        checks.finish()?;
        Ok(Conversion(rate))
    }
}

impl Conversion {
    /// Nothing becomes free by rounding.
    pub fn money(&self, money: Money) -> Option<Money> {
        let new = self.0.convert(money.amount).filter(|_| money.currency == self.0.currency)?;
        (new.amount <= MAX_AMOUNT_MINOR)
            .then(|| Money::new(new.amount.max(money.amount.signum()), new.currency))
    }

    /// Returns whether it has added an amount.
    fn add(&self, amounts: &mut Vec<Money>) -> bool {
        let has_room = amounts.len() < MAX_PRICES && !has_currency(amounts, self.0.tax_currency);
        let new = amounts.iter().find_map(|money| self.money(*money)).filter(|_| has_room);
        amounts.extend(new);
        new.is_some()
    }

    /// A variant that gets a price also gets its compare-at price and its price rules.
    pub fn product(&self, mut content: Content, now: Timestamp) -> Option<Content> {
        let mut is_changed = false;
        for variant in &mut content.variants {
            if self.add(&mut variant.prices) {
                is_changed = true;
                self.add(&mut variant.details.compare_at);
                let rules = &mut variant.details.price_rules;
                let copy =
                    |rule: &PriceRule| Some(PriceRule { price: self.money(rule.price)?, ..rule.clone() });
                let copies = Vec::from_iter(rules.iter().filter_map(copy));
                rules.extend(copies);
                rules.sort_by(|a, b| a.list.cmp(&b.list));
                drop_ended_rules(rules, now);
                if rules.len() > MAX_PRICE_RULES {
                    return None;
                }
            }
        }
        is_changed.then_some(content)
    }

    pub fn shipping(&self, mut table: ShippingTable) -> Option<ShippingTable> {
        let copies =
            unpriced_methods(&table, self.0.tax_currency).filter_map(|method| self.method(method.clone()));
        let copies = Vec::from_iter(copies);
        let is_changed = !copies.is_empty();
        table.methods.extend(copies);
        is_changed.then_some(table)
    }

    fn method(&self, mut method: ShippingMethod) -> Option<ShippingMethod> {
        method.price = self.money(method.price)?;
        if let Some(least) = &mut method.free_from {
            *least = self.money(*least)?;
        }
        for tier in &mut method.tiers {
            if method.basis == ShippingBasis::Subtotal {
                tier.from = self.money(Money::new(tier.from, tier.price.currency))?.amount;
            }
            tier.price = self.money(tier.price)?;
        }
        Some(method)
    }

    pub fn promotion(&self, mut promotion: Promotion) -> Option<Promotion> {
        let added = [self.add(&mut promotion.amounts), self.add(&mut promotion.min_subtotals)];
        added.contains(&true).then_some(promotion)
    }
}

pub fn has_currency(amounts: &[Money], currency: Currency) -> bool {
    amounts.iter().any(|money| money.currency == currency)
}

/// Returns the methods whose name has no price in the currency, in any zone.
pub fn unpriced_methods(table: &ShippingTable, currency: Currency) -> impl Iterator<Item = &ShippingMethod> {
    table.methods.iter().filter(move |method| {
        !table.methods.iter().any(|other| other.price.currency == currency && other.name == method.name)
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use shop::catalog::MAX_PRICE_RULES;
    use shop::catalog::fixtures::with_variants;
    use shop::pricing::PriceRule;
    use shop::{Currency, Money, Timestamp};

    use super::{Conversion, ConversionInput};
    use crate::from_value;

    fn into(currency: &str, rate: &str) -> Conversion {
        let input = json!({"from": "EUR", "to": currency, "rate": rate});
        from_value::<ConversionInput>(input).unwrap().conversion().unwrap()
    }

    #[test]
    fn amounts_follow_the_decimals_of_their_currency() {
        for (currency, rate, cents, expected) in [
            ("USD", "1.08", 2_499, 2_699),
            ("JPY", "160", 2_499, 3_998),
            ("JPY", "1", 20, 1),
            ("USD", "2", 0, 0),
        ] {
            assert_eq!(
                into(currency, rate).money(Money::new(cents, Currency::EUR)).unwrap().amount,
                expected
            );
        }
    }

    #[test]
    fn a_shipping_method_is_copied_once_and_its_weights_stay() {
        let price = json!({"amount": 500, "currency": "EUR"});
        let method = |basis: &str| {
            let tiers = [json!({"from": 2_000, "price": price})];
            json!({"name": basis, "zone": ["US"], "basis": basis, "price": price, "tiers": tiers})
        };
        let table = from_value(json!({"methods": [method("weight"), method("subtotal")]})).unwrap();
        let table = into("USD", "2").shipping(table).unwrap();
        let steps =
            table.methods.iter().map(|method| format!("{}={}", method.tiers[0].from, method.tiers[0].price));
        assert_eq!(
            Vec::from_iter(steps),
            ["2000=5.00 EUR", "2000=5.00 EUR", "2000=10.00 USD", "4000=10.00 USD"]
        );
        assert_eq!(into("USD", "3").shipping(table), None);
    }

    #[test]
    fn ended_rules_leave_room_for_converted_ones() {
        let end = Timestamp::from_millis(1_000);
        let price = Money::new(500, Currency::EUR);
        let rule = PriceRule {
            price,
            list: "sale".parse().unwrap(),
            from: None,
            until: Some(end),
            min_quantity: None,
            group: None,
            areas: Vec::new(),
        };
        let mut content = with_variants(1);
        content.variants[0].prices = vec![price];
        content.variants[0].details.price_rules = vec![rule; MAX_PRICE_RULES];
        let conversion = into("USD", "2");
        assert!(conversion.product(content.clone(), end.minus_millis(1)).is_none());
        assert_eq!(conversion.product(content, end).unwrap().variants[0].prices.len(), 2);
    }
}
