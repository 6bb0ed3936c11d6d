//! Conditional requests (RFC 9110, section 13): strong entity tags, `If-None-Match` for reads and `If-Match` for
//! changes. The tag of a resource is its revision. The tag of a public list is a hash of its body.
//!
//! A route requires `If-Match` if its records have a revision. Clients, keys, join tokens and nodes are deleted
//! without it: a tag must not delay an operator who revokes something.

use axum::body::Body;
use axum::response::Response;
use http::header::{ETAG, HeaderMap, HeaderName, HeaderValue, IF_MATCH, IF_NONE_MATCH};
use http::{StatusCode, header};
use shop::Code;
use shopnode_api_types::{IfMatch, entity_tags, etag, if_match};
use xxhash_rust::xxh3::xxh3_128;

use super::problem::Problem;

/// The most tags in one header field.
const MAX_TAGS: usize = 16;

/// Returns the strong tag of a body. It only tells the versions of one URL apart, so the hash need not be cryptographic.
pub fn body_tag(body: &[u8]) -> String {
    format!("\"{:024x}\"", xxh3_128(body) >> 32)
}

/// Adds the tag to the response. If the client already has this version, the response becomes a 304 without a body.
///
/// # Errors
/// `precondition_failed` when `If-Match` names other tags only. `invalid_parameter` when a field is not a list of
/// tags.
pub fn tagged(mut response: Response, tag: &str, request: &HeaderMap) -> Result<Response, Problem> {
    // `If-Match` is evaluated first (section 13.2.2). A client that resumes a download needs the rest of the same
    // version.
    let wanted = tags(request, &IF_MATCH)?;
    if !wanted.is_empty() && !wanted.iter().any(|wanted| *wanted == "*" || *wanted == tag) {
        let detail = "If-Match does not match the resource's current ETag";
        return Err(Problem::new(Code::PreconditionFailed, detail));
    }
    if let Ok(value) = HeaderValue::from_str(tag) {
        response.headers_mut().insert(ETAG, value);
    }
    // Reads compare weakly: `W/"x"` and `"x"` are equal (section 13.1.2).
    let has = tags(request, &IF_NONE_MATCH)?
        .into_iter()
        .any(|known| known == "*" || known.trim_start_matches("W/") == tag);
    if !has {
        return Ok(response);
    }
    *response.status_mut() = StatusCode::NOT_MODIFIED;
    response.headers_mut().remove(header::CONTENT_TYPE);
    response.headers_mut().remove(header::CONTENT_LENGTH);
    response.headers_mut().remove(header::CONTENT_ENCODING);
    *response.body_mut() = Body::empty();
    Ok(response)
}

fn tags<'a>(headers: &'a HeaderMap, name: &HeaderName) -> Result<Vec<&'a str>, Problem> {
    let invalid =
        || Problem::new(Code::InvalidParameter, format!("{name} is not `*` or a list of entity tags"));
    let mut tags = Vec::new();
    for value in headers.get_all(name) {
        tags.extend(entity_tags(value.to_str().map_err(|_| invalid())?));
    }
    let sound = |tag: &&str| {
        let opaque = tag.trim_start_matches("W/");
        **tag == *"*" || (opaque.len() >= 2 && opaque.starts_with('"') && opaque.ends_with('"'))
    };
    if tags.len() > MAX_TAGS || !tags.iter().all(sound) {
        return Err(invalid());
    }
    Ok(tags)
}

/// Returns the revisions that `If-Match` allows for a change.
///
/// # Errors
/// `precondition_required`, `precondition_failed`, `invalid_parameter`.
pub fn expected_revision(headers: &HeaderMap) -> Result<IfMatch, Problem> {
    let invalid = |_| Problem::new(Code::InvalidParameter, "If-Match is not `*` or a list of entity tags");
    let fields = headers.get_all(IF_MATCH).iter().map(HeaderValue::to_str);
    let fields: Vec<&str> = fields.collect::<Result<_, _>>().map_err(invalid)?;
    // Several fields form one list (section 5.3).
    let expected = if_match((!fields.is_empty()).then(|| fields.join(",")).as_deref())?;
    without(expected, &tags(headers, &IF_NONE_MATCH)?)
}

/// As [`expected_revision`], for routes where `If-Match` is optional.
///
/// # Errors
/// `precondition_failed`, `invalid_parameter`.
pub fn optional_revision(headers: &HeaderMap) -> Result<IfMatch, Problem> {
    if headers.contains_key(IF_MATCH) {
        return expected_revision(headers);
    }
    without(IfMatch::Any, &tags(headers, &IF_NONE_MATCH)?)
}

/// Removes the revisions that `If-None-Match` excludes. For a change, `*` excludes every existing resource (section
/// 13.1.2).
fn without(expected: IfMatch, excluded: &[&str]) -> Result<IfMatch, Problem> {
    let is_excluded =
        |tag: &str| excluded.iter().any(|other| *other == "*" || other.trim_start_matches("W/") == tag);
    let left = match expected {
        IfMatch::Any if !excluded.contains(&"*") => return Ok(IfMatch::Any),
        IfMatch::Any => Vec::new(),
        IfMatch::OneOf(mut revisions) => {
            revisions.retain(|revision| !is_excluded(&etag(*revision)));
            revisions
        }
    };
    if left.is_empty() {
        let detail = "If-None-Match excludes the tag that If-Match requires";
        return Err(Problem::new(Code::PreconditionFailed, detail));
    }
    Ok(IfMatch::OneOf(left))
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use axum::response::Response;
    use http::HeaderMap;
    use shopnode_api_types::IfMatch;

    use super::{optional_revision, tagged};

    fn check(field: &str, expect: Result<u16, &str>) {
        let (name, value) = field.split_once(": ").unwrap();
        let mut headers = HeaderMap::new();
        headers.insert(http::HeaderName::try_from(name).unwrap(), value.parse().unwrap());
        let status = tagged(Response::new(Body::from("x")), "\"r7\"", &headers).map(|answer| {
            assert_eq!(answer.headers()["etag"], "\"r7\"");
            answer.status().as_u16()
        });
        assert_eq!(status.map_err(|problem| problem.code().as_str()), expect, "{field}");
    }

    #[test]
    fn what_the_caller_has_is_not_sent_again() {
        check("if-none-match: \"r7\"", Ok(304));
        check("if-none-match: W/\"r7\"", Ok(304));
        check("if-none-match: \"r6\", \"r7\"", Ok(304));
        check("if-none-match: \"a,b\", \"r7\"", Ok(304));
        check("if-none-match: *", Ok(304));
        check("if-none-match: \"r6\"", Ok(200));
        check("if-none-match: r7", Err("invalid_parameter"));
    }

    #[test]
    fn a_change_meets_both_conditions() {
        let check = |fields: &[(&'static str, &str)], expect: Result<IfMatch, &str>| {
            let mut headers = HeaderMap::new();
            for (name, value) in fields {
                headers.append(*name, value.parse().unwrap());
            }
            let got = optional_revision(&headers).map_err(|problem| problem.code().as_str());
            assert_eq!(got, expect, "{fields:?}");
        };
        check(&[], Ok(IfMatch::Any));
        check(&[("if-match", "\"r1\""), ("if-match", "\"r2\"")], Ok(IfMatch::OneOf(vec![2, 1])));
        check(&[("if-none-match", "*")], Err("precondition_failed"));
        let both = |excluded| [("if-match", "\"r1\", \"r2\""), ("if-none-match", excluded)];
        check(&both("W/\"r2\""), Ok(IfMatch::OneOf(vec![1])));
        check(&both("\"r1\", \"r2\""), Err("precondition_failed"));
        check(&both("*"), Err("precondition_failed"));
    }

    #[test]
    fn who_wants_one_thing_gets_no_other() {
        check("if-match: \"r7\"", Ok(200));
        check("if-match: \"r6\", \"r7\"", Ok(200));
        check("if-match: *", Ok(200));
        check("if-match: \"r6\"", Err("precondition_failed"));
        check("if-match: W/\"r7\"", Err("precondition_failed"));
    }
}
