//! What a new shop has yet to set up. Nothing is stored: each step is read from the state.

use serde::Serialize;
use shop::catalog::{self, Backorder, Status, Variant};
use shop::ids::{ProductId, VariantId};
use shop::inventory::queries::stock_of;
use shop::order;
use shop::pricing::shipping::Shipping;
use shop::pricing::tax::Tax;
use shop::storefront::{Access, storefront};
use shop::user::Scope;
use shopnode_app::providers::setup;
use shopnode_gateway::Problem;
use storage::{Fault, Read, View};

use crate::kit::Page;

/// A shop with this many orders is set up as its owner wants it, such as without tax or with another storefront.
const ESTABLISHED_ORDERS: usize = 10;
/// The most products in which something to order is looked for.
const MAX_TRIED: usize = 20;

/// Returns the name of each step that the member can see, and whether it is done. It is empty once the shop is set up.
pub async fn steps(page: &Page) -> Result<Vec<(&'static str, bool)>, Problem> {
    let (providers, scopes) = (setup(&page.call.app)?, page.call.principal.scopes());
    let read = page.call.app.read_local(move |view| {
        let orders = order::queries::list(view, order::queries::Filter::default(), None, ESTABLISHED_ORDERS)?;
        let (orders, storefront) = (orders.items.len(), storefront(view)?.settings);
        let has_product = !catalog::products(view, &published(), None, 1)?.items.is_empty();
        let has_shipping = view.get::<Shipping>(&())?.is_some_and(|table| !table.methods.is_empty());
        let all = [
            ("shop", Scope::SettingsWrite, storefront.identity.address.is_some()),
            ("product", Scope::CatalogWrite, has_product),
            ("shipping", Scope::SettingsWrite, has_shipping),
            ("tax", Scope::SettingsWrite, view.contains::<Tax>(&())?),
            ("payments", Scope::SettingsWrite, providers.has_payments),
            ("email", Scope::SettingsWrite, providers.has_email),
            ("order", Scope::OrdersRead, orders > 0),
            ("open", Scope::SettingsWrite, storefront.access == Access::Open),
        ];
        let own = all.into_iter().filter(|(_, scope, _)| scopes.allows(*scope));
        let steps: Vec<_> = own.map(|(name, _, is_done)| (name, is_done)).collect();
        let is_set_up = orders >= ESTABLISHED_ORDERS || steps.iter().all(|(_, is_done)| *is_done);
        Ok(if is_set_up { Vec::new() } else { steps })
    });
    Ok(read.await?.value)
}

/// The fields of the storefront's form that adds an item to the cart.
#[derive(Serialize)]
pub struct Sample {
    product: ProductId,
    variant: VariantId,
}

/// Returns something that can be ordered in the storefront now.
pub async fn sample(page: &Page) -> Result<Option<Sample>, Problem> {
    let (currency, is_built_in) = (page.settings.currency, page.call.app.storefront.is_none());
    let read = page.call.app.read_local(move |view| {
        if !is_built_in || storefront(view)?.settings.access == Access::Off {
            return Ok(None);
        }
        for (id, product) in catalog::products(view, &published(), None, MAX_TRIED)?.items {
            for variant in product.variants.iter().take(MAX_TRIED) {
                if variant.prices.iter().any(|price| price.currency == currency)
                    && is_in_stock(view, variant)?
                {
                    return Ok(Some(Sample { product: id, variant: variant.id }));
                }
            }
        }
        Ok(None)
    });
    Ok(read.await?.value)
}

fn published() -> catalog::Filter {
    catalog::Filter { status: Some(Status::Published), ..catalog::Filter::default() }
}

fn is_in_stock(view: &View<'_>, variant: &Variant) -> Result<bool, Fault> {
    Ok(!variant.details.tracks_stock
        || variant.backorder == Backorder::Allow
        || stock_of(view, &variant.sku)?.iter().any(|level| level.row.available() > 0))
}
