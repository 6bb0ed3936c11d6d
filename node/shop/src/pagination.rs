//! A bounded page of a list, as queries return it.

use storage::Fault;

/// The maximum number of items of one page.
pub const MAX_LIMIT: usize = 100;

/// Items in the order of their keys, and the key after which the list continues.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Found<T, K> {
    pub items: Vec<T>,
    /// The key of the last item, if more items follow: pass it as `after` to get them.
    pub next: Option<K>,
}

impl<K: Clone, V> Found<(K, V), K> {
    /// Returns the first `limit` records of a scan, at most [`MAX_LIMIT`]. It reads one more, to find out
    /// whether more follow.
    pub fn of(scan: impl Iterator<Item = Result<(K, V), Fault>>, limit: usize) -> Result<Self, Fault> {
        let limit = limit.clamp(1, MAX_LIMIT);
        let mut items = Vec::new();
        for record in scan {
            let record = record?;
            if items.len() == limit {
                let next = items.last().map(|(key, _): &(K, V)| key.clone());
                return Ok(Self { items, next });
            }
            items.push(record);
        }
        Ok(Self { items, next: None })
    }
}

impl<T, K> Found<T, K> {
    /// Returns the same page with each item changed.
    pub fn map<U>(self, change: impl FnMut(T) -> U) -> Found<U, K> {
        Found { items: self.items.into_iter().map(change).collect(), next: self.next }
    }

    /// As [`Found::map`], for a change that reads the state.
    pub fn try_map<U>(self, change: impl FnMut(T) -> Result<U, Fault>) -> Result<Found<U, K>, Fault> {
        let items = self.items.into_iter().map(change).collect::<Result<_, _>>()?;
        Ok(Found { items, next: self.next })
    }
}

/// Returns all items of a list. `page` gets the key to continue after and the limit, and is called only as they are needed.
///
/// Use it for more than one page: a larger limit does not make a page longer than [`MAX_LIMIT`].
pub fn each<T, K>(
    mut page: impl FnMut(Option<K>, usize) -> Result<Found<T, K>, Fault>,
) -> impl Iterator<Item = Result<T, Fault>> {
    let mut items = Vec::<T>::new().into_iter();
    let mut after: Option<K> = None;
    let mut has_more = true;
    std::iter::from_fn(move || {
        // A page may be empty and still have a next one.
        while has_more && items.as_slice().is_empty() {
            has_more = false;
            let found = match page(after.take(), MAX_LIMIT) {
                Ok(found) => found,
                Err(fault) => return Some(Err(fault)),
            };
            has_more = found.next.is_some();
            after = found.next;
            items = found.items.into_iter();
        }
        items.next().map(Ok)
    })
}

#[cfg(test)]
mod tests {
    use storage::Fault;

    use super::{Found, each};

    #[test]
    fn each_goes_past_full_and_empty_pages() {
        let page = |after: Option<u32>, limit: usize| -> Result<_, Fault> {
            let first = after.map_or(0, |last| last + 1);
            let mut found = Found::of((first..250).map(|number| Ok((number, ()))), limit)?;
            found.items.retain(|(number, ())| !(100..200).contains(number));
            Ok(found)
        };
        let numbers = Vec::from_iter(each(page).map(|item| item.unwrap().0));
        assert_eq!(numbers, Vec::from_iter((0..100).chain(200..250)));
    }

    #[test]
    fn the_next_key_is_there_only_if_there_is_more() {
        let list = |count: u32| (0..count).map(|n| Ok((n, ())));
        assert_eq!(Found::of(list(3), 3).unwrap().next, None);
        assert_eq!(Found::of(list(4), 3).unwrap().next, Some(2));
        assert_eq!(Found::of(list(500), 400).unwrap().items.len(), 100);
        assert_eq!(Found::of(list(0), 3).unwrap().items.len(), 0);
    }
}
