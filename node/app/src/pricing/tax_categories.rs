//! Finds the tax categories that variants and shipping methods have.

use std::collections::BTreeSet;

use shop::catalog::Slug;
use shop::pricing::shipping::Shipping;
use shopnode_gateway::{App, Problem};
use storage::Read;

use super::survey::survey;

/// Returns the categories in use, as this node knows them.
///
/// # Errors
/// As [`App::read_local`].
pub async fn used_tax_categories(app: &App) -> Result<BTreeSet<Slug>, Problem> {
    let mut categories = survey(app).await?.tax_categories;
    let shipping = app.read_now(|view| Ok(view.get::<Shipping>(&())?))?.value.unwrap_or_default();
    categories.extend(shipping.methods.into_iter().filter_map(|method| method.tax_category));
    Ok(categories)
}
