//! Reads lists page by page. Each object can carry 25 KB of metadata, so a page of a hundred may be larger than
//! the largest response. The next request then asks for half as many.
//!
//! Source: <https://docs.stripe.com/api/pagination>.

use super::client::{Answer, Client, Fields, too_large};
use crate::payment::CallError;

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
