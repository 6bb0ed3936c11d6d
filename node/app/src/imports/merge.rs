//! Merges a batch of a file with the shop's state. Values that the file omits are preserved, and stock that already
//! matches is not set again.

use std::collections::BTreeSet;

use shop::Rejection;
use shop::catalog::{self, Backorder, Content, Slug, Status};
use shop::inventory::queries as inventory;
use shop::money::Currency;
use shopnode_api_types::Checks;
use shopnode_api_types::catalog::check_content;
use shopnode_api_types::import::{Counted, Found, Inventory, Notes, Places, Survey};
use storage::{Fault, View};

/// A batch after it was merged with the shop's state.
#[derive(Default)]
pub struct Merged {
    pub products: Vec<Found>,
    /// Products that the shop would reject, with the reason.
    pub refused: Vec<(Found, Rejection)>,
    pub notes: Notes,
    /// The row and column of each new variant that is sold out, because the file has no quantity for it.
    pub uncounted: Vec<(u32, &'static str)>,
    /// Variants that the shop has and the file has not. The import removes them.
    pub gone: u32,
}

pub fn products(
    view: &View<'_>,
    survey: &Survey,
    currency: Currency,
    batch: Vec<Found>,
    claimed: &mut BTreeSet<Slug>,
) -> Result<Merged, Fault> {
    let mut merged = Merged::default();
    for mut found in batch {
        let known = found.identify(view, claimed, &mut merged.notes)?;
        if let Some(known) = &known {
            survey.keep_unsaid(&mut found, known, currency);
            let stays = |sku: &catalog::Sku| found.content.variants.iter().any(|variant| variant.sku == *sku);
            merged.gone += known.variants.iter().filter(|known| !stays(&known.sku)).count() as u32;
        }
        if survey.lacks_options() {
            let mut checks = Checks::new();
            check_content(&found.content, &mut checks);
            for (at, variant) in found.content.variants.iter().enumerate() {
                if variant.options.len() != found.content.options.len() {
                    let detail =
                        format!("SKU {} is new and has no options: add the option columns", variant.sku);
                    checks.fail(format!("/variants/{at}/options"), detail);
                }
            }
            if let Err(rejection) = checks.finish() {
                merged.refused.push((found, rejection));
                continue;
            }
        }
        let unpriced = found.content.variants.iter().position(|variant| variant.prices.is_empty());
        if let (Status::Published, Some(variant)) = (found.content.status, unpriced) {
            let (row, column) = found.places.of_price(variant);
            let detail =
                format!("{}: has no price in {currency}, so it cannot be ordered", found.content.slug);
            merged.notes.warn(row, column, detail);
        }
        merged.uncounted.extend(uncounted(&found, known.as_ref()).map(|at| found.places.of_units(at)));
        merged.products.push(found);
    }
    Ok(merged)
}

fn uncounted<'a>(found: &'a Found, known: Option<&'a Content>) -> impl Iterator<Item = usize> {
    let old = known.into_iter().flat_map(|known| &known.variants).map(|variant| &variant.sku);
    let settled: BTreeSet<_> = old.chain(found.stock.iter().map(|counted| &counted.sku)).collect();
    let variants = found.content.variants.iter().enumerate();
    variants
        .filter(move |(_, variant)| variant.backorder == Backorder::Refuse && !settled.contains(&variant.sku))
        .map(|(at, _)| at)
}

/// A batch of an inventory export after it was matched with the shop's products.
#[derive(Default)]
pub struct Matched {
    pub products: Vec<(Slug, Vec<Counted>, Places)>,
    pub notes: Notes,
    /// The file's locations that the shop lacks.
    pub unknown_locations: BTreeSet<String>,
}

pub fn inventories(
    view: &View<'_>,
    batch: &[Inventory],
    claimed: &mut BTreeSet<Slug>,
) -> Result<Matched, Fault> {
    let mut matched = Matched::default();
    for inventory in batch {
        let counted = inventory.count(view, claimed, &mut matched.unknown_locations, &mut matched.notes)?;
        matched.products.extend(counted);
    }
    Ok(matched)
}

/// Returns the stock that the import has to set. It leaves out stock that already matches, and with `keep` all stock
/// that was ever counted.
pub fn stock<T>(view: &View<'_>, keep: bool, counted: Vec<(T, Counted)>) -> Result<Vec<(T, Counted)>, Fault> {
    let place = inventory::locations(view)?.default_location();
    let mut wrong = Vec::with_capacity(counted.len());
    for (of, counted) in counted {
        let levels = inventory::stock_of(view, &counted.sku)?;
        let here = levels.iter().find(|level| Some(level.location) == counted.location.or(place));
        let is_right = here.is_some_and(|level| {
            level.row.last_movement != 0 && (keep || level.row.levels.on_hand == counted.on_hand)
        });
        if !is_right {
            wrong.push((of, counted));
        }
    }
    Ok(wrong)
}
