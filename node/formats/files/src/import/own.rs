//! Reads what this shop's product export has beyond Shopify's format. Such a file says everything about a product, so an
//! empty cell removes a value and an unreadable one is an error. The SEO texts, alt texts and collections of Shopify's
//! files are read here too, but they only cause warnings.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use shop::catalog::{
    Company, Content, FieldDefinition, ProductDetails, Safety, Slug, VariantContent, VariantDetails,
};
use shop::input::{self, code};
use shop::money::{Currency, Money};
use shop::{Detail, detail};
use shopnode_api_types::Checks;
use shopnode_api_types::catalog::{clean_description, read_product_details, read_variant_details};

use super::amount::{ROUNDED, minor_units};
use super::columns::{Column, Columns, MANUFACTURER, RESPONSIBLE, Row};
use super::details::{self, EXEMPT};
use super::fields::FieldCell;
use super::fit::Cell;
use super::group::Numbers;
use super::notes::Notes;
use super::sale_rules;
use crate::product_columns::{keep_of_product, keep_of_variant};
use crate::rule_sheet::Dates;

/// The most further categories of a product.
pub(super) const MAX_CATEGORIES: usize = 50;

/// The further data of a product.
#[derive(Debug, Default)]
pub(super) struct OwnProduct {
    pub details: ProductDetails,
    /// The titles for categories that the shop lacks.
    pub category_titles: BTreeMap<Slug, String>,
    pub fields: Vec<FieldCell>,
}

/// The further data of a variant.
#[derive(Debug)]
pub(super) struct OwnVariant {
    pub other_prices: Vec<Money>,
    pub more_images: Vec<String>,
    pub details: VariantDetails,
}

impl OwnProduct {
    pub(super) fn read(row: &Row<'_>, numbers: Numbers, dates: &mut Dates, notes: &mut Notes) -> Self {
        let mut details = ProductDetails {
            categories: row.read(Column::Categories, notes, slugs).unwrap_or_default(),
            seo_title: line(row, Column::SeoTitle, 255, notes),
            seo_description: line(row, Column::SeoDescription, 1_000, notes),
            safety: Safety {
                manufacturer: company(row, MANUFACTURER, notes),
                responsible_person: company(row, RESPONSIBLE, notes),
                warnings: row.read(Column::Warnings, notes, parse),
            },
            ..ProductDetails::default()
        };
        for column in Column::ALL {
            row.read(*column, notes, |text| column.read_product(&mut details, text, numbers, dates));
        }
        let category_titles: BTreeMap<Slug, String> =
            row.read(Column::CategoryTitles, notes, json).unwrap_or_default();
        let mut checks = Checks::new();
        category_titles.values().for_each(|title| checks.line("/category_titles", title, 1..=100));
        let details = read_product_details(details, &mut checks);
        report(checks, row, notes);
        row.read(Column::FieldDefinitions, notes, json::<Vec<FieldDefinition>>);
        Self { details, category_titles, fields: FieldCell::all(row) }
    }

    /// Adds the alt text of a row's image.
    pub(super) fn add_image_text(&mut self, row: &Row<'_>, notes: &mut Notes) {
        if let Some(text) = line(row, Column::ImageAltText, 512, notes) {
            let mut checks = Checks::new();
            checks.line("/image_texts", &text, 0..=512);
            report(checks, row, notes);
            self.details.image_texts.insert(row.text(Column::ImageSrc).to_owned(), text);
        }
    }

    /// Adds the collection that a row names by its title.
    pub(super) fn add_collection(&mut self, row: &Row<'_>, notes: &mut Notes) {
        let title = Cell::at(notes, row.columns, row.line, Column::Collection)
            .line(row.text(Column::Collection), 100);
        let mut skip = |reason: Detail| {
            notes.warn(
                row.line,
                row.columns.name(Column::Collection),
                detail!("this cell is treated as empty: {reason}", reason),
            )
        };
        match Slug::derive(&title) {
            None if title.is_empty() => {}
            None => skip("the title of a collection needs a letter or a digit".into()),
            Some(slug) if self.details.categories.contains(&slug) => {}
            Some(_) if self.details.categories.len() >= MAX_CATEGORIES => {
                skip(detail!("a product can be in at most {most} further categories", most = MAX_CATEGORIES));
            }
            Some(slug) => {
                self.category_titles.entry(slug.clone()).or_insert(title);
                self.details.categories.push(slug);
            }
        }
    }
}

/// Reads a line of text. In Shopify's files it is adjusted to the shop's limits.
fn line(row: &Row<'_>, column: Column, max_chars: usize, notes: &mut Notes) -> Option<String> {
    let text = match row.columns.is_own {
        true => row.text(column).to_owned(),
        false => Cell::at(notes, row.columns, row.line, column).line(row.text(column), max_chars),
    };
    Some(text).filter(|text| !text.is_empty())
}

fn company(row: &Row<'_>, columns: [Column; 3], notes: &mut Notes) -> Option<Company> {
    let [name, address, contact] = columns.map(|column| row.text(column).to_owned());
    let empty: Vec<Column> = columns.into_iter().filter(|column| row.text(*column).is_empty()).collect();
    if let Some(column) = empty.first().filter(|_| empty.len() < columns.len()) {
        let detail = "a company needs a name, an address and a contact: fill in all three cells, or none";
        notes.fail(row.line, row.columns.name(*column), detail);
    }
    empty.is_empty().then_some(Company { name, address, contact })
}

impl OwnVariant {
    pub(super) fn read(row: &Row<'_>, numbers: Numbers, notes: &mut Notes) -> Self {
        let barcode =
            |text: &str| if row.is_rounded(Column::Barcode) { Err(ROUNDED.into()) } else { parse(text) };
        let amounts = |text: &str| -> Result<Vec<Money>, Detail> { text.split('|').map(money).collect() };
        let mut details = VariantDetails {
            barcode: row.read(Column::Barcode, notes, barcode),
            tax_category: row.read(Column::TaxCategory, notes, parse),
            quantity_rules: sale_rules::read(row, numbers.decimal, notes),
            ..VariantDetails::default()
        };
        for column in Column::ALL {
            row.read(*column, notes, |text| column.read_variant(&mut details, text, numbers));
        }
        for column in [Column::Grams, Column::CompareAt, Column::RequiresShipping, Column::Taxable] {
            row.read(column, notes, |text| details::read(&mut details, column, &code(text), numbers));
        }
        details.compare_at.extend(row.read(Column::OtherCompareAt, notes, amounts).unwrap_or_default());
        let mut checks = Checks::new();
        let details = read_variant_details(details, &mut checks, "");
        report(checks, row, notes);
        Self {
            other_prices: row.read(Column::OtherPrices, notes, amounts).unwrap_or_default(),
            more_images: row.read(Column::MoreVariantImages, notes, json).unwrap_or_default(),
            details,
        }
    }
}

pub(crate) fn parse<T: std::str::FromStr<Err: std::fmt::Display>>(text: &str) -> Result<T, Detail> {
    text.parse().map_err(|error: T::Err| input::refused(text, error.to_string()))
}

pub(crate) fn slugs(text: &str) -> Result<Vec<Slug>, Detail> {
    text.split(',').map(str::trim).filter(|slug| !slug.is_empty()).map(parse).collect()
}

pub(crate) fn json<T: DeserializeOwned>(text: &str) -> Result<T, Detail> {
    serde_json::from_str(text).map_err(|error| {
        let cause: String = error.to_string().chars().take(200).collect();
        format!("expected JSON as the export writes it ({cause}): correct the cell, or delete the column")
            .into()
    })
}

/// Reads an amount with its currency: `4.90 USD`.
fn money(text: &str) -> Result<Money, Detail> {
    let text = code(text);
    let wrong = || input::refused(&text, "expected an amount with its currency, like 4.90 USD");
    let (number, currency) = text.rsplit_once(' ').ok_or_else(wrong)?;
    let currency: Currency = currency.parse().map_err(|_| wrong())?;
    Ok(Money::new(minor_units(number, currency, None)?, currency))
}

/// Reads a cost. One in another currency than the prices names it.
pub(crate) fn cost(text: &str, numbers: Numbers) -> Result<Money, Detail> {
    if text.ends_with(|c: char| c.is_ascii_alphabetic()) {
        return money(text);
    }
    Ok(Money::new(minor_units(&code(text), numbers.currency, numbers.decimal)?, numbers.currency))
}

/// Notes each error at the column of its field.
fn report(checks: Checks, row: &Row<'_>, notes: &mut Notes) {
    for at in checks.finish().err().into_iter().flat_map(|rejection| rejection.errors) {
        let mut path = at.pointer.trim_start_matches("/details").split('/').skip(1);
        let declared = sale_rules::column(&Vec::from_iter(path.clone()), sale_rules::has_general_rule(row));
        let column = match path.next() {
            Some("safety") => {
                let company = path.next();
                let part = ["name", "address", "contact"]
                    .map(Some)
                    .into_iter()
                    .position(|part| path.clone().next() == part);
                match company {
                    Some("manufacturer") => MANUFACTURER[part.unwrap_or(0)],
                    Some("responsible_person") => RESPONSIBLE[part.unwrap_or(0)],
                    _ => Column::Warnings,
                }
            }
            Some("categories") => Column::Categories,
            Some("category_titles") => Column::CategoryTitles,
            Some("image_texts") => Column::ImageAltText,
            Some("fields") => Column::FieldTranslations,
            Some("compare_at") => Column::OtherCompareAt,
            _ => declared.unwrap_or(Column::Handle),
        };
        notes.fail(row.line, row.columns.name(column), at.detail);
    }
}

/// Takes the shop's value if the file has no column for it, or if its cell is unchanged.
pub(crate) fn keep<T: Clone>(said: &mut T, known: &T, is_kept: impl FnOnce(&T, &T) -> bool) {
    if is_kept(said, known) {
        said.clone_from(known);
    }
}

/// Cells lose the spaces around them.
fn is_same(said: &Option<String>, known: &Option<String>) -> bool {
    said.as_deref().unwrap_or_default().trim() == known.as_deref().unwrap_or_default().trim()
}

fn is_same_company(said: &Option<Company>, known: &Option<Company>) -> bool {
    let cells = |company: &Company| {
        [&company.name, &company.address, &company.contact].map(|text| text.trim().to_owned())
    };
    said.as_ref().map(cells) == known.as_ref().map(cells)
}

fn are_same(said: &[String], known: &[String]) -> bool {
    said.iter().map(|text| text.trim()).eq(known.iter().map(|text| text.trim()))
}

/// Spreadsheets change line ends, and the import cleans HTML that an earlier release may have stored.
fn is_same_html(said: &str, known: &str) -> bool {
    let plain = |html: &str| html.trim().replace('\r', "");
    plain(said) == plain(known)
        || plain(said) == plain(&clean_description(known.trim().to_owned()))
        || said == clean_description(known.to_owned())
}

/// Keeps the product's data for which the file has no column, and restores what reading an unchanged cell has altered.
pub(super) fn merge_product(columns: &Columns, said: &mut Content, known: &Content) {
    let lacks = |column| !columns.has(column);
    keep(&mut said.title, &known.title, |said, known| said.trim() == known.trim());
    keep(&mut said.description, &known.description, |said, known| is_same_html(said, known));
    keep(&mut said.vendor, &known.vendor, is_same);
    keep(&mut said.options, &known.options, |said, known| are_same(said, known));
    keep(&mut said.tags, &known.tags, |said, known| {
        *said == Cell::at(&mut Notes::default(), columns, 0, Column::Tags).tags(&known.join(", "))
    });
    keep(&mut said.images, &known.images, |said, known| {
        let firsts = known.iter().enumerate().filter(|(at, url)| !known[..*at].contains(*url));
        said.iter().map(String::as_str).eq(firsts.map(|(_, url)| url.trim()))
    });

    let images = &said.images;
    let said = &mut said.details;
    let known = &known.details;
    keep_of_product(said, known, lacks);
    if lacks(Column::Categories) {
        said.categories = details::joined(&known.categories, std::mem::take(&mut said.categories));
    }
    keep(&mut said.safety.manufacturer, &known.safety.manufacturer, |said, known| {
        lacks(Column::Manufacturer) || is_same_company(said, known)
    });
    keep(&mut said.safety.responsible_person, &known.safety.responsible_person, |said, known| {
        lacks(Column::Responsible) || is_same_company(said, known)
    });
    keep(&mut said.safety.warnings, &known.safety.warnings, |said, known| {
        let plain = |text: &Option<String>| text.as_ref().map(|text| text.replace('\r', ""));
        lacks(Column::Warnings) || is_same(&plain(said), &plain(known))
    });
    keep(&mut said.seo_title, &known.seo_title, is_same);
    keep(&mut said.seo_description, &known.seo_description, is_same);
    for (language, texts) in &mut said.translations {
        let stored = known.translations.get(language).and_then(|texts| texts.description.as_ref());
        if let (Some(said), Some(known)) = (&mut texts.description, stored) {
            keep(said, known, |said, known| is_same_html(said, known));
        }
    }
    let texts = std::mem::replace(&mut said.image_texts, known.image_texts.clone());
    for url in images.iter().filter(|_| !lacks(Column::ImageSrc) && !lacks(Column::ImageAltText)) {
        match texts.get(url.trim()).cloned() {
            text if is_same(&text, &known.image_texts.get(url).cloned()) => None,
            Some(text) => said.image_texts.insert(url.clone(), text),
            None => said.image_texts.remove(url),
        };
    }
}

/// As [`merge_product`], for a variant. `stored` are its details in the shop.
pub(super) fn merge_variant(
    columns: &Columns,
    variant: &mut VariantContent,
    known: &VariantContent,
    stored: &VariantDetails,
    currency: Currency,
) {
    let lacks = |column| !columns.has(column);
    keep(&mut variant.options, &known.options, |said, known| are_same(said, known));
    let said = &mut variant.details;
    keep_of_variant(said, stored, lacks);
    sale_rules::merge_variant(columns, said, stored);
    keep(&mut said.barcode, &stored.barcode, is_same);
    keep(&mut said.hs_code, &stored.hs_code, is_same);
    keep(&mut said.tax_category, &stored.tax_category, |said, known| {
        let is_exempt = known.as_ref().is_some_and(|category| category.as_str() == EXEMPT);
        said.is_none() && lacks(if is_exempt { Column::Taxable } else { Column::TaxCategory })
    });
    said.compare_at = details::merge_amounts(&said.compare_at, &stored.compare_at, |of| {
        lacks(if of == currency { Column::CompareAt } else { Column::OtherCompareAt })
    });
}
