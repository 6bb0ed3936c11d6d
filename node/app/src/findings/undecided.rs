//! Finds a shop that sells although nobody has decided on shipping or tax.

use shop::order::queries::{Filter, list};
use shop::pricing::tax::Tax;
use shop::settings::{SetupStep, settings};
use shop::storefront::{Access, storefront};
use shopnode_api_types::cluster::FindingView;
use storage::{Fault, Read, View};

use super::rules::finding;
use crate::setup::is_shipping_undecided;

/// The number of the newest orders that are searched for a real one.
const ORDERS_CHECKED: usize = 20;

/// A merchant's own storefront has no password that could wait for the decision.
pub fn tax(view: &View<'_>, has_own_storefront: bool) -> Result<Option<FindingView>, Fault> {
    if view.contains::<Tax>(&())? || settings(view)?.skipped_setup_steps.contains(&SetupStep::Tax) {
        return Ok(None);
    }
    let filter = Filter { newest_first: true, ..Filter::default() };
    let newest = list(view, filter, None, ORDERS_CHECKED)?.items;
    if !has_own_storefront && newest.iter().all(|(_, order)| order.is_test()) {
        return Ok(None);
    }
    let cause = "the shop charges no tax, and nobody has chosen that";
    Ok(Some(finding("tax_undecided", None, cause.to_owned(), "shopctl explain tax_undecided")))
}

pub fn shipping(view: &View<'_>) -> Result<Option<FindingView>, Fault> {
    if storefront(view)?.settings.access != Access::Open || !is_shipping_undecided(view)? {
        return Ok(None);
    }
    let cause = "the storefront is open and has no shipping method, so it ships to every country for free";
    Ok(Some(finding("shipping_undecided", None, cause.to_owned(), "shopctl explain shipping_undecided")))
}
