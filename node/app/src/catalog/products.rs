//! Saves products, and decides which of their fields a caller sees.

use serde_json::Value;
use shop::catalog::{OldSlugs, Product, Slug, Status, product, product_id};
use shop::ids::ProductId;
use shop::inventory::queries::availability;
use shop::user::Scope;
use shop::{Code, Timestamp};
use shopnode_api_types::catalog::{ProductInput, ProductView, patch_product};
use shopnode_cluster::replica::changes::{PRODUCTS, STOCK, stock_tag};
use shopnode_gateway::{Call, CommandResult, Problem, expected_revision};
use storage::{Read, View};

use super::images::confirm_images;

/// The most variants whose stock has a tag each. Proxies limit the size of headers.
const MAX_STOCK_TAGS: usize = 50;

pub fn product_not_found() -> Problem {
    Problem::new(Code::NotFound, "product not found")
}

/// Creates a product, once a majority of the voters stores its images.
///
/// # Errors
/// `invalid_value`, `no_quorum`, and as [`Call::execute`].
pub async fn create_product(
    call: &Call,
    input: ProductInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let command = input.command()?;
    confirm_images(call, &command.content).await?;
    call.execute(command, fingerprint).await
}

/// Updates a product with a merge patch. The request must have `If-Match`.
///
/// # Errors
/// `not_found`, `precondition_failed`, and as [`create_product`].
pub async fn update_product(
    call: &Call,
    id: ProductId,
    input: Value,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let expected = expected_revision(&call.headers)?;
    let current = call.read(move |view| product(view, id)?.ok_or_else(product_not_found)).await?;
    let mut command = patch_product(id, &current.value, input)?;
    confirm_images(call, &command.content).await?;
    // The state machine compares the revision. A repeated request therefore gets its first response, whatever the
    // revision is now.
    command.if_revision = expected.revision(command.if_revision);
    call.execute(command, fingerprint).await
}

/// Returns how the caller sees products. A client that only reads the catalogue learns no costs.
pub fn shown_to(call: &Call) -> impl Fn(ProductId, &Product) -> ProductView + use<> {
    let (sees_all, now) =
        (call.principal.is_staff() || call.principal.has(Scope::CatalogWrite), call.app.clock.now());
    move |id, product| {
        let view = ProductView::of(id, product);
        if sees_all { view } else { view.without_secrets(now) }
    }
}

/// A product for shoppers, and what a cache needs to know of it.
#[derive(Debug)]
pub struct PublicProduct {
    pub product: ProductView,
    /// When a scheduled price starts or ends.
    pub until: Option<Timestamp>,
    /// The tags of the changes that outdate it.
    pub tags: Vec<String>,
}

/// Returns a published product with its availability. `name` is its id, its slug, or a slug that it had before.
///
/// # Errors
/// `not_found`.
pub fn public_product(view: &View<'_>, name: &str, now: Timestamp) -> Result<PublicProduct, Problem> {
    let id = match (name.parse::<ProductId>(), name.parse::<Slug>()) {
        (Ok(id), _) => Some(id),
        (_, Ok(slug)) => {
            product_id(view, &slug)?.map_or_else(|| view.get::<OldSlugs>(&slug), |id| Ok(Some(id)))?
        }
        _ => None,
    };
    let id = id.ok_or_else(product_not_found)?;
    let stored = product(view, id)?.filter(|product| product.status == Status::Published);
    let (mut product, until) = ProductView::public(view, id, &stored.ok_or_else(product_not_found)?, now)?;
    for variant in &mut product.variants {
        variant.in_stock = Some(availability(view, &variant.sku)?.is_some_and(|stock| stock.orderable));
    }
    product.in_stock = Some(product.variants.iter().any(|variant| variant.in_stock == Some(true)));
    let mut tags = vec![id.to_string()];
    // Any other product can take an old slug.
    if name != tags[0] && name != product.slug.as_str() {
        tags.push(PRODUCTS.to_owned());
    }
    if product.variants.len() > MAX_STOCK_TAGS {
        tags.push(STOCK.to_owned());
    } else {
        tags.extend(product.variants.iter().map(|variant| stock_tag(&variant.sku)));
    }
    Ok(PublicProduct { product, until, tags })
}
