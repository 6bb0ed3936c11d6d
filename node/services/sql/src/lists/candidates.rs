//! Narrows a list of the state to the keys that may match, in the order of the state. The caller tests their records.

#[cfg(test)]
mod tests;

use rusqlite::Connection;
use rusqlite::types::Value;
use shop::catalog::Slug;
use shop::pagination::Found;
use shop::subscriber::Status;
use shop::{Code, Timestamp};
use shopnode_api_types::Limit;
use shopnode_api_types::pricing::PromotionState;
use storage::{Direction, Key};

use super::plan::{COVERED, Filter, JOINED, List, SCATTERED, Source, all_of, indexed};
use super::trigrams;
use crate::Error;
use crate::schema::json;
use crate::tables::candidates::{stored_key, tags_text};

/// The most keys that one call returns. Tests reach it with few rows.
const BATCH: u16 = if cfg!(test) { 4 } else { 100 };
/// The cost of reading one row's text.
const TEST_COST: u64 = 25;

/// A list and its filters. Each `part` is in the case of the list's texts, and an empty one is no filter.
#[derive(Clone)]
pub enum Criteria {
    Subscribers {
        part: String,
        status: Option<Status>,
    },
    Redirects {
        part: String,
        /// This redirect matches without the part.
        path: String,
    },
    /// The candidates include promotions whose `max_uses` gives them another state.
    Promotions {
        part: String,
        /// This promotion matches without the part.
        owner: Option<Slug>,
        state: Option<PromotionState>,
        now: Timestamp,
    },
    GiftCards {
        ending: String,
    },
    /// The keys are those of `ArticlesByTime`.
    Articles {
        tag: String,
    },
}

/// Returns the next keys whose records may match. `K` is the key of the list's table.
pub fn candidates<K: Key + Clone>(
    db: &Connection,
    criteria: &Criteria,
    after: Option<&K>,
    direction: Direction,
) -> Result<Found<K, K>, Error> {
    let (stored, has_more) = stored_keys(db, criteria, after.map(stored_key), direction)?;
    let items = stored.iter().map(|bytes| K::decode(&mut bytes.as_slice())).collect::<Result<Vec<K>, _>>()?;
    let next = items.last().filter(|_| has_more).cloned();
    Ok(Found { items, next })
}

fn stored_keys(
    db: &Connection,
    criteria: &Criteria,
    after: Option<Value>,
    direction: Direction,
) -> Result<(Vec<Vec<u8>>, bool), Error> {
    let mut list = criteria.list();
    list.keys = &["key"];
    list.is_descending = direction == Direction::Reverse;
    let beyond = if list.is_descending { "<" } else { ">" };
    let rest = after.map(|after| format!("key {beyond} {}", list.bind(after)));
    list.sorted = indexed(list.table, &format!("sqlite_autoindex_{}_1", list.table), &all_of(&rest));
    if let Some(rest) = rest {
        list.filter(rest, None);
    }
    let mut page = list.page(db, (Limit::new(BATCH), None, None), |keys| match keys.first() {
        Some(Value::Blob(bytes)) => Ok(bytes.clone()),
        _ => Err(Error::rejected(Code::Internal, "the read model has a malformed key")),
    })?;
    // A record that matches without the part may also have it.
    page.data.dedup();
    Ok((page.data, page.next_cursor.is_some()))
}

impl Criteria {
    fn list(&self) -> List {
        match self {
            Self::Subscribers { part, status } => {
                let mut list = having("subscriber_keys", "subscriber_texts", part, None);
                if let Some(status) = status {
                    let test = format!("status = {}", list.bind(json(status)));
                    list.filter_by("subscriber_keys_0", test, COVERED, true);
                }
                list
            }
            Self::Redirects { part, path } => {
                having("redirect_keys", "redirect_texts", part, Some(stored_key(path)))
            }
            Self::Promotions { part, owner, state, now } => {
                let mut list =
                    having("promotion_keys", "promotion_texts", part, owner.as_ref().map(stored_key));
                if let Some(state) = state {
                    filter_by_state(&mut list, *state, *now);
                }
                list
            }
            Self::GiftCards { ending } => {
                let mut list = List { table: "gift_card_keys", ..List::default() };
                let test = format!("ending = {}", list.bind(ending.to_ascii_uppercase()));
                list.filter_by("gift_card_keys_0", test, COVERED, true);
                list
            }
            Self::Articles { tag } => {
                having("article_keys", "article_texts", &tags_text(std::slice::from_ref(tag)), None)
            }
        }
    }
}

fn filter_by_state(list: &mut List, state: PromotionState, now: Timestamp) {
    let now = list.bind(now.millis());
    let lasts = format!("ends_ms > {now}");
    match state {
        PromotionState::Active => list.filter(format!("starts_ms <= {now} AND NOT paused AND {lasts}"), None),
        PromotionState::Scheduled => {
            let test = format!("starts_ms > {now} AND NOT paused AND {lasts}");
            list.filter_by("promotion_keys_0", test, SCATTERED, false);
        }
        PromotionState::Paused => {
            list.filter_by("promotion_keys_1", format!("paused AND {lasts}"), JOINED, true)
        }
        PromotionState::Ended => {
            list.filter_by("promotion_keys_2", format!("may_end_ms <= {now}"), SCATTERED, false)
        }
    }
}

/// Returns the list of the rows of `keys` whose row in `texts` has `part`, and of the one with the key `also`.
fn having(keys: &'static str, texts: &str, part: &str, also: Option<Value>) -> List {
    let mut list = List { table: keys, ..List::default() };
    if part.is_empty() {
        return list;
    }
    let also = list.bind(also);
    if let Some(expression) = trigrams::query(&[part]) {
        let expression = list.bind(expression);
        let rows = format!(
            "(SELECT rowid AS at FROM {texts} WHERE {texts} MATCH {expression}
              UNION ALL SELECT rowid FROM {keys} WHERE key = {also})"
        );
        let join = format!("CROSS JOIN {keys} NOT INDEXED ON {keys}.rowid = at");
        // A text can have all trigrams in another order, so the test is a filter of its own.
        list.filter("1".to_owned(), Some(Source { rows, join, cost: JOINED, is_sorted: false }));
    }
    let part = list.bind(part);
    let test = format!("key = {also} OR (SELECT instr(c0, {part}) FROM {texts}_content WHERE id = at)");
    list.filters.push(Filter { test, cost: TEST_COST, bulk_test: None, source: None });
    list
}
