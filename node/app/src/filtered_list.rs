//! Lists the records of one table that pass a filter.
//!
//! The state decides what matches. The read model only names the candidates, so without it the whole table is read.

use shop::Rejection;
use shop::pagination::Found;
use shopnode_api_types::{Cursor, Limit, Page};
use shopnode_gateway::{Call, Problem, ReadResult};
use shopnode_sql::Lane;
use shopnode_sql::lists::{Criteria, candidates};
use storage::{Direction, Fault, Key, Read, Span, Table, View};

/// Which page is wanted.
#[derive(Clone)]
pub(crate) struct Paging<K> {
    after: Option<K>,
    limit: usize,
    direction: Direction,
}

impl<K: Key> Paging<K> {
    /// Fails with `invalid_parameter` for a cursor of another list.
    pub fn new(
        cursor: Option<&Cursor>,
        limit: Option<Limit>,
        direction: Direction,
    ) -> Result<Self, Rejection> {
        let after = cursor.map(Cursor::key).transpose()?;
        Ok(Self { after, limit: limit.unwrap_or_default().get(), direction })
    }

    pub fn after(&self) -> Option<&K> {
        self.after.as_ref()
    }
}

/// Returns a page of what `pick` makes of the records. `criteria` must hold for all that it picks. Without any, the request
/// never waits for the read model.
pub(crate) async fn filtered_page<T: Table<Key: Clone + Send>, R: Send + 'static>(
    call: &Call,
    paging: Paging<T::Key>,
    criteria: Option<Criteria>,
    pick: impl Fn(&View<'_>, &T::Key, T::Value) -> Result<Option<R>, Fault> + Clone + Send + 'static,
) -> Result<ReadResult<Page<R>>, Problem> {
    if let Some(criteria) = criteria
        && let Some(listed) = among_candidates::<T, R>(call, paging.clone(), criteria, pick.clone()).await?
    {
        return Ok(listed);
    }
    call.read(move |view| Ok(among_all::<T, R>(view, paging, pick)?)).await
}

/// Returns `None` if the read model cannot answer.
async fn among_candidates<T: Table<Key: Clone + Send>, R: Send + 'static>(
    call: &Call,
    paging: Paging<T::Key>,
    criteria: Criteria,
    pick: impl Fn(&View<'_>, &T::Key, T::Value) -> Result<Option<R>, Fault> + Clone + Send + 'static,
) -> Result<Option<ReadResult<Page<R>>>, Problem> {
    let Paging { mut after, limit, direction } = paging;
    let mut call = call.clone();
    let mut picked = Vec::new();
    let mut index = u64::MAX;
    loop {
        let criteria = criteria.clone();
        let found = call
            .try_query(Lane::Quick, move |db| candidates(db, &criteria, after.as_ref(), direction))
            .await?;
        let Some(found) = found else { return Ok(None) };
        let Found { items: keys, next } = found.value;
        index = index.min(found.index);

        let pick = pick.clone();
        let missing = limit + 1 - picked.len();
        let read = move |view: &View<'_>| {
            // A record may have been deleted meanwhile.
            let record = |key: T::Key| view.get::<T>(&key).map(|value| value.map(|value| (key, value)));
            let records = keys.into_iter().map(record).filter_map(Result::transpose);
            Ok::<_, Problem>(pick_up_to::<T, R>(view, records, missing, pick)?)
        };
        let more = call.read_after(index, read).await?;
        picked.extend(more.value);
        if picked.len() > limit || next.is_none() {
            return Ok(Some(ReadResult { value: page(picked, limit)?, index }));
        }
        after = next;
        call = call.local();
    }
}

fn among_all<T: Table<Key: Clone>, R>(
    view: &View<'_>,
    paging: Paging<T::Key>,
    pick: impl Fn(&View<'_>, &T::Key, T::Value) -> Result<Option<R>, Fault>,
) -> Result<Page<R>, Fault> {
    let mut span = Span::<T>::all();
    if paging.direction == Direction::Reverse {
        span = span.reversed();
    }
    if let Some(after) = &paging.after {
        span = span.resume_after(after);
    }
    among::<T, R>(view, view.scan(span), &paging, pick)
}

/// Returns a page of what `pick` makes of these records. They must be in the order of the list, and follow its cursor.
pub(crate) fn among<T: Table<Key: Clone>, R>(
    view: &View<'_>,
    records: impl Iterator<Item = Result<(T::Key, T::Value), Fault>>,
    paging: &Paging<T::Key>,
    pick: impl Fn(&View<'_>, &T::Key, T::Value) -> Result<Option<R>, Fault>,
) -> Result<Page<R>, Fault> {
    page(pick_up_to::<T, R>(view, records, paging.limit + 1, pick)?, paging.limit)
}

fn pick_up_to<T: Table, R>(
    view: &View<'_>,
    records: impl Iterator<Item = Result<(T::Key, T::Value), Fault>>,
    most: usize,
    pick: impl Fn(&View<'_>, &T::Key, T::Value) -> Result<Option<R>, Fault>,
) -> Result<Vec<(T::Key, R)>, Fault> {
    let mut picked = Vec::new();
    for record in records {
        let (key, value) = record?;
        let Some(item) = pick(view, &key, value)? else { continue };
        picked.push((key, item));
        if picked.len() == most {
            break;
        }
    }
    Ok(picked)
}

/// One item more than `limit` tells that there is another page.
fn page<K: Key + Clone, R>(picked: Vec<(K, R)>, limit: usize) -> Result<Page<R>, Fault> {
    Ok(Page::of(Found::of(picked.into_iter().map(Ok), limit)?, |(_, item)| item))
}

#[cfg(test)]
mod tests {
    use shop::storefront::{Redirects, Target};
    use shop::testing::{Harness, STORE};
    use storage::{Direction, Scope};

    use super::{Paging, among_all};

    #[test]
    fn a_record_is_found_behind_thousands_of_others() {
        let harness = Harness::new();
        let mut tx = harness.store.begin();
        tx.set_scope(Scope(STORE));
        for number in 0..=20_000 {
            tx.put::<Redirects>(&format!("/old-{number:05}"), &Target { url: "/".to_owned() }).unwrap();
        }
        harness.store.commit(tx).unwrap();
        let paging = Paging::new(None, None, Direction::Forward).unwrap();
        let page = among_all::<Redirects, ()>(&harness.view(), paging, |_, from, _| {
            Ok(from.contains("old-20000").then_some(()))
        });
        assert_eq!(page.unwrap().data.len(), 1);
    }
}
