//! Changes many products or variants with one request.

use shop::Code;
use shop::catalog::{
    self, EditVariants, SaveProduct, Slug, UpdateCategory, UpdateProduct, category, product,
};
use shop::ids::ProductId;
use shopnode_api_types::catalog::{MAX_CHANGED_VALUES, ProductChanged, ProductChanges, VariantChanges};
use shopnode_api_types::{Checks, Reference, item};
use shopnode_gateway::{Call, CommandResult, Problem};

use super::products::product_not_found;
use crate::names::{Place, resolve};
use crate::stock::{authorize_stock, below, named_location};

/// The results of [`change_products`].
#[derive(Debug, Default)]
pub struct Changed {
    pub products: Vec<ProductChanged>,
    /// The log indexes of the first and the last change. The audit trail has the changes of products under the first.
    pub indexes: Option<(u64, u64)>,
    /// Whether a category has changed besides products, which makes a second entry in the trail.
    pub has_second_entry: bool,
}

impl Changed {
    fn add_index(&mut self, index: u64) {
        self.indexes = Some((self.indexes.map_or(index, |(first, _)| first), index));
    }
}

/// Makes the same changes to each product. One that is refused does not stop the others. The request is safe to repeat.
///
/// # Errors
/// `invalid_value`, and the errors after which a product's state is unknown.
pub async fn change_products(call: &Call, changes: &ProductChanges) -> Result<Changed, Problem> {
    changes.check(call.app.clock.now())?;
    if let Some(slug) = &changes.add_category
        && call.read_records(|view| Ok(category(view, slug)?)).await?.value.is_none()
    {
        return Err(Problem::at(Code::InvalidValue, "/add_category", format!("there is no category {slug}")));
    }
    let mut changed = Changed::default();
    let mut accepted = Vec::new();
    for named in &changes.products {
        let mut result =
            ProductChanged { product: named.to_string(), title: None, is_changed: false, error: None };
        match change_one(call, named.clone(), changes, &mut result.title).await {
            Ok((id, index)) => {
                accepted.push((changed.products.len(), id));
                if let Some(index) = index {
                    result.is_changed = true;
                    changed.add_index(index);
                }
            }
            Err(problem) if problem.status().is_server_error() => return Err(problem),
            Err(problem) => {
                result.error =
                    Some(problem.errors().first().map_or(problem.detail(), |error| &error.detail).clone());
            }
        }
        changed.products.push(result);
    }
    if let Some(slug) = &changes.remove_category {
        Box::pin(remove_picks(call, slug, &accepted, &mut changed)).await?;
    }
    Ok(changed)
}

/// Takes products off a category's own list. `products` has the position of each one's result, and its id.
async fn remove_picks(
    call: &Call,
    slug: &Slug,
    products: &[(usize, ProductId)],
    changed: &mut Changed,
) -> Result<(), Problem> {
    let Some(current) = call.read_records(|view| Ok(category(view, slug)?)).await?.value else {
        return Ok(());
    };
    let mut details = current.details;
    let picked = Vec::from_iter(products.iter().filter(|(_, id)| details.products.contains(id)));
    if picked.is_empty() {
        return Ok(());
    }
    details.products.retain(|id| picked.iter().all(|(_, removed)| removed != id));
    let command = UpdateCategory {
        slug: slug.clone(),
        if_revision: Some(current.revision),
        title: current.title,
        details: Some(details),
    };
    let index = call.execute_further(command).await?.index;
    call.read_after(index, |_| Ok(())).await?;
    for (at, _) in picked {
        changed.products[*at].is_changed = true;
    }
    changed.has_second_entry = changed.indexes.is_some();
    changed.add_index(index);
    Ok(())
}

/// Returns the product's id, and the log index of its change.
async fn change_one(
    call: &Call,
    named: Reference<ProductId>,
    changes: &ProductChanges,
    title: &mut Option<String>,
) -> Result<(ProductId, Option<u64>), Problem> {
    let id = resolve(call, named, Place::Path).await?;
    let current = call.read(move |view| product(view, id)?.ok_or_else(product_not_found)).await?.value;
    *title = Some(current.title.clone());
    let content = changes.apply(current.content(), call.app.health.shop_time())?;
    if current.has(&content) {
        return Ok((id, None));
    }
    let command = SaveProduct::from(UpdateProduct { id, if_revision: current.revision, content })
        .into_command(Some(&current), call.app.health.active_version());
    let index = call.execute_further(command).await?.index;
    // The next read on this node must see the change.
    call.read_after(index, |_| Ok(())).await?;
    Ok((id, Some(index)))
}

/// Changes prices and counts of stock: all of them, or none.
///
/// # Errors
/// `forbidden`, `invalid_value`, and as [`Call::execute`].
pub async fn change_variants(
    call: &Call,
    input: VariantChanges,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let VariantChanges { prices, stock: counts } = input;
    let mut checks = Checks::new();
    checks.length("/prices", prices.len(), usize::from(counts.is_empty())..=MAX_CHANGED_VALUES, "prices");
    checks.length("/stock", counts.len(), 0..=MAX_CHANGED_VALUES, "counts");
    checks.finish()?;
    let mut stock = Vec::new();
    for (at, count) in counts.into_iter().enumerate() {
        authorize_stock(call)?;
        let pointer = item("/stock", at);
        let location = named_location(call, count.location_id.clone())
            .await
            .map_err(|problem| below(&pointer, problem))?;
        stock.push(count.command(location).map_err(|rejection| below(&pointer, rejection))?);
    }
    let prices = call.read(move |view| {
        let mut checks = Checks::new();
        let mut edits = Vec::new();
        for (at, change) in prices.into_iter().enumerate() {
            let current = catalog::sku(view, &change.sku)?.and_then(|record| match change.compare_at {
                true => record.details.compare_at_in(change.currency),
                false => record.price_in(change.currency).map(|price| price.amount),
            });
            edits.push(change.edit(current, at, &mut checks));
        }
        checks.finish()?;
        Ok(edits)
    });
    call.execute(EditVariants { prices: prices.await?.value, stock }, fingerprint).await
}
