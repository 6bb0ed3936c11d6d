//! Turns variations into variants.

use std::collections::BTreeSet;

use shop::catalog::{MAX_VARIANTS, Slug};
use shop::detail;
use shop::input::refused;

use super::family::Family;
use super::layout::Field;
use super::line::Line;
use super::text::split;
use super::{Cells, Converted};
use crate::import::columns::{Column, OPTIONS};
use crate::import::truth;
use crate::rule_sheet::Dates;

pub(super) struct Variant<'a> {
    /// The variation, or the product if it has none.
    pub line: &'a Line<'a>,
    pub values: Vec<String>,
}

impl Converted {
    /// Returns the names of the options, and the variants.
    pub(super) fn variants<'a>(&mut self, family: &Family<'a>) -> Option<(Vec<String>, Vec<Variant<'a>>)> {
        let product = family.product;
        let mut enabled = Vec::new();
        let mut options = product.attributes();
        for &line in &family.variations {
            if truth(line.text(Field::Published)) == Some(false) {
                self.warn(line, Field::Published, detail!("a disabled variation is not imported"));
                continue;
            }
            let own = line.attributes();
            if let Some(unknown) = own.iter().find(|own| !options.iter().any(|option| option.is(&own.name))) {
                let detail = "the variation has an attribute that its product lacks: add it to the product";
                self.fail(line.number, "Attribute name", refused(&unknown.name, detail));
                return None;
            }
            enabled.push((line, own));
        }
        options.retain(|option| enabled.iter().flat_map(|(_, own)| own).any(|own| own.is(&option.name)));
        if !(1..=OPTIONS.len()).contains(&options.len()) || enabled.len() > MAX_VARIANTS {
            let detail = format!(
                "a variable product needs 1 to {MAX_VARIANTS} enabled variations with 1 to 5 attributes, and the file has {} with {}: \
                 check the product, and export all product types and columns",
                enabled.len(),
                options.len()
            );
            self.fail(product.number, Field::Type.name(), detail);
            return None;
        }
        let offered = Vec::from_iter(options.iter().map(|option| split(option.cell)));
        // A variation without a value stands for all values that no other variation has.
        enabled
            .sort_by_key(|(_, own)| std::cmp::Reverse(own.iter().filter(|own| !own.cell.is_empty()).count()));
        let mut taken = BTreeSet::new();
        let mut variants = Vec::new();
        for (line, own) in enabled {
            let mut combinations = vec![Vec::<String>::new()];
            for (option, all) in options.iter().zip(&offered) {
                let chosen = own.iter().find(|own| own.is(&option.name) && !own.cell.is_empty());
                let values = chosen.map_or_else(|| all.clone(), |own| vec![own.value()]);
                let extend = |start: &Vec<String>| {
                    Vec::from_iter(
                        values.iter().map(|value| [&start[..], std::slice::from_ref(value)].concat()),
                    )
                };
                combinations = combinations.iter().flat_map(extend).take(MAX_VARIANTS + 1).collect();
            }
            // Two variations with exactly the same values stay, so that they are reported as an error.
            let is_exact = combinations.len() == 1;
            combinations.retain(|values| taken.insert(values.clone()) || is_exact);
            if combinations.is_empty() {
                self.losses.add(
                    line,
                    "Attribute value(s)",
                    "a variation for any value is not imported if no value is left for it",
                );
            }
            variants.extend(combinations.into_iter().map(|values| Variant { line, values }));
            if variants.len() > MAX_VARIANTS {
                break;
            }
        }
        self.note_misplaced(family);
        Some((options.into_iter().map(|option| option.name).collect(), variants))
    }

    /// Notes the cells of a product that only variants have, and the reverse.
    fn note_misplaced(&mut self, family: &Family<'_>) {
        let Family { product, variations, .. } = family;
        for field in [Field::Barcode, Field::Price, Field::SalePrice] {
            if product.has(field) && variations.iter().all(|line| line.text(field) != product.text(field)) {
                self.warn(product, field, "this cell is imported for variations, but not for their product");
            }
        }
        for line in variations {
            for field in
                [Field::Categories, Field::Tags, Field::Brands, Field::SeoTitle, Field::SeoDescription]
            {
                if line.has(field) && line.text(field) != product.text(field) {
                    self.warn(line, field, "this cell is imported for products, but not for variations");
                }
            }
            if line.list(Field::Images).len() > 1 {
                self.warn(line, Field::Images, "only the first image of a variation is imported");
            }
        }
    }

    pub(super) fn variant_cells(
        &mut self,
        product: &Line<'_>,
        variant: &Variant<'_>,
        dates: &Dates,
    ) -> Cells {
        let line = variant.line;
        let holder = |field: Field| if line.has(field) { line } else { product };
        if line.is("downloadable") {
            let detail = detail!(
                "the product is imported without its files, and is a draft while it has none: upload them as downloads, and attach them to its variants"
            );
            self.warn(line, Field::Type, detail);
        }
        let (price, compare_at) = self.prices(line, dates);
        let is_taxable = !["none", "shipping"].contains(&holder(Field::TaxStatus).text(Field::TaxStatus));
        let mut cells = vec![
            (Column::VariantSku, line.text(Field::Sku).to_owned()),
            (Column::Barcode, line.text(Field::Barcode).to_owned()),
            (Column::VariantPrice, price),
            (Column::CompareAt, compare_at),
            (Column::Cost, holder(Field::Cost).amount(Field::Cost)),
            (Column::Grams, holder(Field::Weight).grams()),
            (Column::RequiresShipping, (!line.is("virtual")).to_string()),
            (Column::TaxCategory, tax_category(product, line)),
            (Column::Taxable, is_taxable.to_string()),
        ];
        if truth(product.text(Field::Single)) == Some(true) {
            cells.push((Column::MaxQuantity, "1".to_owned()));
        }
        if variant.values.is_empty() {
            // This makes the row a variant even without a SKU or a price.
            cells.push((Column::Option1Value, "Default Title".to_owned()));
        } else {
            cells.extend(
                OPTIONS.iter().zip(&variant.values).map(|((_, column), value)| (*column, value.clone())),
            );
            cells.extend(line.list(Field::Images).into_iter().take(1).map(|url| (Column::VariantImage, url)));
        }
        cells
    }
}

/// A tax class becomes the category with its name. Its rates are not in the export, so the shop asks for them.
fn tax_category(product: &Line<'_>, variation: &Line<'_>) -> String {
    let holder = if variation.text(Field::TaxClass) == "parent" { product } else { variation };
    let class = holder.text(Field::TaxClass);
    let name = Slug::derive(class).map_or_else(|| class.to_owned(), |slug| slug.to_string());
    match name.as_str() {
        "standard" | "parent" => String::new(),
        "zero-rate" => "zero".to_owned(),
        _ => name,
    }
}
