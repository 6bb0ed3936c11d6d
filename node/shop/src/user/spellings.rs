//! `ada@bücher.example` and `ada@xn--bcher-kva.example` are one address. A record keeps the spelling that it was given, so
//! a lookup tries each.
//!
//! All functions take normalised addresses. Punycode (RFC 3492) is arithmetic without Unicode's tables, so apply may use it.

use idna::punycode;
use storage::{Fault, Read, ReadBytes};

use crate::ids::{ClientId, CustomerId};
use crate::user::CustomersByEmail;
use crate::version::EMAIL_SPELLINGS_SINCE;

const PREFIX: &str = "xn--";

/// Returns the address with its domain in ASCII, which is the same for all its spellings.
pub fn ascii_email(email: &str) -> String {
    with_labels(email, encode)
}

pub fn is_same_email(one: &str, other: &str) -> bool {
    if one.is_ascii() && other.is_ascii() { one == other } else { ascii_email(one) == ascii_email(other) }
}

/// Returns the spellings of an address, the given one first.
pub fn spellings(email: &str) -> Vec<String> {
    let mut all = vec![email.to_owned()];
    if !email.is_ascii() || email.contains(PREFIX) {
        for other in [with_labels(email, decode), ascii_email(email)] {
            if !all.contains(&other) {
                all.push(other);
            }
        }
    }
    all
}

/// As [`is_same_email`], for apply.
pub(crate) fn is_same_email_at(one: &str, other: &str, active_version: u32) -> bool {
    if active_version >= EMAIL_SPELLINGS_SINCE { is_same_email(one, other) } else { one == other }
}

/// As [`spellings`], for apply.
pub(crate) fn spellings_at(email: &str, active_version: u32) -> Vec<String> {
    if active_version >= EMAIL_SPELLINGS_SINCE { spellings(email) } else { vec![email.to_owned()] }
}

/// Returns the owner's customer who has or reserves an address. If an earlier version has made a customer for each spelling,
/// the exact one wins, so that both can still sign in.
pub fn holder_of(
    read: &dyn ReadBytes,
    email: &str,
    owner: Option<ClientId>,
    active_version: u32,
) -> Result<Option<CustomerId>, Fault> {
    for spelling in spellings_at(email, active_version) {
        if let Some(id) = read.get::<CustomersByEmail>(&(spelling, owner))? {
            return Ok(Some(id));
        }
    }
    Ok(None)
}

fn with_labels(email: &str, convert: fn(&str) -> Option<String>) -> String {
    let Some((local, domain)) = email.rsplit_once('@') else { return email.to_owned() };
    let labels = domain.split('.').map(|label| convert(label).unwrap_or_else(|| label.to_owned()));
    format!("{local}@{}", Vec::from_iter(labels).join("."))
}

fn encode(label: &str) -> Option<String> {
    if label.is_ascii() { None } else { Some(format!("{PREFIX}{}", punycode::encode_str(label)?)) }
}

/// A label that does not encode back to itself names another domain.
fn decode(label: &str) -> Option<String> {
    let decoded = punycode::decode_to_string(label.strip_prefix(PREFIX)?)?;
    (encode(&decoded)? == label).then_some(decoded)
}

#[cfg(test)]
mod tests {
    use super::{is_same_email, spellings, spellings_at};

    #[test]
    fn only_the_domain_has_another_spelling() {
        let unicode = "jörg@mail.bücher.example";
        let ascii = "jörg@mail.xn--bcher-kva.example";
        assert_eq!(spellings(unicode), [unicode, ascii]);
        assert_eq!(spellings(ascii), [ascii, unicode]);
        assert_eq!(spellings_at(ascii, 9), [ascii]);
        for alone in ["", "ada@example.com", "xn--bcher-kva@example.com", "ada@xn--example-.com"] {
            assert_eq!(spellings(alone), [alone]);
        }
        assert!(is_same_email(unicode, ascii) && !is_same_email("a@straße.de", "a@strasse.de"));
    }
}
