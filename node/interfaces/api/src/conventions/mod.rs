//! What all operations have in common, so that no handler can forget it: `If-Match` and `limit`.

mod if_match;
mod paging;
mod resources;

use http::Uri;
use shop::Code;
use shopnode_gateway::Problem;
use shopnode_operations::Route;

use crate::adapter::Handler;

/// Wraps a handler in the conventions that apply to its operation.
pub fn around(route: Route, mut handler: Handler) -> Handler {
    if route.honours_if_match() && !route.policy.compares_revision() {
        handler = if_match::checked(route.path, handler);
    }
    if resources::needs_tag(route) {
        handler = if_match::tagged(route.path, handler);
    }
    if route.policy.is_whole_list {
        handler = paging::paged(handler);
    }
    handler
}

fn with_query(uri: &Uri, pairs: &[(String, String)]) -> Result<Uri, Problem> {
    let target = format!("{}?{}", uri.path(), shopnode_gateway::form_text(pairs));
    target.parse().map_err(|_| Problem::new(Code::InvalidParameter, "the query is too long"))
}
