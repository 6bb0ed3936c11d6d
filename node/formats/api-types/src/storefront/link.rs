//! URLs that pages link or redirect to.

use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use shop::detail;
use shop::input::refused;

use crate::Checks;

const MAX_URL_BYTES: usize = 2_048;
/// Browsers read a backslash as a slash, so `/\example.com` would lead to another site.
const ESCAPED: &AsciiSet = &CONTROLS.add(b' ').add(b'"').add(b'<').add(b'>').add(b'\\').add(b'`');

/// Returns a path of the shop, or a URL that starts with one of `schemes`, in a form that a header can carry.
pub fn read_url(checks: &mut Checks, pointer: &str, typed: &str, schemes: &[&str]) -> String {
    let typed = typed.trim();
    let with_scheme = |scheme: &&str| {
        let rest = after(typed, scheme).filter(|rest| !rest.is_empty() && !rest.starts_with('/'))?;
        Some(format!("{scheme}{}", if *scheme == "tel:" { rest.replace(' ', "") } else { rest.to_owned() }))
    };
    let is_local = typed.starts_with('/') && !typed.starts_with("//") && !typed.starts_with("/\\");
    let url = if is_local { Some(typed.to_owned()) } else { schemes.iter().find_map(with_scheme) };
    let Some(url) = url.filter(|url| !url.contains(char::is_control)) else {
        let expected = detail!(
            "expected a path such as /pages/about, or a full URL ({schemes})",
            schemes = schemes.join(", ")
        );
        checks.fail(pointer, refused(typed, expected));
        return String::new();
    };
    let url = utf8_percent_encode(&url, ESCAPED).to_string();
    checks.length(pointer, url.len(), 1..=MAX_URL_BYTES, "bytes");
    url
}

/// Returns what follows a scheme, which may be in upper case.
pub(super) fn after<'a>(url: &'a str, scheme: &str) -> Option<&'a str> {
    let (start, rest) = url.split_at_checked(scheme.len())?;
    start.eq_ignore_ascii_case(scheme).then_some(rest)
}
