//! Reads lists page by page. Each object can carry 25 KB of metadata, so a page of a hundred may be larger than
//! the largest response. The next request then asks for half as many.
//!
//! Source: <https://docs.stripe.com/api/pagination>.

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::client::{Answer, Client, Fields, too_large};
use super::failure::{malformed, read_answer};
use super::objects::{List, Malformed};
use crate::payment::{CallError, ListSince, Listed, Source};

/// The most objects that the provider puts on one page.
const LONGEST_PAGE: u32 = 100;

/// The position in a list.
pub(super) struct Pages<'a> {
    client: &'a Client,
    path: &'static str,
    traceparent: Option<&'a str>,
    limit: u32,
}

impl<'a> Pages<'a> {
    pub(super) fn new(client: &'a Client, path: &'static str, traceparent: Option<&'a str>) -> Self {
        Pages { client, path, traceparent, limit: LONGEST_PAGE }
    }

    /// Returns the page that follows the object `after`, or the first page.
    pub(super) async fn next(&mut self, query: &Fields, after: Option<&str>) -> Result<Answer, CallError> {
        loop {
            let mut query = query.clone();
            query.push(("limit", self.limit.to_string()));
            if let Some(id) = after {
                query.push(("starting_after", id.to_owned()));
            }
            match self.client.get_if_small(self.path, &query, self.traceparent).await? {
                Some(answer) => return Ok(answer),
                None if self.limit == 1 => return Err(too_large()),
                None => self.limit /= 2,
            }
        }
    }
}

/// Returns one page of a list. Sources: `/api/payment_intents/list`, `/api/refunds/list`.
pub(super) async fn since<O: DeserializeOwned, T>(
    client: &Client,
    path: &'static str,
    request: &ListSince,
    observed: fn(O, Source) -> Result<T, Malformed>,
) -> Result<Listed<T>, CallError> {
    let window: Fields = vec![("created[gte]", request.created_from_s.to_string())];
    let answer = Pages::new(client, path, None).next(&window, request.after.as_deref()).await?;
    let page: List<Value> = read_answer(answer, &Source::Poll)?.or_not_done()?;
    let next =
        page.data.last().filter(|_| page.has_more).and_then(|last| last["id"].as_str()).map(str::to_owned);
    let read = |object| {
        observed(
            O::deserialize(object).map_err(|error: serde_json::Error| Malformed(error.to_string()))?,
            Source::Poll,
        )
    };
    let items = page.data.into_iter().map(read).collect::<Result<_, _>>();
    Ok(Listed { items: items.map_err(|error| malformed(&error))?, next })
}
