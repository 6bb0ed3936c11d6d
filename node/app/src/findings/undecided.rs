//! Finds a shop that sells although nobody has decided on shipping or tax.

use shop::storefront::{Access, storefront};
use shopnode_api_types::cluster::FindingView;
use storage::{Fault, View};

use super::rules::finding;
use crate::setup::is_shipping_undecided;

pub fn shipping(view: &View<'_>) -> Result<Option<FindingView>, Fault> {
    if storefront(view)?.settings.access != Access::Open || !is_shipping_undecided(view)? {
        return Ok(None);
    }
    let cause = "the storefront is open and has no shipping method, so it ships to every country for free";
    Ok(Some(finding("shipping_undecided", None, cause.to_owned(), "shopctl explain shipping_undecided")))
}
