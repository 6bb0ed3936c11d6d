//! Shopify's paths, and earlier ones, for pages that have another path here. They are no routes, so that the merchant's redirects come first.

use http::Uri;
use percent_encoding::percent_decode_str;
use shopnode_gateway::visit::split_language;
use shopnode_theme::format::encoded;

use super::visit::Visit;
use crate::form::parameter;
use crate::response::local_path;

/// Returns where a path that has no route leads.
pub fn target(visit: &Visit, uri: &Uri) -> Option<String> {
    let segments = Vec::from_iter(visit.path.split('/').skip(1));
    // The account's paths have no prefix for the language.
    let language = |separator: char| {
        visit.frame.root.strip_prefix('/').map(|tag| format!("{separator}language={tag}")).unwrap_or_default()
    };
    Some(match segments[..] {
        // One form signs in and creates an account, and there is no password to recover.
        ["account", "login" | "register" | "recover" | "reset" | "activate", ..]
        | ["customer_authentication", "login"] => {
            let next =
                ["return_url", "return_to", "checkout_url"].into_iter().find_map(|name| parameter(uri, name));
            match next.as_deref().and_then(local_path) {
                Some(next) => format!("/login?next={}{}", encoded(next), language('&')),
                None => format!("/login{}", language('?')),
            }
        }
        // Another site's link must not sign anybody out, so it leads to the button.
        ["account"] | ["account", "logout"] => format!("/account{}", language('?')),
        ["account", "addresses"] => format!("/account/addresses{}", language('?')),
        ["account", "orders", ..] => format!("/account/orders{}", language('?')),
        // As in "Filter collections by tag" on shopify.dev.
        ["collections", slug, tags] => {
            let pairs = tags
                .split('+')
                .map(|tag| format!("tag={}", encoded(&percent_decode_str(tag).decode_utf8_lossy())));
            let query = Vec::from_iter(pairs.chain(uri.query().map(str::to_owned))).join("&");
            visit.frame.link(&format!("/collections/{slug}?{query}"))
        }
        // A link into a language that the shop no longer has.
        [
            _,
            "orders" | "products" | "collections" | "pages" | "blogs" | "policies" | "cart" | "checkout"
            | "withdrawal",
            ..,
        ] => {
            let (language, rest) = split_language(&visit.path);
            language?;
            visit.frame.link(rest) + &uri.query().map(|query| format!("?{query}")).unwrap_or_default()
        }
        _ => return None,
    })
}
