//! Finds a storefront in which anyone can pay with Stripe's public test cards.

use shop::storefront::{Access, storefront};
use shopnode_api_types::cluster::FindingView;
use storage::{Fault, View};

use super::rules::finding;

/// The caller has checked that the shop has a test key.
pub fn find(view: &View<'_>, is_configured: bool) -> Result<Option<FindingView>, Fault> {
    Ok((storefront(view)?.settings.access == Access::Open).then(|| {
        let cause =
            "the storefront is open, but Stripe has a test key: test cards pay, and real cards do not";
        let command =
            if is_configured { "shopctl config get payments.stripe" } else { "shopctl stripe connect" };
        finding("stripe_test_key", None, cause.to_owned(), command)
    }))
}
