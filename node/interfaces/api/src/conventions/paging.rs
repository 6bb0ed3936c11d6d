//! `limit` and `cursor` for the short lists that handlers return whole.

use std::sync::Arc;

use axum::body::{Body, to_bytes};
use axum::response::Response;
use futures::FutureExt;
use http::StatusCode;
use http::header::CONTENT_LENGTH;
use serde_json::{Value, json};
use shop::Code;
use shop::precondition::content_revision;
use shopnode_api_types::{Cursor, Limit, PageQuery};
use shopnode_gateway::{Problem, Query, form_pairs};

use super::with_query;
use crate::adapter::{Handler, Received};

const PARAMETERS: [&str; 2] = ["limit", "cursor"];
const MAX_LIST_BYTES: usize = 64 << 20;

/// The position and the hash of the first item of a page. These lists have no common key. The hash finds the item after
/// earlier ones were added or deleted, and the position after it has changed itself.
type Start = (u64, u64);

pub fn paged(handler: Handler) -> Handler {
    Arc::new(move |received: Received| {
        // Most requests have no such parameter, and are not parsed again. A name can be percent-encoded.
        let query = received.request.uri().query().unwrap_or_default();
        if query.contains('%') || PARAMETERS.iter().any(|name| query.contains(name)) {
            serve(Arc::clone(&handler), received).boxed()
        } else {
            handler(received)
        }
    })
}

async fn serve(handler: Handler, mut received: Received) -> Result<Response, Problem> {
    let pairs = form_pairs(received.request.uri().query().unwrap_or_default());
    let (paging, others): (Vec<_>, Vec<_>) =
        pairs.into_iter().partition(|(name, _)| PARAMETERS.contains(&name.as_str()));
    if paging.is_empty() {
        return handler(received).await;
    }
    let Query(PageQuery { limit, cursor }) = Query::of(&with_query(received.request.uri(), &paging)?)?;
    let start: Option<Start> = cursor.as_ref().map(Cursor::key).transpose()?;
    *received.request.uri_mut() = with_query(received.request.uri(), &others)?;
    let response = handler(received).await?;
    if response.status() != StatusCode::OK {
        return Ok(response);
    }
    // An `ETag` stays valid, because the page changes only with the list.
    let (mut parts, body) = response.into_parts();
    let unreadable = || Problem::new(Code::Internal, "the list cannot be split into pages");
    let bytes = to_bytes(body, MAX_LIST_BYTES).await.map_err(|_| unreadable())?;
    let mut list: Value = serde_json::from_slice(&bytes).map_err(|_| unreadable())?;
    let items = list.get_mut("data").and_then(Value::as_array_mut).ok_or_else(unreadable)?;
    let next = cut(items, start, limit.map_or(usize::MAX, Limit::get));
    list["next_cursor"] = json!(next.as_ref().map(Cursor::at));
    parts.headers.remove(CONTENT_LENGTH);
    Ok(Response::from_parts(parts, Body::from(list.to_string())))
}

/// Reduces the items to one page, and returns the start of the next.
fn cut(items: &mut Vec<Value>, start: Option<Start>, limit: usize) -> Option<Start> {
    let hash = |item: &Value| content_revision(item.to_string().as_bytes());
    let first = start.map_or(0, |(position, wanted)| {
        let position = position.min(items.len() as u64) as usize;
        let alike = (0..items.len()).filter(|at| hash(&items[*at]) == wanted);
        alike.min_by_key(|at| at.abs_diff(position)).unwrap_or(position)
    });
    items.drain(..first);
    let next = items.get(limit).map(|item| ((first + limit) as u64, hash(item)));
    items.truncate(limit);
    next
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::cut;

    #[test]
    fn the_second_page_is_found_after_the_list_has_changed() {
        let items = |text: &str| -> Vec<Value> { text.chars().map(|letter| json!(letter)).collect() };
        for (before, after, expected) in [
            ("abcde", "abcde", "cd"),
            ("abcde", "cde", "cd"),
            ("abcde", "xabcde", "cd"),
            ("abcde", "abCde", "Cd"),
            ("abcde", "a", ""),
            ("aaab", "aaab", "ab"),
        ] {
            let mut page = items(after);
            cut(&mut page, cut(&mut items(before), None, 2), 2);
            assert_eq!(page, items(expected), "{after}");
        }
    }
}
