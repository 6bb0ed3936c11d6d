//! The targets of log lines. Operators' filters and queries name them as `shopnode::gateway::steps`, whichever crate has the
//! code; `tracing` knows them by their module path, `shopnode_gateway::steps`.

use std::borrow::Cow;

/// Targets and their module paths, where `shopnode::NAME` is not `shopnode_NAME`.
const MOVED: [(&str, &str); 11] = [
    ("shopnode::api", "shopnode_app"),
    ("shopnode::commands", "shopnode::subcommands"),
    ("shopnode::config", "shopnode_base::config"),
    ("shopnode::gateway::storefront", "shopnode_gateway::upstream"),
    ("shopnode::integrations::mail", "shopnode_integrations::email"),
    ("shopnode::pages::answer", "shopnode_pages::response"),
    ("shopnode::peers", "shopnode_cluster::peers"),
    ("shopnode::replica", "shopnode_cluster::replica"),
    ("shopnode::workers::notifications", "shopnode_workers::email"),
    ("edge", "shopnode_proxy"),
    ("standins", "shopnode_fakes"),
];

/// Returns the target under which the lines of a module are written.
pub fn of_module(path: &str) -> Cow<'_, str> {
    let moved =
        MOVED.iter().find_map(|(target, module)| Some(format!("{target}{}", path.strip_prefix(module)?)));
    moved
        .or_else(|| Some(format!("shopnode::{}", path.strip_prefix("shopnode_")?)))
        .map_or(path.into(), Cow::Owned)
}

/// Returns the log filter with a copy of each directive for the module paths of its target. The copies come first, so that a
/// directive that names a module path itself overrides them.
pub fn with_modules(filter: &str) -> String {
    let mut copies = String::new();
    for directive in filter.split(',').map(str::trim) {
        let moved =
            MOVED.iter().filter_map(|(target, module)| Some((*module, directive.strip_prefix(target)?)));
        for (module, rest) in
            directive.strip_prefix("shopnode::").map(|rest| ("shopnode_", rest)).into_iter().chain(moved)
        {
            copies.extend([module, rest, ","]);
        }
    }
    copies + filter
}
