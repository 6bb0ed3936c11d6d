//! The categories of the demo shop, as `goods.toml` has them.

use std::sync::LazyLock;

use anyhow::{Context, Result, anyhow};
use serde::Deserialize;
use shop::catalog::Slug;

/// A text in English and in German.
pub type Text = [String; 2];

/// The option that products with colours and another option have first.
pub const COLOR_OPTION: [&str; 2] = ["colour", "Farbe"];

/// The products on the home page, each as a category, a thing and a style.
pub const FAVOURITES: [(&str, usize, usize); 8] = [
    ("ceramics", 0, 0),
    ("tea", 0, 3),
    ("kitchen", 3, 3),
    ("clothing", 2, 0),
    ("garden", 2, 3),
    ("coffee", 0, 1),
    ("textiles", 4, 1),
    ("candles", 0, 3),
];

/// A category. It has one product for each pair of a thing and a style.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Goods {
    pub slug: String,
    pub title: Text,
    pub parent: String,
    /// The first three letters of its SKUs.
    pub code: String,
    pub vendor: String,
    pub about: Text,
    pub warning: Option<Text>,
    /// The lowest and the highest base price, in cents.
    pub price: (i64, i64),
    pub option: Text,
    pub values: Vec<OptionValue>,
    /// The colours that shoppers choose from. Without them, the style decides the colour.
    #[serde(default)]
    pub colors: Vec<Color>,
    /// Whether all styles of a thing share one image for each colour.
    #[serde(default)]
    pub styles_look_alike: bool,
    pub styles: [Style; 5],
    pub things: [Kind; 5],
}

#[derive(Deserialize)]
pub struct OptionValue {
    pub name: Text,
    /// The price in percent of the base price.
    pub percent: i64,
    pub grams: Option<u32>,
}

#[derive(Deserialize)]
pub struct Color {
    pub name: Text,
    pub rgb: u32,
}

#[derive(Deserialize)]
pub struct Style {
    pub name: Text,
    pub about: Text,
}

#[derive(Deserialize)]
pub struct Kind {
    pub name: Text,
    pub about: Text,
}

/// Returns the twelve categories.
pub fn goods() -> Result<&'static [Goods]> {
    #[derive(Deserialize)]
    struct File {
        goods: Vec<Goods>,
    }
    static FILE: LazyLock<Result<File, toml::de::Error>> =
        LazyLock::new(|| toml::from_str(include_str!("goods.toml")));
    Ok(&FILE.as_ref().map_err(|error| anyhow!("goods.toml: {error}"))?.goods)
}

/// Returns a product by its category, thing and style.
pub fn item((slug, thing, style): (&str, usize, usize)) -> Result<Item<'static>> {
    let goods =
        goods()?.iter().find(|goods| goods.slug == slug).with_context(|| format!("no category {slug}"))?;
    Ok(Item { goods, thing, style })
}

impl Goods {
    pub fn items(&self) -> impl Iterator<Item = Item<'_>> {
        (0..25).map(move |number| Item { goods: self, thing: number / 5, style: number % 5 })
    }

    pub fn has_two_options(&self) -> bool {
        !self.colors.is_empty() && self.option[0] != COLOR_OPTION[0]
    }
}

/// One product.
#[derive(Clone, Copy)]
pub struct Item<'a> {
    pub goods: &'a Goods,
    pub thing: usize,
    pub style: usize,
}

pub struct Variant<'a> {
    pub sku: String,
    pub options: Vec<String>,
    pub value: &'a OptionValue,
    /// An index of the category's colours.
    pub color: Option<usize>,
}

impl<'a> Item<'a> {
    /// Returns the product's place in its category, from 0.
    pub fn number(self) -> usize {
        self.thing * 5 + self.style
    }

    pub fn title(self) -> Text {
        let thing = &self.goods.things[self.thing].name;
        let style = &self.goods.styles[self.style].name;
        [format!("{} {}", style[0], thing[0]), format!("{} {}", thing[1], style[1])]
    }

    /// The category in the slug tells products of the same name apart.
    pub fn slug(self) -> Result<Slug> {
        Slug::derive(&format!("{} {}", self.goods.slug, self.title()[0])).context("a slug")
    }

    /// Returns up to three indexes of the category's colours. Each style starts with another, so that lists are varied.
    pub fn colors(self) -> Vec<usize> {
        (0..self.goods.colors.len()).cycle().skip(self.style).take(3).collect()
    }

    pub fn variants(self) -> Vec<Variant<'a>> {
        let goods = self.goods;
        let count = self.goods.values.len();
        let variant = |place: usize, color: Option<usize>| {
            let value = &goods.values[place % count];
            let first = color.filter(|_| goods.has_two_options()).map(|color| &goods.colors[color].name);
            let options = first.into_iter().chain([&value.name]).map(|name| name[0].clone()).collect();
            Variant {
                sku: format!("{}-{:02}-{}", goods.code, self.number() + 1, place + 1),
                options,
                value,
                color,
            }
        };
        match self.colors() {
            colors if goods.has_two_options() => {
                (0..colors.len() * count).map(|place| variant(place, Some(colors[place / count]))).collect()
            }
            colors if colors.is_empty() => (0..count).map(|place| variant(place, None)).collect(),
            colors => colors.into_iter().map(|color| variant(color, Some(color))).collect(),
        }
    }
}
