//! Range requests (RFC 9110, section 14): a browser resumes an interrupted image download.

use std::ops::Range;

use http::HeaderMap;
use http::header::{IF_RANGE, RANGE};

/// Returns the bytes that a request wants of a body with this tag and length. `None` means the whole body. Several parts, and
/// parts that are not there, are answered with the whole body, too: a server may ignore the field (section 14.2).
pub fn wanted_bytes(request: &HeaderMap, tag: &str, length: u64) -> Option<Range<u64>> {
    // A part of another version would not fit to what the client has (section 13.1.5).
    if request.get(IF_RANGE).is_some_and(|known| known != tag) {
        return None;
    }
    let (unit, part) = request.get(RANGE)?.to_str().ok()?.split_once('=')?;
    let wanted = match part.trim().split_once('-')? {
        ("", last) => length.saturating_sub(number(last)?)..length,
        (first, "") => number(first)?..length,
        (first, last) => number(first)?..number(last)?.saturating_add(1).min(length),
    };
    (unit.eq_ignore_ascii_case("bytes") && wanted.start < wanted.end).then_some(wanted)
}

fn number(text: &str) -> Option<u64> {
    text.bytes().all(|byte| byte.is_ascii_digit()).then(|| text.parse().ok())?
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;

    use super::wanted_bytes;

    #[test]
    fn one_part_or_all() {
        let check = |range: &str, if_range: Option<&str>, expect: Option<(u64, u64)>| {
            let mut headers = HeaderMap::new();
            headers.insert("range", range.parse().unwrap());
            if let Some(tag) = if_range {
                headers.insert("if-range", tag.parse().unwrap());
            }
            let wanted = wanted_bytes(&headers, "\"a\"", 10).map(|wanted| (wanted.start, wanted.end));
            assert_eq!(wanted, expect, "{range} {if_range:?}");
        };
        check("bytes=0-3", None, Some((0, 4)));
        check("Bytes=4-", None, Some((4, 10)));
        check("bytes=-3", None, Some((7, 10)));
        check("bytes=-30", None, Some((0, 10)));
        check("bytes=8-99", None, Some((8, 10)));
        check("bytes=4-", Some("\"a\""), Some((4, 10)));
        check("bytes=4-", Some("\"b\""), None);
        check("bytes=4-", Some("W/\"a\""), None);
        for whole in [
            "bytes=10-",
            "bytes=3-2",
            "bytes=-0",
            "bytes=0-1,3-4",
            "bytes=+1-2",
            "lines=1-2",
            "4-",
            "bytes=-",
        ] {
            check(whole, None, None);
        }
        assert_eq!(wanted_bytes(&HeaderMap::new(), "\"a\"", 10), None);
    }
}
