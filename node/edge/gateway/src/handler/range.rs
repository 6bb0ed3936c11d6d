//! Range requests (RFC 9110, section 14): a browser resumes an interrupted download.

use std::ops::Range;

use axum::response::Response;
use http::header::{ACCEPT_RANGES, CONTENT_LENGTH, CONTENT_RANGE, IF_RANGE, RANGE, X_CONTENT_TYPE_OPTIONS};
use http::{HeaderMap, HeaderValue, Method, StatusCode};
use shop::Code;

use super::call::Call;
use super::conditional::tagged;
use super::problem::Problem;

/// Returns the head of the response for a file with this tag and length, and the bytes that its body must have unless its
/// status is 304.
///
/// # Errors
/// As [`tagged`].
pub fn ranged(call: &Call, tag: &str, length: u64) -> Result<(Response, Range<u64>), Problem> {
    // The field is for GET alone (section 14.2).
    let part = wanted_bytes(&call.headers, tag, length).filter(|_| call.method == Method::GET);
    let sent = part.clone().unwrap_or(0..length);
    let mut response = Response::default();
    let headers = response.headers_mut();
    headers.insert(CONTENT_LENGTH, HeaderValue::from(sent.end - sent.start));
    headers.insert(ACCEPT_RANGES, HeaderValue::from_static("bytes"));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    let mut response = tagged(response, tag, &call.headers)?;
    if part.is_some() && response.status() == StatusCode::OK {
        *response.status_mut() = StatusCode::PARTIAL_CONTENT;
        if let Ok(range) = HeaderValue::try_from(format!("bytes {}-{}/{length}", sent.start, sent.end - 1)) {
            response.headers_mut().insert(CONTENT_RANGE, range);
        }
    }
    Ok((response, sent))
}

/// Rejects a range that has no byte of the body (section 15.5.17), so that a client with the whole file does not get it again.
pub(super) fn refuse_beyond_end(request: &HeaderMap, tag: &str, length: u64) -> Result<(), Problem> {
    if asked_bytes(request, tag, length).is_some_and(|asked| asked.start >= length)
        && let Ok(range) = HeaderValue::try_from(format!("bytes */{length}"))
    {
        let problem = Problem::new(Code::RangeNotSatisfiable, format!("the file has {length} bytes"));
        return Err(problem.header(CONTENT_RANGE, range));
    }
    Ok(())
}

/// Returns the bytes that a request wants of a body with this tag and length. `None` means the whole body. Several parts, and
/// parts that are not there, are answered with the whole body, too: a server may ignore the field (section 14.2).
fn wanted_bytes(request: &HeaderMap, tag: &str, length: u64) -> Option<Range<u64>> {
    asked_bytes(request, tag, length).filter(|asked| !asked.is_empty())
}

fn asked_bytes(request: &HeaderMap, tag: &str, length: u64) -> Option<Range<u64>> {
    // A part of another version would not fit to what the client has (section 13.1.5).
    if request.get(IF_RANGE).is_some_and(|known| known != tag) {
        return None;
    }
    let (unit, part) = request.get(RANGE)?.to_str().ok()?.split_once('=')?;
    let asked = match part.trim().split_once('-')? {
        ("", last) => length.saturating_sub(number(last)?)..length,
        (first, "") => number(first)?..length,
        (first, last) => number(first)?..number(last)?.saturating_add(1).min(length),
    };
    unit.eq_ignore_ascii_case("bytes").then_some(asked)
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
