//! Entity tags (RFC 9110, sections 8.8.3 and 13.1.1): the strong tag of a resource is its revision.

use shop::codes::Code;
use shop::rejection::Rejection;

/// Returns the strong entity tag of a revision, with its quotes.
pub fn etag(revision: u64) -> String {
    format!("\"r{revision}\"")
}

/// The condition in an `If-Match` header.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum IfMatch {
    /// The resource exists: `*`.
    Any,
    /// The resource has one of these revisions: the latest first, never an empty list.
    OneOf(Vec<u64>),
}

impl IfMatch {
    /// Returns the revision that the command must demand, for a change made from the resource at revision
    /// `current`. That is `current`, if the condition allows it. Otherwise it is one that the resource does
    /// not have: apply then rejects the command, unless it recognises a repetition.
    pub fn revision(&self, current: u64) -> u64 {
        match self {
            Self::OneOf(revisions) if !revisions.contains(&current) => {
                revisions.first().copied().unwrap_or(current)
            }
            Self::Any | Self::OneOf(_) => current,
        }
    }
}

/// The maximum number of tags that are read.
const MAX_TAGS: usize = 16;

/// Reads `If-Match` (RFC 9110, section 13.1.1). Without the header the error is `precondition_required`. Weak
/// tags, and tags that this shop did not issue, match nothing; if there are no others the error is
/// `precondition_failed`.
pub fn if_match(header: Option<&str>) -> Result<IfMatch, Rejection> {
    let Some(header) = header.map(str::trim) else {
        return Err(Rejection::new(Code::PreconditionRequired, "send the resource's ETag as If-Match"));
    };
    if header == "*" {
        return Ok(IfMatch::Any);
    }
    let tags = entity_tags(header);
    if tags.len() > MAX_TAGS {
        let detail = format!("If-Match: send at most {MAX_TAGS} entity tags");
        return Err(Rejection::new(Code::InvalidParameter, detail));
    }
    let mut revisions: Vec<u64> = tags.into_iter().filter_map(revision).collect();
    revisions.sort_unstable_by(|one, other| other.cmp(one));
    revisions.dedup();
    if revisions.is_empty() {
        return Err(Rejection::new(
            Code::PreconditionFailed,
            "If-Match: the ETag does not match the resource's current ETag",
        ));
    }
    Ok(IfMatch::OneOf(revisions))
}

/// Returns the revision in a tag of this shop.
fn revision(tag: &str) -> Option<u64> {
    let revision = tag.strip_circumfix("\"r", '"')?;
    revision.bytes().all(|byte| byte.is_ascii_digit()).then(|| revision.parse().ok())?
}

/// Returns the members of a list of entity tags, with their quotes. A comma within quotes belongs to the tag
/// (section 8.8.3).
pub fn entity_tags(list: &str) -> Vec<&str> {
    let mut is_quoted = false;
    let members = list.split(|c| {
        is_quoted ^= c == '"';
        c == ',' && !is_quoted
    });
    members.map(str::trim).filter(|tag| !tag.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::{IfMatch, entity_tags, etag, if_match};

    #[test]
    fn a_tag_leads_back_to_its_revision() {
        assert_eq!(if_match(Some(&etag(17))), Ok(IfMatch::OneOf(vec![17])));
        assert_eq!(if_match(Some(" * ")), Ok(IfMatch::Any));
    }

    #[test]
    fn a_change_demands_what_it_was_made_from() {
        assert_eq!(IfMatch::Any.revision(7), 7);
        let one_of = IfMatch::OneOf(vec![9, 7]);
        assert_eq!((one_of.revision(7), one_of.revision(8)), (7, 9));
    }

    #[test]
    fn of_a_list_one_is_enough() {
        let check = |list, expect: &[u64]| {
            assert_eq!(if_match(Some(list)), Ok(IfMatch::OneOf(expect.to_vec())), "{list}");
        };
        check("\"r1\", \"r2\"", &[2, 1]);
        check("\"r3\",\"r3\" , ,\"r1\",", &[3, 1]);
        check("W/\"r9\", \"abc\", \"r2\"", &[2]);
        check("\"x,\\\",\"r2\"", &[2]);
        assert_eq!(entity_tags("\"a,b\", W/\"c\""), ["\"a,b\"", "W/\"c\""]);
        let many = vec!["\"r1\""; 17].join(",");
        assert_eq!(if_match(Some(&many)).unwrap_err().code.as_str(), "invalid_parameter");
    }

    #[test]
    fn what_cannot_match_is_refused() {
        let code = |header| if_match(header).unwrap_err().code.as_str();
        assert_eq!(code(None), "precondition_required");
        for weak_or_foreign in ["W/\"r1\"", "\"abc\"", "r1", "\"r+1\"", "\"r99999999999999999999\"", ""] {
            assert_eq!(code(Some(weak_or_foreign)), "precondition_failed", "{weak_or_foreign}");
        }
        assert_eq!(code(Some("W/\"r1\", \"abc\"")), "precondition_failed");
    }
}
