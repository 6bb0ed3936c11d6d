//! Finds a shop whose password is from before it covered the store API.

use shop::storefront::{Access, storefront};
use shopnode_api_types::cluster::FindingView;
use shopnode_gateway::App;
use storage::{Fault, View};

use super::rules::finding;

pub fn find(app: &App, view: &View<'_>) -> Result<Option<FindingView>, Fault> {
    let stored = storefront(view)?;
    let is_open = stored.settings.access == Access::Password && stored.locked_at.is_none();
    Ok((is_open && app.storefront.is_none()).then(|| {
        let cause = "the storefront is behind a password, but anybody can read the catalogue and order through the store \
                     API: if you sell through it, switch the storefront off, and otherwise set a new password once the \
                     upgrade is finalized";
        finding("store_api_open", None, cause.to_owned(), "shopctl explain store_api_open")
    }))
}
