//! Finds the tax categories that variants and shipping methods have.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use shop::catalog::{Sku, Skus, Slug};
use shop::pricing::shipping::Shipping;
use shop::tables::SKUS;
use shopnode_gateway::{App, Problem};
use storage::{Read, Span, TableDigest};

const SKUS_PER_READ: usize = 1_000;

/// The categories of the variants with this digest. Alerts ask every few seconds, and a catalogue can be large.
static LAST_READ: Mutex<Option<(TableDigest, BTreeSet<Slug>)>> = Mutex::new(None);

/// Returns the categories in use, as this node knows them.
///
/// # Errors
/// As [`App::read_local`].
pub async fn used_tax_categories(app: &App) -> Result<BTreeSet<Slug>, Problem> {
    let mut categories = of_variants(app).await?;
    let shipping = app.read_now(|view| Ok(view.get::<Shipping>(&())?))?.value.unwrap_or_default();
    categories.extend(shipping.methods.into_iter().filter_map(|method| method.tax_category));
    Ok(categories)
}

async fn of_variants(app: &App) -> Result<BTreeSet<Slug>, Problem> {
    let before = digest(app)?;
    let last = LAST_READ.lock().unwrap_or_else(PoisonError::into_inner).clone();
    if let Some((_, categories)) = last.filter(|(digest, _)| *digest == before) {
        return Ok(categories);
    }
    let mut categories = BTreeSet::new();
    let mut after: Option<Sku> = None;
    loop {
        let read = app.read_local(move |view| {
            let skus = view.scan::<Skus>(after.as_ref().map_or_else(Span::all, Span::after));
            Ok(skus.take(SKUS_PER_READ).collect::<Result<Vec<_>, _>>()?)
        });
        let skus = read.await?.value;
        after = skus.get(SKUS_PER_READ - 1).map(|(sku, _)| sku.clone());
        categories.extend(skus.into_iter().filter_map(|(_, record)| record.details.tax_category));
        if after.is_none() {
            break;
        }
    }
    if digest(app)? == before {
        *LAST_READ.lock().unwrap_or_else(PoisonError::into_inner) = Some((before, categories.clone()));
    }
    Ok(categories)
}

fn digest(app: &App) -> Result<TableDigest, Problem> {
    Ok(app.read_now(|view| Ok(view.digests().table(SKUS)))?.value)
}
