//! Turns one product and its variations into rows.

use std::sync::Arc;

use shop::detail;
use shop::input::refused;

use super::family::Family;
use super::layout::Field;
use super::line::Line;
use super::text::{escape, html, plain};
use super::variants::Variant;
use super::{Cells, Converted, Source, SparseRow};
use crate::import::columns::{Column, OPTIONS};
use crate::import::{Notes, truth};
use crate::rule_sheet::Dates;

/// The cells that decide whether a row is for sale, with their values besides yes and no.
const FLAGS: [(Field, &[&str], &str); 2] = [
    (Field::Published, &["-1", "2"], "expected 1, 0, -1 or 2"),
    (Field::InStock, &["backorder"], "expected 1, 0 or backorder"),
];

impl Converted {
    pub(super) fn add_product(&mut self, family: &Family<'_>, handle: &str, dates: &Dates) {
        let product = family.product;
        if family.name.is_empty() {
            return self.fail(product.number, Field::Name.name(), "this cell must not be empty");
        }
        for line in std::iter::once(product).chain(family.variations.iter().copied()) {
            let mut notes = Notes::default();
            self.qualifiers.check(&line.cells.record(), line.number, &mut notes);
            if let Some(error) = notes.errors.pop() {
                return self.fail(error.row, &error.column, error.detail);
            }
            for (field, others, expected) in FLAGS {
                let text = line.text(field);
                if !text.is_empty() && truth(text).is_none() && !others.contains(&text) {
                    return self.fail(line.number, field.name(), refused(text, expected));
                }
            }
        }
        let (options, variants) = if product.is("variable") {
            let Some(found) = self.variants(family) else { return };
            found
        } else if product.is("simple") || product.is("external") {
            (Vec::new(), vec![Variant { line: product, values: Vec::new() }])
        } else {
            let detail = detail!(
                "only simple, variable and external products are imported: create this one in the console"
            );
            return self.fail(product.number, Field::Type.name(), refused(product.text(Field::Type), detail));
        };
        let Some(stock) = self.stock(product, &variants) else { return };

        let mut cells = self.product_cells(product);
        cells.push((Column::Title, family.name.clone()));
        let (fields, facts) = self.attributes(product, &options);
        cells.push((Column::Body, self.description(product, facts, &options, &variants)));
        cells.extend(OPTIONS.iter().zip(options).map(|((column, _), name)| (*column, name)));
        self.add_row(product, handle, &cells);
        for url in product.list(Field::Images) {
            self.add_row(product, handle, &[(Column::ImageSrc, url)]);
        }
        for (variant, mut cells) in variants.iter().zip(stock) {
            cells.extend(self.variant_cells(product, variant, dates));
            self.add_row(variant.line, handle, &cells);
        }
        let (category, categories) = self.categories(product);
        let source = Source::of(product, &variants, category, categories, fields);
        self.sources.insert(product.number, Arc::new(source));
    }

    fn add_row(&mut self, line: &Line<'_>, handle: &str, cells: &[(Column, String)]) {
        let mut fields = vec![""; Column::ALL.len()];
        fields[Column::Handle as usize] = handle;
        cells.iter().for_each(|(column, text)| fields[*column as usize] = text);
        let row = SparseRow::of(fields);
        self.bytes += row.memory_bytes();
        // Beyond the limit, the whole file is refused.
        if self.bytes <= super::MAX_CONVERTED_BYTES {
            self.rows.push((line.number, row));
        }
    }

    fn product_cells(&mut self, product: &Line<'_>) -> Cells {
        let brands = product.list(Field::Brands);
        let tags = product.list(Field::Tags);
        if brands.len() > 1 {
            self.warn(
                product,
                Field::Brands,
                "a product has one vendor, so only the first brand is imported",
            );
        }
        if tags.iter().any(|tag| tag.contains(',')) {
            self.warn(product, Field::Tags, "a comma within a tag is replaced with a space");
        }
        let tags = Vec::from_iter(tags.iter().map(|tag| tag.replace(", ", " ").replace(',', " ")));
        let mut cells = vec![
            (Column::Vendor, brands.into_iter().next().unwrap_or_default()),
            (Column::Tags, tags.join(",")),
            (Column::Status, self.status(product).to_owned()),
        ];
        for (field, column) in
            [(Field::SeoTitle, Column::SeoTitle), (Field::SeoDescription, Column::SeoDescription)]
        {
            if product.text(field).split(' ').any(|word| word.matches('%').count() > 1) {
                self.warn(product, field, "a text with placeholders such as %%title%% is not imported");
            } else {
                cells.push((column, product.plain(field)));
            }
        }
        cells
    }

    fn status(&mut self, product: &Line<'_>) -> &'static str {
        if product.is("external") {
            self.warn(
                product,
                Field::Type,
                "an external product is imported as a draft: publish it to sell it in this shop",
            );
            return "draft";
        }
        // Private, a draft, or pending review.
        if product.layout.has(Field::Published) && truth(product.text(Field::Published)) != Some(true) {
            return "draft";
        }
        match product.text(Field::Visibility) {
            "" | "visible" => {}
            "hidden" => {
                self.warn(
                    product,
                    Field::Visibility,
                    "a hidden product is imported as a draft: publish it to sell it",
                );
                return "draft";
            }
            _ => self.warn(
                product,
                Field::Visibility,
                "the product is shown in both collections and search results",
            ),
        }
        "active"
    }

    /// Returns what WooCommerce's product page says: the texts, the facts, and each variation's text.
    fn description(
        &mut self,
        product: &Line<'_>,
        facts: Vec<String>,
        options: &[String],
        variants: &[Variant<'_>],
    ) -> String {
        let mut description = self.texts(product, facts);
        let mut texts = Vec::<(String, Vec<String>)>::new();
        for alike in
            variants.chunk_by(|one, next| one.line.index == next.line.index).filter(|_| !options.is_empty())
        {
            let line = alike[0].line;
            let text = self.texts(alike[0].line, Vec::new());
            let values = Vec::from_iter(
                line.attributes().iter().map(|own| own.value()).filter(|value| !value.is_empty()),
            );
            let label = escape(&values.join(" / "));
            match texts.iter_mut().find(|(known, _)| *known == text) {
                Some((_, labels)) => labels.push(label),
                None => texts.push((text, vec![label])),
            }
        }
        for (text, labels) in texts.iter().filter(|(text, _)| !text.is_empty()) {
            // A text that all variations share needs no heading.
            if texts.len() > 1 {
                description.push_str(&format!("<p><strong>{}</strong></p>", labels.join(", ")));
            }
            description.push_str(text);
        }
        description
    }

    /// Returns the descriptions of a row, and a list of the facts and its dimensions.
    fn texts(&mut self, line: &Line<'_>, mut facts: Vec<String>) -> String {
        let mut texts = String::new();
        for field in [Field::Summary, Field::Description] {
            let (text, lost) = html(line.text(field));
            lost.into_iter().for_each(|detail| self.warn(line, field, detail));
            texts.push_str(&text);
        }
        for field in [Field::Length, Field::Width, Field::Height] {
            if line.has(field) && line.float(field) != Some(0.0) {
                facts.push(fact(line.layout.written(field), &line.amount(field)));
            }
        }
        if facts.is_empty() { texts } else { format!("{texts}<ul>{}</ul>", facts.concat()) }
    }
}

pub(super) fn fact(name: &str, cell: &str) -> String {
    let lines = Vec::from_iter(cell.lines().map(|line| escape(&plain(&line.replace("\\,", ",")))));
    format!("<li>{}: {}</li>", escape(name), lines.join("<br>"))
}
