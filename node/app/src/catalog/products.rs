//! Saves products, and decides which of their fields a caller sees.

use serde_json::Value;
use shop::catalog::{
    Content, OldSlugs, Product, ProductDetails, SaveProduct, Slug, Status, product, product_id,
};
use shop::ids::ProductId;
use shop::inventory::queries::is_orderable;
use shop::pricing::drop_ended_rules;
use shop::user::Scope;
use shop::{Code, Timestamp};
use shopnode_api_types::catalog::{
    Prices, ProductInput, ProductView, VariantStock, patch_variant, patched_product, variant_position,
};
use shopnode_api_types::inventory::SetStockInput;
use shopnode_cluster::replica::changes::{PRODUCTS, STOREFRONT, stock_tags};
use shopnode_gateway::{Call, CommandResult, Problem, expected_revision};
use storage::{Read, View};

use super::fields::check_values;
use super::images::confirm_images;
use crate::stock::{authorize_stock, below, item_of, named_location, repoint};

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
    let mut content = with_room_for_rules(call, &input).content()?;
    content.details = Box::pin(check_values(call, content.details, &ProductDetails::default())).await?;
    save(call, None, None, content, &input, fingerprint).await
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
    let current = find_product(call, id).await?;
    replace_product(call, id, &current, patched_product(&current, input)?, fingerprint).await
}

/// Updates one variant, named by its id or SKU, with a merge patch.
///
/// # Errors
/// As [`update_product`].
pub async fn update_variant(
    call: &Call,
    id: ProductId,
    variant: &str,
    patch: Value,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let current = find_product(call, id).await?;
    let at = variant_position(&current, variant)?;
    let saved = replace_product(call, id, &current, patch_variant(&current, at, patch)?, fingerprint).await;
    saved.map_err(|problem| {
        repoint(problem, |pointer| item_of(pointer, "/variants").map(|(_, within)| within.to_owned()))
    })
}

/// Returns a product as it is stored.
///
/// # Errors
/// `not_found`.
pub async fn find_product(call: &Call, id: ProductId) -> Result<Product, Problem> {
    Ok(call.read(move |view| product(view, id)?.ok_or_else(product_not_found)).await?.value)
}

/// Saves `input`, which was made from `current`. The request must have `If-Match`.
///
/// # Errors
/// As [`update_product`].
pub async fn replace_product(
    call: &Call,
    id: ProductId,
    current: &Product,
    input: ProductInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    // The state machine compares the revision. A repeated request therefore gets its first response, whatever the
    // revision is now.
    let revision = expected_revision(&call.headers)?.revision(current.revision);
    let mut content = with_room_for_rules(call, &input).replacing(id, current)?.content;
    content.details = Box::pin(check_values(call, content.details, &current.details)).await?;
    save(call, Some((id, revision)), Some(current), content, &input, fingerprint).await
}

/// Drops ended price rules from each variant that would have too many.
fn with_room_for_rules(call: &Call, input: &ProductInput) -> ProductInput {
    let mut input = input.clone();
    for variant in &mut input.variants {
        drop_ended_rules(&mut variant.details.price_rules, call.app.health.shop_time());
    }
    input
}

async fn save(
    call: &Call,
    replaces: Option<(ProductId, u64)>,
    current: Option<&Product>,
    content: Content,
    input: &ProductInput,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let mut stock = Vec::new();
    let mut renamed = Vec::new();
    let mut counted_at = Vec::new();
    let mut renamed_at = Vec::new();
    for (at, variant) in input.variants.iter().enumerate() {
        let previous = variant.previous_sku.as_ref().filter(|previous| **previous != variant.sku);
        if let Some(previous) = previous {
            renamed.push((previous.clone(), variant.sku.clone()));
            renamed_at.push(format!("/variants/{at}/previous_sku"));
        }
        for (number, VariantStock { location_id, on_hand, if_on_hand }) in
            variant.stock.iter().cloned().enumerate()
        {
            let pointer = format!("/variants/{at}/stock/{number}");
            let location =
                named_location(call, location_id).await.map_err(|problem| below(&pointer, problem))?;
            let sku = previous.unwrap_or(&variant.sku).clone();
            let count = SetStockInput { sku, location_id: None, on_hand, if_on_hand }.command(location);
            stock.push(count.map_err(|rejection| below(&pointer, rejection))?);
            counted_at.push(pointer);
        }
    }
    confirm_images(call, &content).await?;
    if content.details.ships_from.is_some() {
        Box::pin(crate::invoices::settings::follow_time_zone(call)).await?;
    }
    let has_stock = !stock.is_empty() || !renamed.is_empty();
    let command = SaveProduct { replaces, content, stock, renamed, unchanged: Vec::new() }
        .into_command(current, call.app.health.active_version());
    if !has_stock {
        return call.execute(command, fingerprint).await;
    }
    authorize_stock(call)?;
    call.execute(command, fingerprint).await.map_err(|problem| {
        repoint(problem, |pointer| {
            let place = |list, places: &[String]| {
                let (at, within) = item_of(pointer, list)?;
                Some(format!("{}{within}", places.get(at)?))
            };
            place("/stock", &counted_at).or_else(|| place("/renamed", &renamed_at))
        })
    })
}

/// Returns how the caller sees products. A client that only reads the catalogue learns no costs.
pub fn shown_to(call: &Call) -> impl Fn(ProductId, &Product) -> ProductView + use<> {
    let sees_all = call.principal.is_staff() || call.principal.has(Scope::CatalogWrite);
    let now = call.app.health.shop_time();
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
pub fn public_product(
    view: &View<'_>,
    name: &str,
    prices: &Prices,
    now: Timestamp,
) -> Result<PublicProduct, Problem> {
    let id = match (name.parse::<ProductId>(), name.parse::<Slug>()) {
        (Ok(id), _) => Some(id),
        (_, Ok(slug)) => {
            product_id(view, &slug)?.map_or_else(|| view.get::<OldSlugs>(&slug), |id| Ok(Some(id)))?
        }
        _ => None,
    };
    let id = id.ok_or_else(product_not_found)?;
    let stored = product(view, id)?.filter(|product| product.status == Status::Published);
    let stored = stored.ok_or_else(product_not_found)?;
    let (product, until) = ProductView::public(view, id, &stored, now)?;
    let mut product = product.for_viewer(&stored, prices);
    for variant in &mut product.variants {
        variant.in_stock = Some(is_orderable(view, &variant.sku, now)?);
    }
    product.in_stock = Some(product.variants.iter().any(|variant| variant.in_stock == Some(true)));
    let mut tags = vec![id.to_string()];
    if !stored.details.fields.is_empty() || !stored.details.field_translations.is_empty() {
        tags.push(STOREFRONT.to_owned());
    }
    // Any other product can take an old slug.
    if name != tags[0] && name != product.slug.as_str() {
        tags.push(PRODUCTS.to_owned());
    }
    tags.extend(stock_tags(&stored.variants, MAX_STOCK_TAGS));
    Ok(PublicProduct { product, until, tags })
}
