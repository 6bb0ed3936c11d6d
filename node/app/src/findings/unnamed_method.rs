//! Asks the owners before an upgrade gives the limits of an offline method to shoppers who name none.

use shop::order::queries::{Filter, list};
use shop::pagination::each;
use shop::payment::Provider;
use shop::settings::settings;
use shop::version::DEFAULT_METHOD_SINCE;
use shopnode_api_types::cluster::FindingView;
use storage::{Fault, View};

use super::rules::finding;

/// The number of the newest orders that are searched.
const ORDERS_CHECKED: usize = 200;

pub fn find(view: &View<'_>, active_version: u32) -> Result<Option<FindingView>, Fault> {
    if active_version >= DEFAULT_METHOD_SINCE || settings(view)?.offline_methods.is_empty() {
        return Ok(None);
    }
    let filter = Filter { newest_first: true, ..Filter::default() };
    let newest = each(|after, limit| list(view, filter, after, limit)).take(ORDERS_CHECKED);
    let newest = newest.collect::<Result<Vec<_>, _>>()?;
    let found = newest.iter().find(|(_, order)| {
        let mut manual = order.attempts.iter().filter(|attempt| attempt.provider == Provider::Manual);
        order.owner.is_none() && manual.any(|attempt| attempt.offline.is_none())
    });
    Ok(found.map(|(_, order)| {
        let cause = format!(
            "order {} pays later without an offline method: once the upgrade is finalized, such orders of guests and \
             customers must meet the limits of one of your methods",
            order.number
        );
        finding("offline_method_unnamed", None, cause, "shopctl explain offline_method_unnamed")
    }))
}
