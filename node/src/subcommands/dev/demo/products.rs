//! The products of the demo shop: 300 with variants, prices and stock, a gift card, and the specials.

use anyhow::{Context, Result};
use shop::catalog::{
    Backorder, Company, Content, NetContent, ProductDetails, Safety, Sku, Status, Translation, Unit,
    VariantContent, VariantDetails,
};
use shop::{Currency, Money};

use super::goods::{COLOR_OPTION, Goods, Item, Text, goods};
use super::specials::specials;

/// Prices in pounds, in percent of those in euros.
const POUNDS: i64 = 86;

/// The catalogue and stock of the demo shop.
#[derive(Debug)]
pub struct Demo {
    pub products: Vec<Content>,
    /// The units on hand of each SKU.
    pub stock: Vec<(Sku, i64)>,
}

/// Returns the demo's catalogue and stock.
///
/// # Errors
/// When the catalogue does not accept an invented name. A test excludes this.
pub fn demo() -> Result<Demo> {
    let all = goods()?;
    let mut stock = Vec::new();
    let mut products = Vec::new();
    for (shelf, goods) in all.iter().enumerate() {
        for item in goods.items() {
            let is_sold_out = (item.number() + 3 * shelf) % 47 == 22;
            for variant in item.variants() {
                stock.push((variant.sku.parse()?, if is_sold_out { 0 } else { on_hand(stock.len()) }));
            }
            // Lists show the newest first. In this order, neighbours differ in shape and colour.
            let place = ((item.style + 5 - item.thing) % 5, (item.thing + shelf) % 5, shelf);
            products.push((std::cmp::Reverse(place), product(item, shelf)?));
        }
    }
    products.sort_by_key(|(place, _)| *place);
    let mut products = Vec::from_iter(products.into_iter().map(|(_, product)| product));
    // It has no photo of its own, so it begins no list, whichever way that is sorted.
    products.insert(products.len() / 2, gift_card()?);
    for special in specials()? {
        let content = special.content()?;
        stock.extend(special.stock.map(|units| (content.variants[0].sku.clone(), units)));
        products.insert(products.len() / 2, content);
    }
    Ok(Demo { products, stock })
}

fn gift_card() -> Result<Content> {
    let pounds: Currency = "GBP".parse().ok().context("a currency")?;
    let mut variants = Vec::new();
    for value in [25, 50, 100] {
        variants.push(VariantContent {
            sku: format!("GIFT-{value}").parse()?,
            options: vec![value.to_string()],
            prices: Vec::from([Currency::EUR, pounds].map(|currency| Money::new(value * 100, currency))),
            backorder: Backorder::default(),
            details: VariantDetails::default(),
        });
    }
    let german = Translation {
        title: Some("Geschenkkarte".to_owned()),
        description: Some(
            "<p>Gilt für alles in diesem Shop. Was übrig bleibt, bleibt auf der Karte.</p>".to_owned(),
        ),
        texts: [("value".to_owned(), "Wert".to_owned())].into(),
        ..Translation::default()
    };
    Ok(Content {
        title: "Gift card".to_owned(),
        slug: "gift-card".parse()?,
        description: "<p>Good for everything in this shop. What is not spent stays on the card.</p>"
            .to_owned(),
        status: Status::Published,
        category: None,
        category_title: None,
        vendor: None,
        tags: Vec::new(),
        options: vec!["value".to_owned()],
        variants,
        images: Vec::new(),
        details: ProductDetails {
            translations: [("de".to_owned(), german)].into(),
            is_gift_card: true,
            ..ProductDetails::default()
        },
    })
}

fn product(item: Item<'_>, shelf: usize) -> Result<Content> {
    let goods = item.goods;
    let thing = &goods.things[item.thing];
    let style = &goods.styles[item.style];
    let [title, german_title] = item.title();
    let is_on_sale = (item.number() + 2 * shelf) % 11 == 7;
    let description = |language: usize| {
        let about = [&thing.about, &style.about, &goods.about].map(|text| &text[language]);
        format!("<p>{} {}</p><p>{}</p>", about[0], about[1], about[2])
    };
    let pounds: Currency = "GBP".parse().ok().context("a currency")?;
    let prices = |cents: i64| {
        vec![Money::new(cents, Currency::EUR), Money::new(rounded(cents * POUNDS / 100), pounds)]
    };
    let mut variants = Vec::new();
    for variant in item.variants() {
        let cents = rounded(price(goods, item.number()) * variant.value.percent / 100);
        let grams = variant.value.grams;
        variants.push(VariantContent {
            sku: variant.sku.parse()?,
            options: variant.options,
            prices: prices(cents),
            backorder: Backorder::default(),
            details: VariantDetails {
                compare_at: if is_on_sale { prices(rounded(cents * 5 / 4 + 100)) } else { Vec::new() },
                weight_grams: grams,
                net_content: grams.map(|quantity| NetContent { quantity, unit: Unit::G }),
                tax_category: (goods.parent == "pantry").then(|| "food".parse()).transpose()?,
                ..VariantDetails::default()
            },
        });
    }
    let mut options = vec![goods.option[0].clone()];
    let mut texts: Vec<&Text> = goods.values.iter().map(|value| &value.name).collect();
    let color_option = COLOR_OPTION.map(str::to_owned);
    if goods.has_two_options() {
        options.insert(0, color_option[0].clone());
        texts.push(&color_option);
    }
    let colors: Vec<_> = item.colors().into_iter().map(|color| &goods.colors[color]).collect();
    texts.extend(colors.iter().map(|color| &color.name).chain([&goods.option]).chain(&goods.warning));
    let german = Translation {
        title: Some(german_title),
        description: Some(description(1)),
        texts: texts.into_iter().map(|[english, german]| (english.clone(), german.clone())).collect(),
        ..Translation::default()
    };
    let manufacturer = Company {
        name: goods.vendor.clone(),
        address: format!("Musterweg {}, 12345 Musterstadt, Germany", shelf + 2),
        contact: format!("{}@example.com", goods.slug),
    };
    Ok(Content {
        title,
        slug: item.slug()?,
        description: description(0),
        status: Status::Published,
        category: Some(goods.slug.parse()?),
        category_title: Some(goods.title[0].clone()),
        vendor: Some(goods.vendor.clone()),
        tags: vec![style.name[0].to_lowercase()],
        options,
        variants,
        images: Vec::new(),
        details: ProductDetails {
            translations: [("de".to_owned(), german)].into(),
            swatches: colors
                .iter()
                .map(|color| (color.name[0].clone(), format!("#{:06x}", color.rgb)))
                .collect(),
            safety: Safety {
                manufacturer: Some(manufacturer),
                responsible_person: None,
                warnings: goods.warning.as_ref().map(|warning| warning[0].clone()),
            },
            ..ProductDetails::default()
        },
    })
}

/// Returns a base price within the category's limits.
fn price(goods: &Goods, number: usize) -> i64 {
    let (low, high) = goods.price;
    // 7 and 25 have no common divisor, so neighbours differ and the prices use the whole range.
    low + (high - low) * (number as i64 * 7 % 25) / 24
}

/// Rounds a price so that it ends in 90 cents, as in shops.
fn rounded(cents: i64) -> i64 {
    (cents / 100) * 100 + 90
}

/// Returns the units on hand of a SKU: usually many, sometimes few, rarely none, so that the demo shows every state.
/// The first SKU is always in stock, because the printed order uses it.
fn on_hand(number: usize) -> i64 {
    match number {
        0 => 250,
        _ if number.is_multiple_of(29) => 0,
        _ if number.is_multiple_of(13) => 1 + number as i64 % 3,
        _ => 20 + number as i64 * 37 % 180,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::{Demo, demo};

    #[test]
    fn it_is_a_shop_worth_browsing() {
        let Demo { products, stock } = demo().unwrap();
        let categories: BTreeSet<_> =
            products.iter().filter_map(|product| product.category.clone()).collect();
        let slugs: BTreeSet<_> = products.iter().map(|product| product.slug.as_str()).collect();
        let skus: BTreeSet<_> = stock.iter().map(|(sku, _)| sku.as_str()).collect();
        assert_eq!((products.len(), categories.len()), (306, 12));
        assert_eq!((slugs.len(), skus.len()), (products.len(), stock.len()));
        assert!(stock.iter().any(|(_, units)| *units == 0) && stock.iter().any(|(_, units)| *units == 1));
        assert!(stock[0].1 > 100);
        assert!(products.iter().any(|product| product.options == ["colour", "size"]));
        assert!(products.iter().any(|product| !product.variants[0].details.compare_at.is_empty()));
        for product in &products {
            let mut checks = shopnode_api_types::Checks::new();
            shopnode_api_types::catalog::check_content(product, &mut checks);
            checks.finish().unwrap();
            for variant in &product.variants {
                assert!((90..100_000).contains(&variant.prices[0].amount), "{product:?}");
                assert_eq!(variant.options.len(), product.options.len());
            }
        }
    }

    #[test]
    fn skus_and_prices_are_those_of_earlier_releases() {
        let products = demo().unwrap().products;
        let check = |slug: &str, sku: &str, value: &str, cents: i64| {
            let product = products.iter().find(|product| product.slug.as_str() == slug).unwrap();
            let variant = product.variants.iter().find(|variant| variant.sku.as_str() == sku).unwrap();
            assert_eq!((variant.options.last().unwrap().as_str(), variant.prices[0].amount), (value, cents));
        };
        check("tea-morning-green-tea", "TEA-01-1", "100 g", 490);
        check("clothing-everyday-t-shirt", "CLO-01-4", "XL", 1690);
        check("textiles-striped-tea-towel", "TEX-02-1", "natural", 2990);
    }

    #[test]
    fn it_is_the_same_every_time() {
        let one = demo().unwrap();
        let other = demo().unwrap();
        assert_eq!((one.products, one.stock), (other.products, other.stock));
    }
}
