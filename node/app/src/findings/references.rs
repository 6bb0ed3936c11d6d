//! Finds promotions, areas and links that name something which the shop does not have.

use shop::Timestamp;
use shop::catalog::{Categories, OldSlugs, Products, ProductsBySlug, Skus, Slug};
use shop::pricing::promotion::{Promotion, Promotions};
use shop::pricing::shipping::{Shipping, ShippingTable};
use shop::pricing::tax::{Tax, TaxTable};
use shop::providers::{Connection, connections};
use shop::storefront::{Pages, redirect, storefront};
use shopnode_api_types::cluster::FindingView;
use shopnode_api_types::storefront::redirect_key;
use storage::{Fault, Read, Span, View};

use super::pricing::finding;

/// Returns the first such promotion, area and link.
pub(super) fn find(view: &View<'_>, now: Timestamp) -> Result<Vec<FindingView>, Fault> {
    let broken = |subject: &str, cause| FindingView {
        subject: Some(subject.to_owned()),
        ..finding("reference_broken", cause, "shopctl explain reference_broken")
    };
    let mut findings = Vec::new();
    let shipping = view.get::<Shipping>(&())?.unwrap_or_default();
    for entry in view.scan::<Promotions>(Span::all()) {
        let (name, promotion) = entry?;
        if !promotion.paused
            && promotion.until.is_none_or(|until| now < until)
            && let Some(missing) = missing_in(view, &promotion, &shipping)?
        {
            findings.push(broken(
                name.as_str(),
                format!("promotion {name} names {missing}, which does not exist"),
            ));
            break;
        }
    }
    let tax = view.get::<Tax>(&())?;
    let zones = shipping.methods.iter().flat_map(|method| &method.zone);
    for area in zones.chain(tax.iter().flat_map(TaxTable::areas)) {
        if let Some(cause) = area.why_unmatched(view)? {
            findings
                .push(broken(area.to_string().as_str(), format!("in the shipping or tax settings, {cause}")));
            break;
        }
    }
    let settings = storefront(view)?.settings;
    let menus = settings.menus.entries().into_iter().filter_map(|(_, url)| url);
    let home = settings.home.iter().filter_map(|section| section.link.as_ref()).map(|link| &link.url);
    for url in menus.chain(home) {
        if leads_nowhere(view, url)? {
            findings.push(broken(
                url.as_str(),
                format!("a menu or the home page links to {url}, which does not exist"),
            ));
            break;
        }
    }
    Ok(findings)
}

fn missing_in(
    view: &View<'_>,
    promotion: &Promotion,
    shipping: &ShippingTable,
) -> Result<Option<String>, Fault> {
    for goods in promotion.selections() {
        for sku in &goods.skus {
            if !view.contains::<Skus>(sku)? {
                return Ok(Some(format!("the SKU {sku}")));
            }
        }
        for slug in &goods.categories {
            let is_built_in = slug.as_str() == "all";
            if !is_built_in && !view.contains::<Categories>(slug)? {
                return Ok(Some(format!("the category {slug}")));
            }
        }
    }
    let is_gone = |name: &&Slug| shipping.methods.iter().all(|method| method.name != **name);
    let Some(name) = promotion.shipping_methods.iter().find(is_gone) else { return Ok(None) };
    // Only an extension knows the names of its rates.
    let may_be_live = connections(view)?.iter().any(Connection::has_offered_rates);
    Ok((!may_be_live).then(|| format!("the shipping method {name}")))
}

/// Returns whether a link names a page, collection or product that does not exist.
///
/// # Errors
/// When the state cannot be read.
pub fn leads_nowhere(view: &View<'_>, url: &str) -> Result<bool, Fault> {
    let path = redirect_key(url);
    let Some((kind, Ok(slug))) = path.rsplit_once('/').map(|(kind, name)| (kind, name.parse::<Slug>()))
    else {
        return Ok(false);
    };
    let exists = match kind {
        "/pages" => view.contains::<Pages>(&slug)?,
        "/collections" => slug.as_str() == "all" || view.contains::<Categories>(&slug)?,
        "/products" => {
            view.contains::<ProductsBySlug>(&slug)?
                || view.get::<OldSlugs>(&slug)?.map_or(Ok(false), |id| view.contains::<Products>(&id))?
        }
        _ => true,
    };
    Ok(!exists && redirect(view, &path)?.is_none())
}
