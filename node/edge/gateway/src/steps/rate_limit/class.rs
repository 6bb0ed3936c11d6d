//! Decides which limit applies to a request.

use http::Method;

const ASSET_EXTENSIONS: [&str; 13] =
    ["avif", "css", "gif", "ico", "jpeg", "jpg", "js", "mjs", "png", "svg", "webp", "woff", "woff2"];

/// A class of routes with a limit of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RouteClass {
    Read,
    /// The images, styles, scripts and fonts that a page loads.
    Asset,
    Write,
    /// Routes that place orders or pay for them.
    Order,
    /// Routes that issue access tokens, mail sign-in codes or open sessions.
    Auth,
    Admin,
    Hook,
    /// Probes and documents. Other callers must not use up the limit of a load balancer.
    Unlimited,
}

impl RouteClass {
    /// Returns the class by method and path alone, because the limit comes before routing.
    pub fn of(method: &Method, path: &str) -> Self {
        let reads = method == Method::GET || method == Method::HEAD;
        if path.starts_with("/admin/") {
            Self::Admin
        } else if path == "/oauth/userinfo" {
            // An app's server asks here for everybody who signs in. In `Auth` it would use up its own limit for failures.
            Self::Read
        } else if path.starts_with("/oauth/")
            || (method == Method::POST
                && (path.starts_with("/store/v1/session") || path.starts_with("/login")))
        {
            Self::Auth
        } else if path.starts_with("/hooks/") {
            Self::Hook
        } else if matches!(path, "/livez" | "/readyz" | "/metrics" | "/openapi.json") {
            Self::Unlimited
        } else if reads && is_asset(path) {
            Self::Asset
        } else if reads {
            Self::Read
        } else if path == "/store/v1/orders"
            || path.ends_with("/place")
            || path.ends_with("/payment-attempts")
        {
            Self::Order
        } else {
            Self::Write
        }
    }
}

/// Returns whether a path is that of an asset, or of a directory of them. Header fields cannot tell, because a bot chooses them.
pub fn is_asset(path: &str) -> bool {
    let is_within = |directory: &str| {
        path.strip_prefix(directory).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    };
    if is_within("/store") {
        return is_within("/store/v1/images") || is_within("/store/v1/media");
    }
    // A merchant's own storefront has directories of its own.
    let extension = path.rsplit_once('.').map_or("", |(_, extension)| extension);
    is_within("/assets") || ASSET_EXTENSIONS.contains(&extension)
}

#[cfg(test)]
mod tests {
    use http::Method;

    use super::RouteClass;

    #[test]
    fn money_and_secrets_have_classes_of_their_own() {
        let check =
            |method: Method, path: &str, expect| assert_eq!(RouteClass::of(&method, path), expect, "{path}");
        check(Method::GET, "/store/v1/products", RouteClass::Read);
        check(Method::POST, "/store/v1/orders", RouteClass::Order);
        check(Method::GET, "/store/v1/orders", RouteClass::Read);
        check(Method::POST, "/store/v1/carts/car_1/place", RouteClass::Order);
        check(Method::POST, "/store/v1/orders/ord_1/payment-attempts", RouteClass::Order);
        check(Method::POST, "/store/v1/carts", RouteClass::Write);
        check(Method::POST, "/oauth/token", RouteClass::Auth);
        check(Method::POST, "/oauth/userinfo", RouteClass::Read);
        check(Method::POST, "/store/v1/session/code", RouteClass::Auth);
        check(Method::DELETE, "/store/v1/session", RouteClass::Write);
        check(Method::POST, "/login/code", RouteClass::Auth);
        check(Method::GET, "/login", RouteClass::Read);
        check(Method::POST, "/admin/v1/products", RouteClass::Admin);
        check(Method::POST, "/hooks/stripe", RouteClass::Hook);
        check(Method::GET, "/livez", RouteClass::Unlimited);
    }
}
