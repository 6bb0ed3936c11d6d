//! Merges a batch of a file with the shop's state. Values that the file omits are preserved, and stock that already
//! matches is not set again.

use std::collections::{BTreeMap, BTreeSet};

use shop::catalog::{self, Backorder, Content, CreateCategory, FieldDefinition, Slug, Status};
use shop::inventory::{SetStock, queries};
use shop::{Rejection, detail};
use shopnode_api_types::Checks;
use shopnode_api_types::catalog::check_content;
use shopnode_api_types::change::{is_used_quantity, units_moved_since};
use shopnode_files::import::{Counted, Found, Inventory, Notes, Place, Places, StockChange, Survey};
use shopnode_gateway::state::spool::About;
use storage::{Fault, View};

/// The revision of each product when it was read, or 0 if the shop lacked it.
pub type Revisions = BTreeMap<Slug, u64>;

/// A batch after it was merged with the shop's state.
#[derive(Default)]
pub struct Merged {
    pub products: Vec<Found>,
    /// Products that the shop would reject, with the reason.
    pub refused: Vec<(Found, Rejection)>,
    pub notes: Notes,
    /// The number of products that are left out for an error in `notes`.
    pub skipped: u32,
    /// The row and column of each new variant that is sold out, because the file has no quantity for it.
    pub uncounted: Vec<(u32, &'static str)>,
    /// Categories that the products need and the shop lacks.
    pub categories: Vec<CreateCategory>,
    pub revisions: Revisions,
}

pub fn products(
    view: &View<'_>,
    survey: &Survey,
    about: &About,
    batch: Vec<Found>,
    new_fields: &[FieldDefinition],
    deleted_categories: &BTreeSet<Slug>,
    claimed: &mut BTreeSet<Slug>,
) -> Result<Merged, Fault> {
    let currency = about.currency;
    let mut merged = Merged::default();
    for mut found in batch {
        let earlier_warnings = merged.notes.warning_count;
        let known = found.identify(view, claimed, &mut merged.notes)?;
        if let Some(known) = &known {
            found.keep_unsaid(known);
        }
        if !found.check_command(known.is_some(), &mut merged.notes)
            || known.as_ref().is_some_and(|known| !survey.check_removals(&found, known, &mut merged.notes))
            || !survey.fill_fields(&mut found, known.as_ref(), new_fields, view, &mut merged.notes)?
        {
            merged.skipped += 1;
            continue;
        }
        found.drop_unused_swatches(known.as_ref(), &mut merged.notes);
        if !found.keep_newer(view, known.as_ref(), &mut merged.notes)? {
            merged.skipped += 1;
            continue;
        }
        found.leave_deleted_categories(deleted_categories, known.as_ref(), &mut merged.notes);
        if about.made_at.is_some()
            && let Some(known) = &known
            && !found.check_nothing_is_lost(known, &mut merged.notes)
        {
            // They describe changes that do not happen.
            merged.notes.keep_first_warnings(earlier_warnings);
            merged.skipped += 1;
            continue;
        }
        if let Err(rejection) = found.check_sale_rules() {
            merged.refused.push((found, rejection));
            continue;
        }
        if found.is_partial() {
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
            let detail = detail!(
                "{slug}: has no price in {currency}, so it cannot be ordered",
                slug = found.content.slug,
                currency
            );
            merged.notes.warn(row, column, detail);
        }
        merged.uncounted.extend(uncounted(&found, known.as_ref()).map(|at| found.places.of_units(at)));
        for mut category in found.missing_categories(view)? {
            category.details.parent.take_if(|parent| deleted_categories.contains(&*parent));
            if !deleted_categories.contains(&category.slug)
                && merged.categories.iter().all(|other| other.slug != category.slug)
            {
                merged.categories.push(category);
            }
        }
        merged.products.push(found);
    }
    merged.revisions = revisions(view, merged.products.iter().map(|found| &found.content))?;
    Ok(merged)
}

pub fn revisions<'a>(
    view: &View<'_>,
    products: impl Iterator<Item = &'a Content>,
) -> Result<Revisions, Fault> {
    let mut revisions = Revisions::new();
    for content in products {
        let known = catalog::indexed_product_by_slug(view, &content.slug)?;
        revisions.insert(content.slug.clone(), known.map_or(0, |product| product.revision));
    }
    Ok(revisions)
}

fn uncounted<'a>(found: &'a Found, known: Option<&'a Content>) -> impl Iterator<Item = usize> {
    let old = known.into_iter().flat_map(|known| &known.variants).map(|variant| &variant.sku);
    let settled: BTreeSet<_> = old.chain(found.stock.iter().map(|counted| &counted.sku)).collect();
    let variants = found.content.variants.iter().enumerate();
    variants
        .filter(|(_, variant)| variant.details.tracks_stock && !found.content.details.is_gift_card)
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

/// The counts of a batch after they were compared with the shop's stock.
#[derive(Default)]
pub struct Compared {
    pub commands: Vec<(Place, SetStock)>,
    /// The number of counts that are older than the shop's.
    pub outdated: u32,
    pub notes: Notes,
}

/// Returns the stock that the import has to set. With `keep_stock`, it leaves out all stock that was ever counted.
pub fn stock(
    view: &View<'_>,
    about: &About,
    is_list: bool,
    counted: Vec<(Place, Counted)>,
) -> Result<Compared, Fault> {
    let mut compared = Compared::default();
    let default_location = queries::locations(view)?.default_location();
    for (place, mut counted) in counted {
        // An exported quantity says more than the file's time.
        let made_at = about.made_at.filter(|_| counted.exported.is_none());
        let is_outdated = match made_at.zip(counted.location.or(default_location)) {
            None => false,
            Some((made_at, location)) => {
                match units_moved_since(view, &counted.sku, location, made_at)? {
                    // A list was right at its time, so it lacks only what has come and gone since.
                    Some(moved) if is_list => {
                        counted.on_hand = counted.on_hand.saturating_add(moved).max(0);
                        false
                    }
                    // Any other file may be older than its time.
                    Some(0) if counted.change(view, about.keep_stock)? != StockChange::None => {
                        is_used_quantity(view, &counted.sku, location, counted.on_hand)?
                    }
                    Some(0) => false,
                    _ => true,
                }
            }
        };
        match counted.change(view, about.keep_stock)? {
            StockChange::None => {}
            StockChange::Outdated => compared.outdated += 1,
            StockChange::Conflict(detail) => compared.notes.fail(place.0, place.1, detail),
            StockChange::Set(command) if is_outdated => {
                // Not an error: the rest of the product is imported.
                let detail = detail!(
                    "the stock of {sku} has changed in the shop, and is kept: to replace it, import with the option to overwrite",
                    sku = command.sku
                );
                compared.notes.warn(place.0, place.1, detail);
                compared.outdated += 1;
            }
            StockChange::Set(command) => compared.commands.push((place, command)),
        }
    }
    Ok(compared)
}
