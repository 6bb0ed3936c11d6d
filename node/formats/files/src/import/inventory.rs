//! Reads Shopify's inventory export (Help Center, "Exporting or importing inventory with a CSV file"). It has a row for
//! each variant and location, or a column for each location. It sets stock, and never changes a product.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use shop::catalog::{Content, Sku, Slug, VariantContent};
use shop::inventory::{MAX_UNITS, queries};
use shop::{detail, input};
use storage::{Fault, ReadBytes};

use super::amount::{Decimal, units};
use super::columns::{Column, Columns, OPTIONS, Row};
use super::handle::Handle;
use super::sku::{came_from, read_sku};
use super::{Counted, Notes, Places};

/// The maximum number of stock counts for one product.
const MAX_LEVELS: usize = 50_000;

/// The rows of one product in an inventory export.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Inventory {
    pub(super) handle: Handle,
    pub(super) columns: Arc<Columns>,
    pub(super) line: u32,
    pub(super) title: String,
    pub(super) levels: Vec<Level>,
}

/// The units of a variant at a location.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Level {
    line: u32,
    sku: Option<Sku>,
    options: Vec<String>,
    location: String,
    units: i64,
}

/// Adds the counts of a row.
pub(super) fn read(row: &Row<'_>, decimal: Option<Decimal>, levels: &mut Vec<Level>, notes: &mut Notes) {
    let columns = row.columns;
    let sku = match Some(row.sku())
        .filter(|sku| !sku.is_empty())
        .map(|sku| read_sku(sku, row.is_rounded(Column::VariantSku)))
        .transpose()
    {
        Ok(sku) => sku.map(|(sku, _)| sku),
        Err(detail) => return notes.fail(row.line, columns.name(Column::VariantSku), detail),
    };
    let clip = |text: &str| text.chars().take(255).collect::<String>();
    let values = OPTIONS.iter().map(|(_, value)| row.text(*value)).take_while(|value| !value.is_empty());
    let options: Vec<String> = values.map(clip).collect();
    let mut number = |text: &str, column: &str| {
        if text.is_empty() || text.eq_ignore_ascii_case("not stocked") {
            return None;
        }
        units(&input::code(text), decimal).map_err(|detail| notes.fail(row.line, column, detail)).ok()
    };
    let mut counts: Vec<(&str, i64)> = Vec::new();
    for (at, name) in &columns.locations {
        counts.extend(number(row.field(*at), name).map(|units| (name.as_str(), units)));
    }
    let mut of = |column| number(row.text(column), columns.name(column));
    let on_hand = of(Column::OnHandNew).or_else(|| of(Column::OnHand));
    // These units are on hand, but promised to orders that this shop does not have, or not for sale.
    let withheld = of(Column::Committed).unwrap_or(0).max(0) + of(Column::Unavailable).unwrap_or(0).max(0);
    let for_sale = on_hand.map(|units| units - withheld).or_else(|| of(Column::Available));
    counts.extend(for_sale.map(|units| (row.text(Column::Location), units)));
    if on_hand.is_some() && withheld > 0 {
        notes.warn(
            row.line,
            "",
            detail!("committed and unavailable units are not imported: {withheld}", withheld),
        );
    }
    for (location, units) in counts {
        if levels.len() >= MAX_LEVELS {
            return notes.fail(
                row.line,
                "",
                format!("a product is limited to {MAX_LEVELS} stock counts: split the file"),
            );
        }
        if units < 0 {
            notes.warn(row.line, "", detail!("{units} is imported as 0: the variant was oversold", units));
        }
        let sku = sku.clone();
        let options = options.clone();
        levels.push(Level { line: row.line, sku, options, location: clip(location), units: units.max(0) });
    }
}

impl Inventory {
    /// Returns the number of counts.
    pub fn size(&self) -> usize {
        self.levels.len()
    }

    /// Returns the shop's product and its stock; `None` if the shop lacks it. If the shop has only one location,
    /// it gets the units of all others, whose names are added to `unknown`.
    pub fn count(
        &self,
        read: &dyn ReadBytes,
        claimed: &mut BTreeSet<Slug>,
        unknown: &mut BTreeSet<String>,
        notes: &mut Notes,
    ) -> Result<Option<(Slug, Vec<Counted>, Places)>, Fault> {
        let skus = self.levels.iter().filter_map(|level| level.sku.as_ref()).collect();
        let Some(product) = self.handle.product(read, &self.title, &skus, claimed)? else {
            let detail = "the shop has no product with this handle: import the products first";
            notes.fail(self.line, self.columns.name(Column::Handle), detail);
            return Ok(None);
        };
        let shop = queries::locations(read)?;
        let mut lines = vec![self.line; product.variants.len()];
        let mut sums = BTreeMap::new();
        let mut seen = BTreeSet::new();
        for level in &self.levels {
            let name = level.location.to_lowercase();
            let variant = match self.variant(&product, level) {
                Some(variant) if seen.insert((variant, name.clone())) => variant,
                found => {
                    let detail = match found {
                        Some(_) => "an earlier row has the same variant and location",
                        None => {
                            "the SKU and options do not match exactly one variant of this product: import the variant first"
                        }
                    };
                    notes.fail(level.line, self.columns.name(Column::VariantSku), detail);
                    continue;
                }
            };
            let named = shop.locations.iter().find(|location| location.name.to_lowercase() == name);
            if named.is_none() && !name.is_empty() {
                if shop.locations.len() > 1 {
                    let detail =
                        input::refused(&level.location, "the shop has no such location: create it first");
                    notes.fail(level.line, self.columns.name(Column::Location), detail);
                    continue;
                }
                unknown.insert(level.location.clone());
            }
            let location = named.map(|location| location.id).or(shop.default_location());
            let sum: &mut i64 = sums.entry((variant, location)).or_default();
            *sum = (*sum + level.units).min(MAX_UNITS);
            lines[variant] = level.line;
        }
        let counted = |((variant, location), on_hand): ((usize, _), _)| Counted {
            variant,
            sku: product.variants[variant].sku.clone(),
            location,
            on_hand,
            exported: None,
        };
        let stock = sums.into_iter().map(counted).collect();
        let places = Places { line: self.line, variants: lines, columns: Arc::clone(&self.columns) };
        Ok(Some((product.slug, stock, places)))
    }

    /// Returns the position of the only variant that fits all that the row says.
    fn variant(&self, product: &Content, level: &Level) -> Option<usize> {
        let fits = |variant: &VariantContent| {
            let is_default = variant.options.is_empty() && level.options == ["Default Title"];
            (level.options.is_empty() || is_default || level.options == variant.options)
                && level.sku.as_ref().is_none_or(|sku| came_from(variant, sku, &self.handle))
        };
        let mut found = product.variants.iter().enumerate().filter(|(_, variant)| fits(variant));
        found.next().filter(|_| found.next().is_none()).map(|(at, _)| at)
    }
}
