//! Products, with a row for each variant or image.

use std::collections::BTreeMap;

use shop::catalog::{self, Slug};
use shop::ids::ProductId;
use shop::inventory::{Stock, queries};
use shopnode_api_types::pricing::ShopZone;
use storage::{Fault, Read, View};

use super::sheet::Rows;
use super::{Context, Sheet};
use crate::import::images_by_sku;
use crate::product_columns::{PRODUCT, Shown, row};
use crate::stamp::stamp;

pub const PRODUCTS: Sheet<ProductId> = Sheet { name: "products", header: PRODUCT, rows };

fn rows(view: &View<'_>, id: &ProductId, context: &Context) -> Result<Rows, Fault> {
    let Some(product) = catalog::product(view, *id)? else { return Ok(Vec::new()) };
    let mut titles: BTreeMap<&Slug, String> = BTreeMap::new();
    for slug in product.categories() {
        titles.extend(catalog::category(view, slug)?.map(|category| (slug, category.title)));
    }
    // The import derives a slug from the type. If the title leads to another slug, the type is the slug itself.
    let kind = product.category.as_ref().map(|slug| match titles.get(slug) {
        Some(title) if Slug::derive(title).as_ref() == Some(slug) => titles.remove(slug).unwrap_or_default(),
        _ => slug.to_string(),
    });
    let location = queries::locations(view)?.default_location();
    let images = images_by_sku(&product.images, &product.details.image_variants);
    let zone = context.zone.iana_name().and_then(ShopZone::named).unwrap_or_default();
    let stamp = stamp(view, product.slug.as_str(), &product.content())?;
    let mut rows = Vec::new();
    for at in 0..product.variants.len().max(product.images.len()) {
        let stock = match (product.variants.get(at).filter(|variant| variant.details.tracks_stock), location)
        {
            (Some(variant), Some(location)) => {
                Some(view.get::<Stock>(&(variant.sku.clone(), location))?.unwrap_or_default())
            }
            _ => None,
        };
        let variant_images = product.variants.get(at).and_then(|variant| images.get(&variant.sku));
        let variant_images = variant_images.map(Vec::as_slice).unwrap_or_default();
        let shown = Shown {
            product: &product,
            at,
            kind: kind.as_deref(),
            category_titles: &titles,
            variant_images,
            stock,
            stamp: &stamp,
        };
        let mut cells = row(&shown, context.currency, &zone);
        cells.extend(context.fields.cells((at == 0).then_some(&product.details)));
        rows.push(cells);
    }
    Ok(rows)
}
