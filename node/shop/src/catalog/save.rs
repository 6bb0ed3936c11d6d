//! Writes a product with its SKUs, indexes, category and events. No other code writes them, so they always
//! agree.

use crate::catalog::private_file::check_downloads;
use crate::catalog::sku_history::{self, SkuStep};
use crate::catalog::{
    Categories, Category, CategoryDetails, Content, Event, OldSlugs, Product, Products, ProductsByCategory,
    ProductsBySlug, ProductsByStatus, Sku, Skus, Slug, Variant, VariantContent,
};
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::ids::{ProductId, VariantId};
use crate::metadata::{self, Holder};
use crate::money::{MAX_AMOUNT_MINOR, Money};
use crate::pricing::shipping::{ShippingTable, check_weights};
use crate::pricing::{check_areas, collections, history, tax};
use crate::rejection::{Halt, Rejection};
use crate::tables::Present;
use crate::version::{LARGE_PRODUCTS_SINCE, STOREFRONT_SINCE};
use std::collections::{BTreeMap, BTreeSet};
use storage::{Decoded, Read, ReadBytes};

const MAX_CATEGORY_DEPTH: usize = 8;

/// Writes a new product, or a new revision of `before`. `pointer` is the place of the content in the
/// request's body.
pub fn save(
    ctx: &mut Ctx<'_, '_>,
    id: ProductId,
    before: Option<&Product>,
    content: &Content,
    pointer: &str,
) -> Result<Product, Halt> {
    let product = revise(ctx, id, before, content, pointer)?;
    ctx.tx.put::<Products>(&id, &product)?;
    Ok(product)
}

/// Writes a new revision in which the variants at these positions have new contents, unless they have them already. They
/// keep their SKUs. The other variants are neither checked nor compared.
pub(super) fn save_variants(
    ctx: &mut Ctx<'_, '_>,
    id: ProductId,
    mut before: Product,
    changed: BTreeMap<usize, VariantContent>,
) -> Result<(), Halt> {
    let positions = Vec::from_iter(changed.keys().copied());
    let mut variants = std::mem::take(&mut before.variants);
    before.variants = positions.iter().map(|at| variants[*at].clone()).collect();
    let content = Content { variants: changed.into_values().collect(), ..before.content() };
    if before.has(&content) {
        return Ok(());
    }
    let mut product = revise(ctx, id, Some(&before), &content, "")?;
    for (at, variant) in positions.into_iter().zip(product.variants) {
        variants[at] = variant;
    }
    product.variants = variants;
    Ok(ctx.tx.put::<Products>(&id, &product)?)
}

/// Returns the new revision, and writes everything but its own record.
fn revise(
    ctx: &mut Ctx<'_, '_>,
    id: ProductId,
    before: Option<&Product>,
    content: &Content,
    pointer: &str,
) -> Result<Product, Halt> {
    check_product(&*ctx.tx, ctx.shipping, before, content, pointer, ctx.active_version)?;
    let stored = before.iter().flat_map(|product| &product.variants).flat_map(|it| &it.details.price_rules);
    let stored = stored.flat_map(|rule| &rule.areas);
    for (at, variant) in content.variants.iter().enumerate() {
        let areas = variant.details.price_rules.iter().flat_map(|rule| &rule.areas);
        check_areas(ctx, format_args!("{pointer}/variants/{at}/details/price_rules"), areas, &stored)?;
    }
    claim_slug(ctx, id, before, content, pointer)?;
    ensure_category(ctx, content, pointer)?;
    let product = build(ctx, before, content);
    index(ctx, id, before, &product)?;
    write_skus(ctx, id, before, &product, pointer)?;
    if let Some(before) = before {
        crate::email::pre_orders::product_saved(ctx, id, before, &product)?;
    }
    let revision = product.revision;
    let status = product.status;
    ctx.emit(crate::Event::Catalog(match before {
        None => Event::ProductCreated { product: id, revision, status },
        Some(_) => Event::ProductUpdated { product: id, revision, status },
    }));
    emit_price_changes(ctx, id, before, &product);
    Ok(product)
}

/// Makes the checks that do not depend on other products, so that a dry run can make them too.
pub fn check_product(
    read: &dyn ReadBytes,
    shipping: &mut Decoded<ShippingTable>,
    before: Option<&Product>,
    content: &Content,
    pointer: &str,
    active_version: u32,
) -> Result<(), Halt> {
    check_variants(content, pointer)?;
    let stored = before.iter().flat_map(|product| &product.variants);
    tax::check_categories(
        read,
        active_version,
        content.variants.iter().map(|variant| variant.details.tax_category.as_ref()),
        stored.filter_map(|variant| variant.details.tax_category.as_ref()),
        |at| format!("{pointer}/variants/{at}/details/tax_category"),
    )?;
    check_weights(read, shipping, active_version, before, content, pointer)?;
    super::quantity_rule::check_limit(content, pointer)?;
    check_downloads(read, before, content, pointer)
}

/// Removes a product with its SKUs and indexes.
pub fn remove(ctx: &mut Ctx<'_, '_>, id: ProductId, product: &Product) -> Result<(), Halt> {
    ctx.tx.delete::<Products>(&id)?;
    ctx.tx.delete::<ProductsBySlug>(&product.slug)?;
    ctx.tx.delete::<ProductsByStatus>(&(product.status, id))?;
    metadata::relist(ctx.tx, Holder::Product, id.0, Some(&product.details.metadata), None)?;
    for category in product.categories() {
        ctx.tx.delete::<ProductsByCategory>(&(category.clone(), product.status, id))?;
    }
    for variant in &product.variants {
        history::close(ctx, &variant.sku)?;
        ctx.tx.delete::<Skus>(&variant.sku)?;
    }
    ctx.emit(crate::Event::Catalog(Event::ProductDeleted { product: id }));
    Ok(())
}

/// Adds a category that does not exist yet.
pub fn add_category(
    ctx: &mut Ctx<'_, '_>,
    slug: &Slug,
    title: &str,
    details: Box<CategoryDetails>,
) -> Result<Category, Halt> {
    check_parent(ctx, slug, details.parent.as_ref())?;
    let category =
        Category { title: title.to_owned(), details, created_at: ctx.now, updated_at: ctx.now, revision: 1 };
    ctx.tx.put::<Categories>(slug, &category)?;
    collections::changed(ctx, &category.details)?;
    ctx.emit(crate::Event::Catalog(Event::CategoryCreated { category: slug.clone() }));
    Ok(category)
}

/// Checks that the parent of a category exists, and that no category becomes its own ancestor.
pub fn check_parent(ctx: &Ctx<'_, '_>, slug: &Slug, parent: Option<&Slug>) -> Result<(), Halt> {
    let reject = |detail| Err(Rejection::at(Code::InvalidValue, "/details/parent", detail).into());
    let mut ancestor = parent.cloned();
    for depth in 0..MAX_CATEGORY_DEPTH {
        let Some(current) = ancestor else { return Ok(()) };
        if current == *slug {
            return reject(format!("category {slug} cannot be inside itself"));
        }
        ancestor = match ctx.tx.get::<Categories>(&current)? {
            None if depth == 0 => return reject(format!("there is no category {current}")),
            found => found.and_then(|category| category.details.parent),
        };
    }
    reject(format!("categories can be nested at most {MAX_CATEGORY_DEPTH} levels deep"))
}

/// Checks what orders rely on, whichever release proposed the command. Prices are valid amounts. A SKU names
/// one variant, with one price for each currency.
fn check_variants(content: &Content, pointer: &str) -> Result<(), Rejection> {
    let mut skus = BTreeSet::new();
    for (at, variant) in content.variants.iter().enumerate() {
        let pointer = format!("{pointer}/variants/{at}");
        if !skus.insert(&variant.sku) {
            let detail = format!("SKU {} appears more than once", variant.sku);
            return Err(Rejection::at(Code::InvalidValue, format!("{pointer}/sku"), detail));
        }
        if content.details.is_gift_card {
            check_denomination(variant, &pointer)?;
        }
        for (number, price) in variant.prices.iter().enumerate() {
            let twice = variant.prices[..number].iter().any(|other| other.currency == price.currency);
            if twice || !(0..=MAX_AMOUNT_MINOR).contains(&price.amount) {
                let detail = format!(
                    "SKU {} must have at most one price per currency, from 0 to {MAX_AMOUNT_MINOR}",
                    variant.sku
                );
                return Err(Rejection::at(Code::InvalidValue, format!("{pointer}/prices/{number}"), detail));
            }
        }
    }
    Ok(())
}

/// A gift card is worth what was paid for it, so a reduced price would only mislead.
fn check_denomination(variant: &VariantContent, pointer: &str) -> Result<(), Rejection> {
    let (field, rule) = if variant.prices.iter().any(|price| price.amount == 0) {
        ("prices", "its price must be more than 0")
    } else if !variant.details.price_rules.is_empty() {
        ("details/price_rules", "it cannot be in a price list or a sale")
    } else if !variant.details.compare_at.is_empty() {
        ("details/compare_at", "it cannot have a compare-at price")
    } else {
        return Ok(());
    };
    let detail = format!("gift card {} is worth its price, so {rule}", variant.sku);
    Err(Rejection::at(Code::InvalidValue, format!("{pointer}/{field}"), detail))
}

fn claim_slug(
    ctx: &mut Ctx<'_, '_>,
    id: ProductId,
    before: Option<&Product>,
    content: &Content,
    pointer: &str,
) -> Result<(), Halt> {
    if before.is_some_and(|before| before.slug == content.slug) {
        return Ok(());
    }
    if ctx.tx.contains::<ProductsBySlug>(&content.slug)? {
        let detail = format!("another product has the slug {}", content.slug);
        return Err(Rejection::at(Code::AlreadyExists, format!("{pointer}/slug"), detail).into());
    }
    if let Some(before) = before {
        ctx.tx.delete::<ProductsBySlug>(&before.slug)?;
        if ctx.active_version >= STOREFRONT_SINCE {
            ctx.tx.put::<OldSlugs>(&before.slug, &id)?;
        }
    }
    ctx.tx.put::<ProductsBySlug>(&content.slug, &id)?;
    Ok(())
}

fn ensure_category(ctx: &mut Ctx<'_, '_>, content: &Content, pointer: &str) -> Result<(), Halt> {
    for (at, slug) in content.details.categories.iter().enumerate() {
        if content.category.as_ref() != Some(slug) && !ctx.tx.contains::<Categories>(slug)? {
            let pointer = format!("{pointer}/details/categories/{at}");
            return Err(
                Rejection::at(Code::InvalidValue, pointer, format!("there is no category {slug}")).into()
            );
        }
    }
    let Some(slug) = &content.category else { return Ok(()) };
    if ctx.tx.contains::<Categories>(slug)? {
        return Ok(());
    }
    let Some(title) = &content.category_title else {
        let detail = format!("there is no category {slug}");
        return Err(Rejection::at(Code::InvalidValue, format!("{pointer}/category"), detail).into());
    };
    add_category(ctx, slug, title, Box::default())?;
    Ok(())
}

fn build(ctx: &mut Ctx<'_, '_>, before: Option<&Product>, content: &Content) -> Product {
    let known = before.map_or(&[][..], |before| &before.variants);
    let known: BTreeMap<&Sku, &Variant> = known.iter().map(|variant| (&variant.sku, variant)).collect();
    let variant = |variant: &VariantContent| {
        let same = known.get(&variant.sku);
        Variant {
            id: same.map_or_else(|| VariantId::fresh(&mut ctx.ids), |same| same.id),
            sku: variant.sku.clone(),
            options: variant.options.clone(),
            prices: variant.prices.clone(),
            backorder: variant.backorder,
            details: content.details_of(variant),
        }
    };
    Product {
        title: content.title.clone(),
        slug: content.slug.clone(),
        description: content.description.clone(),
        status: content.status,
        category: content.category.clone(),
        vendor: content.vendor.clone(),
        tags: content.tags.clone(),
        options: content.options.clone(),
        variants: content.variants.iter().map(variant).collect(),
        images: content.images.clone(),
        details: content.details.clone(),
        created_at: before.map_or(ctx.now, |before| before.created_at),
        updated_at: ctx.now,
        revision: before.map_or(0, |before| before.revision) + 1,
    }
}

fn index(
    ctx: &mut Ctx<'_, '_>,
    id: ProductId,
    before: Option<&Product>,
    product: &Product,
) -> Result<(), Halt> {
    if before.map(|before| before.status) != Some(product.status) {
        if let Some(before) = before {
            ctx.tx.delete::<ProductsByStatus>(&(before.status, id))?;
        }
        ctx.tx.put::<ProductsByStatus>(&(product.status, id), &Present)?;
    }
    let keys = |product: &Product| -> BTreeSet<_> {
        product.categories().map(|category| (category.clone(), product.status, id)).collect()
    };
    let old = before.map(keys).unwrap_or_default();
    let new = keys(product);
    for gone in old.difference(&new) {
        ctx.tx.delete::<ProductsByCategory>(gone)?;
    }
    for added in new.difference(&old) {
        ctx.tx.put::<ProductsByCategory>(added, &Present)?;
    }
    let known = before.map(|before| &before.details.metadata);
    metadata::relist(ctx.tx, Holder::Product, id.0, known, Some(&product.details.metadata))?;
    Ok(())
}

fn write_skus(
    ctx: &mut Ctx<'_, '_>,
    id: ProductId,
    before: Option<&Product>,
    product: &Product,
    pointer: &str,
) -> Result<(), Halt> {
    let comparable = before.filter(|before| {
        ctx.active_version >= LARGE_PRODUCTS_SINCE && gives_same_records(id, before, product)
    });
    for (at, variant) in product.variants.iter().enumerate() {
        if comparable.is_some_and(|before| before.variants.get(at) == Some(variant)) {
            continue;
        }
        let record = product.sku_record(id, variant);
        match ctx.tx.get::<Skus>(&variant.sku)? {
            Some(old) if old.product != id => {
                let detail = format!("SKU {} is a variant of product {}", variant.sku, old.product);
                let pointer = format!("{pointer}/variants/{at}/sku");
                return Err(Rejection::at(Code::AlreadyExists, pointer, detail).into());
            }
            Some(old) if old == record => {}
            Some(old) => {
                history::record(ctx, &variant.sku, &old, &record, product.created_at)?;
                ctx.tx.put::<Skus>(&variant.sku, &record)?;
            }
            None => {
                sku_history::record(ctx, &variant.sku, SkuStep::Taken(variant.id))?;
                history::begin(ctx, &variant.sku, &record)?;
                ctx.tx.put::<Skus>(&variant.sku, &record)?;
            }
        }
    }
    let kept: BTreeSet<&Sku> = product.variants.iter().map(|variant| &variant.sku).collect();
    for gone in before.map_or(&[][..], |before| &before.variants) {
        if !kept.contains(&gone.sku) {
            history::close(ctx, &gone.sku)?;
            ctx.tx.delete::<Skus>(&gone.sku)?;
        }
    }
    Ok(())
}

/// Returns whether two revisions agree in all that a SKU's record copies from the product itself.
fn gives_same_records(id: ProductId, before: &Product, after: &Product) -> bool {
    after.variants.first().is_some_and(|any| before.sku_record(id, any) == after.sku_record(id, any))
}

/// Emits one event for each SKU and currency whose price changed, for variants that existed before.
fn emit_price_changes(ctx: &mut Ctx<'_, '_>, id: ProductId, before: Option<&Product>, product: &Product) {
    let Some(before) = before else { return };
    let before: BTreeMap<VariantId, &Variant> = before.variants.iter().map(|old| (old.id, old)).collect();
    for variant in &product.variants {
        let Some(old) = before.get(&variant.id) else { continue };
        let change = |before: Option<Money>, after: Option<Money>| {
            let sku = variant.sku.clone();
            let variant = variant.id;
            crate::Event::Catalog(Event::PriceChanged { product: id, variant, sku, before, after })
        };
        for price in &variant.prices {
            let earlier = old.prices.iter().copied().find(|old| old.currency == price.currency);
            if earlier != Some(*price) {
                ctx.emit(change(earlier, Some(*price)));
            }
        }
        for gone in &old.prices {
            if !variant.prices.iter().any(|price| price.currency == gone.currency) {
                ctx.emit(change(Some(*gone), None));
            }
        }
    }
}
