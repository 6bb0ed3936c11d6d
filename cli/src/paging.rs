//! Prints lists: one page, or all pages by following cursors, up to a limit.

use serde::Serialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::value::RawValue;
use shopnode_api_types::{CountedPage, Cursor, DEFAULT_LIMIT, Limit, Page};
use shopnode_operations::Target;

use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::table::Table;

/// The maximum number of rows per page, which is the API's limit.
const PAGE_ROWS: u16 = 100;
/// The maximum number of pages that `--all` fetches.
pub const MAX_PAGES: u32 = 1_000;

/// The part of a list that the user wants.
#[derive(Debug, clap::Args)]
pub struct Paging {
    /// Maximum number of rows per page, up to 100
    #[arg(long, value_name = "N", default_value_t = DEFAULT_LIMIT, value_parser = clap::value_parser!(u16).range(1..=100), conflicts_with = "all")]
    limit: u16,

    /// Fetch all pages (at most 100,000 rows). With `-o json`, prints one response per line
    #[arg(long)]
    all: bool,

    /// Continue from the `next_cursor` of an earlier response
    #[arg(long, value_name = "CURSOR")]
    cursor: Option<String>,
}

/// As [`Paging`], for a list that can be counted.
#[derive(Debug, clap::Args)]
pub struct Counting {
    /// Print only the number of matches. With a filter, more than 10,000 are shown as 10000+
    #[arg(long, conflicts_with_all = ["limit", "all", "cursor"])]
    count: bool,

    #[command(flatten)]
    paging: Paging,
}

/// Prints the list at `target`, or its count. The last argument of `query` is the parameter `count`.
pub async fn list_or_count<T: DeserializeOwned, Q: Serialize>(
    context: &Context,
    target: &Target,
    counting: Counting,
    query: impl Fn(Option<Limit>, Option<Cursor>, Option<bool>) -> Q,
    table: impl Fn(&[T]) -> Table,
) -> Result<(), Failure> {
    if !counting.count {
        return list(context, target, counting.paging, |limit, cursor| query(limit, cursor, None), table)
            .await;
    }
    let answer = context.client.get(target, &query(Limit::new(1), None, Some(true))).await?;
    if context.output.is_json() {
        return context.output.line(&answer.body);
    }
    let page: CountedPage<IgnoredAny> = output::read(&answer.body)?;
    let count = page.count.ok_or_else(|| Failure::Failed("the node did not return a count".into()))?;
    context.output.line(&format!("{count}{}", if page.count_capped == Some(true) { "+" } else { "" }))
}

/// Prints the list at `target`; `query` makes the query of one page.
pub async fn list<T: DeserializeOwned, Q: Serialize>(
    context: &Context,
    target: &Target,
    paging: Paging,
    query: impl Fn(Option<Limit>, Option<Cursor>) -> Q,
    table: impl Fn(&[T]) -> Table,
) -> Result<(), Failure> {
    let limit = Limit::new(if paging.all { PAGE_ROWS } else { paging.limit });
    let mut cursor = paging.cursor.map(Cursor::from_text);
    let mut rows: Vec<Box<RawValue>> = Vec::new();
    for page in 1.. {
        let answer = context.client.get(target, &query(limit, cursor.take())).await?;
        cursor = if context.output.is_json() {
            context.output.line(&answer.body)?;
            output::read::<Page<IgnoredAny>>(&answer.body)?.next_cursor
        } else {
            let page: Page<Box<RawValue>> = output::read_raw(&answer.body)?;
            rows.extend(page.data);
            page.next_cursor
        };
        if cursor.is_none() || !paging.all || page >= MAX_PAGES {
            break;
        }
    }
    if context.output.is_json() {
        return Ok(());
    }
    if rows.is_empty() {
        // A page of a filtered list may be empty and still have a next page.
        context.output.say(if cursor.is_some() { "nothing found so far" } else { "nothing found" });
    } else {
        context.output.rows(&rows, table)?;
    }
    if let Some(cursor) = cursor {
        let all = if paging.all { "" } else { ", or --all" };
        context.output.say(&format!("more results: use --cursor {}{all}", cursor.as_str()));
    }
    Ok(())
}
