//! The cookies of the storefront and the console (RFC 6265). Their names begin with `__Host-`, so browsers accept them only from
//! this host, and only over a secure connection. [`local_cookies`](crate::steps::local_cookies) has the exception.

use http::header::{COOKIE, HOST, HeaderMap, HeaderName, HeaderValue, ORIGIN};
use shop::Code;
use shopnode_base::config::Http;

use super::host;
use super::problem::Problem;
use crate::steps::console_host::is_console_host;

/// The cookie with a customer's session token.
pub const SESSION: &str = "__Host-shop";
/// The cookie with the device token of a browser that has signed in before. Only a sign-in replaces it.
pub const DEVICE: &str = "__Host-device";
/// The cookie with the device token of a browser that has requested a code.
pub const SIGN_IN: &str = "__Host-sign-in";
/// The cookie with the session token of a staff member.
pub const STAFF: &str = "__Host-staff";
/// The cookie with the device token of a browser in which a staff member has signed in before.
pub const STAFF_DEVICE: &str = "__Host-staff-device";
/// The cookie of a browser that has requested a challenge for a passkey.
pub const PASSKEY: &str = "__Host-passkey";
/// The cookie of a browser that signs in at the outside provider.
pub const PROVIDER: &str = "__Host-provider";
/// The cookie with an account at the outside provider that is no customer's yet.
pub const LINK: &str = "__Host-link";
/// The cookie of a browser in which a staff member signs in at the company's provider.
pub const STAFF_PROVIDER: &str = "__Host-staff-provider";
/// The cookie with a visitor's ticket of the waiting room.
pub const TICKET: &str = "__Host-ticket";

/// The cookies of the built-in storefront: the cart's id and token, the number of its units, the chosen currency, the
/// proof that the visitor knows the storefront's password, and the token of a theme's preview.
pub const CART: &str = "__Host-shop-cart";
pub const CART_UNITS: &str = "__Host-shop-units";
pub const CURRENCY: &str = "__Host-shop-currency";
pub const PASS: &str = "__Host-shop-pass";
pub const PREVIEW: &str = "__Host-shop-preview";
/// The cookie with the visitor's consent to third-party services.
pub const CONSENT: &str = "__Host-shop-consent";
/// The cookies with the link of an order whose purchase those services are to count, and with the order that they counted last.
pub const PURCHASE: &str = "__Host-shop-purchase";
pub const REPORTED: &str = "__Host-shop-reported";
/// The cookie with the ids of the orders that the shop reports to Meta, so that a withdrawal of consent finds them.
pub const TRACKED: &str = "__Host-shop-tracked";
/// The cookie with which a staff member sees a closed storefront, if the console has its own host.
pub const STAFF_PASS: &str = "__Host-shop-staff-pass";
/// The cookie with the language of the storefront's page from which a customer came to the account or the sign-in.
pub const LANGUAGE: &str = "__Host-shop-language";
/// The cookie with the discount codes of a link, until the checkout keeps them with the cart.
pub const DISCOUNT: &str = "__Host-shop-discount";
/// The cookie with the log index of what a shopper last changed or saw.
pub const INDEX: &str = "__Host-shop-index";

/// The cookies that a storefront behind this node neither sees nor sets.
pub const OWN: [&str; 10] =
    [SESSION, DEVICE, SIGN_IN, STAFF, STAFF_DEVICE, PASSKEY, PROVIDER, LINK, STAFF_PROVIDER, TICKET];

pub(crate) const FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");

/// Returns the value of a cookie, or `None` if the request has the cookie twice. An attacker may have set one of the two.
pub fn cookie<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    // As bytes, because other cookies in the same field may have any encoding.
    let fields = headers.get_all(COOKIE).iter();
    let pairs = fields.flat_map(|field| field.as_bytes().split(|byte| *byte == b';'));
    let mut values =
        pairs.filter_map(|pair| pair.trim_ascii().strip_prefix(name.as_bytes())?.strip_prefix(b"="));
    let value = values.next().filter(|value| value.is_ascii() && values.next().is_none())?;
    std::str::from_utf8(value).ok()
}

/// Returns the value of `Set-Cookie`. With an age of 0 the browser deletes the cookie. `value` is a token: letters, digits, `-`
/// and `_`.
pub fn set_cookie(name: &str, value: &str, max_age_s: u64) -> Result<HeaderValue, Problem> {
    written(format!("{name}={value}; Path=/; Max-Age={max_age_s}; Secure; HttpOnly; SameSite=Lax"))
}

/// As [`set_cookie`], for a value that is no secret and that scripts read.
pub fn set_readable_cookie(name: &str, value: &str, max_age_s: u64) -> Result<HeaderValue, Problem> {
    written(format!("{name}={value}; Path=/; Max-Age={max_age_s}; Secure; SameSite=Lax"))
}

fn written(text: String) -> Result<HeaderValue, Problem> {
    HeaderValue::try_from(text).map_err(|_| Problem::new(Code::Internal, "a cookie could not be written"))
}

/// Rejects a change that a page of another site sent with this shop's cookies.
///
/// # Errors
/// `cross_site` when neither `Sec-Fetch-Site` (Fetch Metadata) nor `Origin` (RFC 6454) shows that the page is the shop's own.
pub fn refuse_cross_site(http: &Http, headers: &HeaderMap) -> Result<(), Problem> {
    let is = |name: &HeaderName, expected: &str| headers.get(name).is_some_and(|found| found == expected);
    let own = if is_console_host(http, headers) { &http.console_url } else { &http.public_url };
    let origin = own.as_ref().map(|url| url.origin().ascii_serialization());
    if is(&FETCH_SITE, "same-origin") || origin.is_some_and(|origin| is(&ORIGIN, &origin)) {
        return Ok(());
    }
    // Safari sends `Sec-Fetch-Site` only from 16.4, and a shop may have other names than its public one.
    if !headers.contains_key(FETCH_SITE) && is_origin_the_host(headers) {
        return Ok(());
    }
    Err(Problem::new(
        Code::CrossSite,
        "a write request authenticated by cookie requires `Sec-Fetch-Site: same-origin` or the shop's \
         `Origin`",
    ))
}

/// A page on plain HTTP counts only on a loopback host. Elsewhere, anybody on the network could have written it.
fn is_origin_the_host(headers: &HeaderMap) -> bool {
    let origin = headers.get(ORIGIN).and_then(|origin| origin.to_str().ok()).unwrap_or_default();
    let local = origin.strip_prefix("http://").filter(|_| host::is_loopback(host::of_url(origin)));
    let authority = origin.strip_prefix("https://").or(local);
    authority.zip(headers.get(HOST)).is_some_and(|(authority, host)| host == authority)
}

/// As [`refuse_cross_site`], for a request that asks for staff's cookie.
///
/// # Errors
/// `cross_site`, also on a host where that cookie does not count.
pub fn refuse_outside_console(http: &Http, headers: &HeaderMap) -> Result<(), Problem> {
    match http.console_origin().filter(|_| !is_console_host(http, headers)) {
        Some(console) => {
            Err(Problem::new(Code::CrossSite, format!("staff get a session cookie only at {console}")))
        }
        None => refuse_cross_site(http, headers),
    }
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;
    use http::header::COOKIE;
    use shopnode_base::config::Http;

    use super::{cookie, refuse_cross_site, set_cookie};

    #[test]
    fn a_cookie_is_read_if_there_is_one_of_its_name() {
        let check = |fields: &[&str], expect: Option<&str>| {
            let mut headers = HeaderMap::new();
            for field in fields {
                headers.append(COOKIE, http::HeaderValue::from_bytes(field.as_bytes()).unwrap());
            }
            assert_eq!(cookie(&headers, "a"), expect, "{fields:?}");
        };
        check(&["a=1"], Some("1"));
        check(&["b=2; a=1;c"], Some("1"));
        check(&["b=2", "a=1=2"], Some("1=2"));
        check(&["a="], Some(""));
        for none in
            [&["a=1; a=1"][..], &["a=1", "a=2"], &["aa=1"], &["A=1"], &["a"], &[";;="], &["a=\u{e9}"], &[]]
        {
            check(none, None);
        }
    }

    #[test]
    fn a_change_comes_from_the_shop_s_own_pages() {
        let http =
            Http { public_url: Some("https://shop.example/store/".parse().unwrap()), ..Http::default() };
        let check = |fields: &[(&'static str, &str)], expect: bool| {
            let mut headers = HeaderMap::new();
            for (name, value) in fields {
                headers.insert(*name, value.parse().unwrap());
            }
            assert_eq!(refuse_cross_site(&http, &headers).is_ok(), expect, "{fields:?}");
        };
        check(&[("sec-fetch-site", "same-origin")], true);
        check(&[("origin", "https://shop.example")], true);
        check(&[], false);
        check(&[("sec-fetch-site", "same-site"), ("origin", "https://evil.shop.example")], false);
        check(&[("sec-fetch-site", "none")], false);
        check(&[("origin", "http://shop.example")], false);
        check(&[("origin", "null")], false);
        check(&[("host", "www.shop.example"), ("origin", "https://www.shop.example")], true);
        check(&[("host", "www.shop.example"), ("origin", "http://www.shop.example")], false);
        check(&[("host", "www.shop.example"), ("origin", "https://evil.example")], false);
        check(&[("host", "localhost:8080"), ("origin", "http://localhost:8080")], true);
        check(&[("host", "localhost:8080"), ("origin", "http://localhost:3000")], false);
        check(
            &[("host", "localhost"), ("origin", "http://localhost"), ("sec-fetch-site", "cross-site")],
            false,
        );
    }

    #[test]
    fn a_cookie_is_for_this_host_and_no_script() {
        let field = set_cookie("__Host-a", "x", 60).unwrap();
        assert_eq!(field, "__Host-a=x; Path=/; Max-Age=60; Secure; HttpOnly; SameSite=Lax");
        assert!(set_cookie("__Host-a", "x\r\ny", 60).is_err());
    }
}
