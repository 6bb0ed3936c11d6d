use std::time::{Duration, SystemTime};

use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode};

use super::{Stored, Use, is_storable, varies};

fn fields(lines: &[(&'static str, &'static str)]) -> HeaderMap {
    let pairs =
        lines.iter().map(|(name, value)| (HeaderName::from_static(name), HeaderValue::from_static(value)));
    pairs.collect()
}

fn stored(request: &HeaderMap, headers: HeaderMap) -> Stored {
    let now = SystemTime::UNIX_EPOCH;
    let varies = varies(request, &headers);
    Stored {
        status: StatusCode::OK,
        headers,
        body: Bytes::new(),
        compressed: Vec::new(),
        varies,
        requested: now,
        received: now,
    }
}

#[test]
fn private_answers_are_never_stored() {
    fn check(
        request: &[(&'static str, &'static str)],
        answer: &[(&'static str, &'static str)],
        expect: bool,
    ) {
        let got = is_storable(&fields(request), StatusCode::OK, &fields(answer));
        assert_eq!(got, expect, "{request:?} {answer:?}");
    }
    check(&[], &[("cache-control", "max-age=60")], true);
    check(&[], &[], false);
    check(&[], &[("cache-control", "private, max-age=60")], false);
    check(&[], &[("cache-control", "no-store, max-age=60")], false);
    check(&[], &[("cache-control", "max-age=60"), ("vary", "accept, *")], false);
    check(&[], &[("cache-control", "max-age=60"), ("set-cookie", "session=1")], false);
    check(&[("cookie", "session=1")], &[("cache-control", "max-age=60")], false);
    check(&[("cookie", "session=1")], &[("last-modified", "Thu, 01 Jan 2026 00:00:00 GMT")], false);
    check(&[("cookie", "session=1")], &[("cache-control", "max-age=60, public")], true);
    check(&[("cookie", "session=1")], &[("cdn-cache-control", "max-age=60")], true);
    check(&[("cookie", "session=1")], &[("cache-control", "max-age=60"), ("vary", "Cookie")], true);
    check(&[("authorization", "x")], &[("cache-control", "max-age=60")], false);
    check(&[("authorization", "x")], &[("cache-control", "max-age=60, public")], true);
    check(&[], &[("cache-control", "max-age=60"), ("cdn-cache-control", "no-store")], false);
}

#[test]
fn one_visitor_s_error_is_not_for_all() {
    let answer = fields(&[("cache-control", "max-age=60")]);
    for (status, expect) in [(200, true), (404, true), (206, false), (400, false), (416, false), (431, false)]
    {
        let status = StatusCode::from_u16(status).unwrap();
        assert_eq!(is_storable(&HeaderMap::new(), status, &answer), expect, "{status}");
    }
}

#[test]
fn an_answer_ages() {
    fn check(control: &'static str, age_s: u64, expect: Use) {
        let answer = stored(&HeaderMap::new(), fields(&[("cache-control", control)]));
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(age_s);
        assert_eq!(answer.usage(&HeaderMap::new(), now), expect, "{control} after {age_s} s");
    }
    check("max-age=60", 59, Use::Fresh);
    check("max-age=60", 60, Use::Revalidate);
    check("max-age=60, s-maxage=10", 20, Use::Revalidate);
    check("max-age=60, stale-while-revalidate=30", 80, Use::WhileRevalidating);
    check("max-age=60, stale-while-revalidate=30", 90, Use::Revalidate);
    check("max-age=60, stale-while-revalidate=30, must-revalidate", 80, Use::Revalidate);
    check("max-age=60, no-cache", 1, Use::Revalidate);
}

#[test]
fn an_answer_fits_requests_with_the_same_varying_fields() {
    let german = fields(&[("accept-language", "de, en")]);
    let answer = stored(&german, fields(&[("vary", "Accept-Language")]));
    assert!(answer.fits(&fields(&[("accept-language", "de,en")])));
    assert!(!answer.fits(&fields(&[("accept-language", "en")])));
    assert!(!answer.fits(&HeaderMap::new()));
}
