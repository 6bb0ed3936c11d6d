//! Turns one product and its variations into rows.

use shop::catalog::MAX_VARIANTS;

use super::Converted;
use super::layout::{Field, Line};
use crate::import::columns::{Column, OPTIONS};
use crate::import::truth;

type Cells = Vec<(Column, String)>;
/// The line and the cells of each variant.
type Variants = Vec<(u32, Cells)>;

const SHARED_STOCK: &str = "several variants share this stock, so it is not imported: count each variant";

impl Converted {
    pub(super) fn add_product(&mut self, product: &Line<'_>, variations: &[&Line<'_>], handle: &str) {
        if product.text(Field::Name).is_empty() {
            return self.notes.fail(product.number, Field::Name.name(), "this cell must not be empty");
        }
        let published = product.text(Field::Published);
        if truth(published).is_none() && !["", "-1", "2"].contains(&published) {
            return self.notes.fail(product.number, Field::Published.name(), "expected 1, 0, -1 or 2");
        }
        let (mut categories, mut cells) = (categories(product).into_iter(), product_cells(product));
        cells.extend(categories.next().map(|title| (Column::Type, title)));
        let variants = if product.is("variable") {
            let Some((names, variants)) = self.variants(product, variations) else { return };
            cells.extend(OPTIONS.iter().zip(names).map(|((column, _), name)| (*column, name)));
            variants
        } else if product.is("simple") {
            cells.extend([
                (Column::Option1Name, "Title".into()),
                (Column::Option1Value, "Default Title".into()),
            ]);
            cells.extend(self.variant_cells(product, product, false));
            Vec::new()
        } else {
            let detail = "only simple and variable products are imported: create this one in the console";
            return self.notes.fail(product.number, Field::Type.name(), detail);
        };
        let images = product.list(Field::Images).into_iter().map(|url| vec![(Column::ImageSrc, url)]);
        let own = std::iter::once(cells)
            .chain(images)
            .chain(categories.map(|title| vec![(Column::Collection, title)]));
        for (line, cells) in own.map(|cells| (product.number, cells)).chain(variants) {
            let mut fields = vec![""; Column::ALL.len()];
            fields[Column::Handle as usize] = handle;
            cells.iter().for_each(|(column, text)| fields[*column as usize] = text);
            self.bytes += fields.iter().map(|field| field.len() + 8).sum::<usize>();
            self.rows.push((line, fields.into()));
        }
    }

    /// Returns the names of the options, and the variants.
    fn variants(&mut self, product: &Line<'_>, variations: &[&Line<'_>]) -> Option<(Vec<String>, Variants)> {
        let value = |variation: &Line<'_>, name: &str| {
            variation
                .attributes()
                .find(|(own, _)| own.eq_ignore_ascii_case(name))
                .map(|(_, values)| values.join(", "))
        };
        let is_option = |name: &str| variations.iter().any(|variation| value(variation, name).is_some());
        let options: Vec<_> = product.attributes().filter(|(name, _)| is_option(name)).collect();
        if !(1..=OPTIONS.len()).contains(&options.len()) {
            let detail = "a variable product needs variations with 1 to 5 attributes: export all product types and all columns, \
                          with WordPress in English";
            self.notes.fail(product.number, Field::Type.name(), detail);
            return None;
        }
        for variation in variations {
            let is_known = |name: &str| options.iter().any(|(known, _)| known.eq_ignore_ascii_case(name));
            if variation.attributes().any(|(name, _)| !is_known(&name)) {
                self.notes.fail(
                    variation.number,
                    "Attribute name",
                    "the variation has an attribute that its product lacks",
                );
                return None;
            }
        }
        // A variation without a value stands for all values that no other variation has.
        let mut variations = variations.to_vec();
        let chosen = |variation: &Line<'_>, name| value(variation, name).filter(|value| !value.is_empty());
        variations.sort_by_key(|variation| {
            options.iter().filter(|(name, _)| chosen(variation, name).is_none()).count()
        });
        let (mut taken, mut variants) = (Vec::new(), Vec::new());
        for variation in variations {
            if variation.text(Field::Published) == "0" {
                self.notes.warn(
                    variation.number,
                    Field::Published.name(),
                    "this variation is disabled, and is not imported",
                );
                continue;
            }
            let mut combinations = vec![Vec::new()];
            for (name, all) in &options {
                let values = chosen(variation, name).map_or(all.clone(), |value| vec![value]);
                let extend = |start: &Vec<String>| {
                    Vec::from_iter(
                        values.iter().map(|value| [&start[..], std::slice::from_ref(value)].concat()),
                    )
                };
                combinations = combinations.iter().flat_map(extend).take(MAX_VARIANTS + 1).collect();
            }
            let is_shared = combinations.len() > 1;
            combinations.retain(|values| !is_shared || !taken.contains(values));
            let cells = self.variant_cells(product, variation, is_shared);
            for values in combinations.into_iter().take((MAX_VARIANTS + 1).saturating_sub(taken.len())) {
                let image =
                    variation.list(Field::Images).into_iter().take(1).map(|url| (Column::VariantImage, url));
                let options =
                    OPTIONS.iter().zip(&values).map(|((_, column), value)| (*column, value.clone()));
                variants
                    .push((variation.number, cells.iter().cloned().chain(image).chain(options).collect()));
                taken.push(values);
            }
        }
        Some((options.iter().map(|(name, _)| name.clone()).collect(), variants))
    }

    fn variant_cells(&mut self, product: &Line<'_>, line: &Line<'_>, is_shared: bool) -> Cells {
        let mut warn = |field: Field, detail: &str| self.notes.warn(line.number, field.name(), detail);
        let (regular, mut sale) = (number(line.text(Field::Price)), number(line.text(Field::SalePrice)));
        if !sale.is_empty()
            && [Field::SaleStarts, Field::SaleEnds].iter().any(|date| !line.text(*date).is_empty())
        {
            warn(Field::SalePrice, "a sale with dates is not imported: the regular price applies");
            sale.clear();
        }
        let (price, compare_at) = if sale.is_empty() { (regular, sale) } else { (sale, regular) };
        let tax_class = Some(line.text(Field::TaxClass)).filter(|class| *class != "parent");
        if !["", "standard"].contains(&tax_class.unwrap_or(product.text(Field::TaxClass))) {
            warn(
                Field::TaxClass,
                "tax classes are not imported: give the variant a tax category, or the standard rate applies",
            );
        }
        if line.is("downloadable") {
            warn(
                Field::Type,
                "the shop does not deliver downloads: the product is imported without its files",
            );
        }
        let (is_tracked, quantity) = match line.text(Field::Stock) {
            "" => Some("0")
                .filter(|_| truth(line.text(Field::InStock)) == Some(false))
                .map_or((false, ""), |none| (true, none)),
            units if units == "parent" || is_shared => {
                warn(Field::Stock, SHARED_STOCK);
                (true, "")
            }
            units => (true, units),
        };
        let backorders = line.text(Field::Backorders);
        let is_taxable = !["none", "shipping"].contains(&line.text(Field::TaxStatus));
        vec![
            (Column::VariantSku, line.text(Field::Sku).to_owned()),
            (Column::Barcode, line.text(Field::Barcode).to_owned()),
            (Column::VariantPrice, price),
            (Column::CompareAt, compare_at),
            (Column::Cost, number(line.text(Field::Cost))),
            (Column::VariantInventoryTracker, if is_tracked { "shop" } else { "" }.to_owned()),
            (Column::VariantInventoryQty, quantity.to_owned()),
            (
                Column::VariantInventoryPolicy,
                if backorders == "notify" { "continue" } else { backorders }.to_owned(),
            ),
            (
                Column::Grams,
                Some(line.grams()).filter(|grams| !grams.is_empty()).unwrap_or_else(|| product.grams()),
            ),
            (Column::RequiresShipping, (!line.is("virtual")).to_string()),
            (Column::Taxable, is_taxable.to_string()),
        ]
    }
}

fn product_cells(product: &Line<'_>) -> Cells {
    let status = match truth(product.text(Field::Published)) {
        Some(true) if product.text(Field::Visibility) == "hidden" => "unlisted",
        Some(true) => "active",
        // Private, a draft, or pending review.
        _ => "draft",
    };
    let tags = product.list(Field::Tags).iter().map(|tag| tag.replace(',', "")).collect::<Vec<_>>();
    vec![
        (Column::Title, product.plain(Field::Name)),
        (
            Column::Body,
            [Field::Summary, Field::Description].map(|field| paragraphs(product.text(field))).concat(),
        ),
        (Column::Vendor, product.list(Field::Brands).into_iter().next().unwrap_or_default()),
        (Column::Tags, tags.join(",")),
        (Column::Status, status.to_owned()),
    ]
}

/// Returns the titles in `Clothing > Hoodies, Sale`, the most specific one first.
fn categories(product: &Line<'_>) -> Vec<String> {
    let mut titles = Vec::new();
    for path in product.list(Field::Categories).iter().filter(|path| *path != "Uncategorized") {
        for title in path.rsplit(" > ").map(str::to_owned) {
            if !titles.contains(&title) {
                titles.push(title);
            }
        }
    }
    titles
}

/// WooCommerce writes 0.5 as `.5`.
fn number(text: &str) -> String {
    if text.starts_with(['.', ',']) { format!("0{text}") } else { text.to_owned() }
}

/// The export writes a line break as `\n`. WordPress makes paragraphs of the text only when it shows it.
fn paragraphs(text: &str) -> String {
    const BLOCKS: [&str; 7] = ["<p", "<ul", "<ol", "<h", "<div", "<table", "<blockquote"];
    let text = text.replace("\\\\n", "\0").replace("\\n", "\n").replace('\0', "\\n").replace('\r', "");
    let paragraph = |text: &str| match BLOCKS.iter().any(|tag| text.contains(tag)) || text.starts_with("<li")
    {
        true => text.to_owned(),
        false => format!("<p>{}</p>", text.replace('\n', "<br>")),
    };
    text.split("\n\n").map(str::trim).filter(|text| !text.is_empty()).map(paragraph).collect()
}
