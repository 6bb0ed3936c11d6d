//! Reads returns: one, or a bounded list.

use storage::{Fault, Read, ReadBytes, Span, Txn};

use crate::ids::ReturnId;
use crate::order::{Order, Orders, queries as orders};
use crate::pagination::Found;
use crate::returns::Status;
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;

table!(
    /// The returns of each [`List`], by when they were opened.
    ReturnLists: (u8, Timestamp, ReturnId) => Present,
    audit: None, secrets: None, files: None, personal: None;
);

/// The returns that a list has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum List {
    All,
    /// Requested, approved or received.
    Open,
    Only(Status),
}

/// A place in a list.
pub type Place = (Timestamp, ReturnId);

impl List {
    fn key(self) -> u8 {
        match self {
            Self::All => 0,
            Self::Open => 1,
            Self::Only(status) => 2 + status as u8,
        }
    }

    fn all_with(status: Status) -> impl Iterator<Item = Self> {
        [Self::All, Self::Only(status)].into_iter().chain(status.is_open().then_some(Self::Open))
    }
}

/// Returns the order of a return, if the return exists.
pub fn get(read: &dyn ReadBytes, id: ReturnId) -> Result<Option<Order>, Fault> {
    Ok(read.get::<Orders>(&id.order())?.filter(|order| order.find_return(id).is_ok()))
}

/// Returns a page of returns, each with its order, newest first.
pub fn list(
    read: &dyn ReadBytes,
    list: List,
    after: Option<Place>,
    limit: usize,
) -> Result<Found<(ReturnId, Order), Place>, Fault> {
    let span = Span::<ReturnLists>::prefix(&list.key()).reversed();
    let span = match after {
        Some((at, id)) => span.resume_after(&(list.key(), at, id)),
        None => span,
    };
    let places = read.scan(span).map(|entry| entry.map(|((_, at, id), _)| ((at, id), ())));
    Found::of(places, limit)?.try_map(|((_, id), ())| Ok((id, orders::load(read, id.order())?.1)))
}

/// Counts the returns of a list, up to `most`.
pub fn count(read: &dyn ReadBytes, list: List, most: usize) -> Result<usize, Fault> {
    let mut entries = read.scan(Span::<ReturnLists>::prefix(&list.key())).take(most);
    entries.try_fold(0, |count, entry| entry.map(|_| count + 1))
}

/// Moves a return to the lists of its new status.
pub(super) fn relist(
    tx: &mut Txn<'_>,
    (at, id): Place,
    before: Option<Status>,
    after: Status,
) -> Result<(), Fault> {
    for list in before.into_iter().flat_map(List::all_with) {
        tx.delete::<ReturnLists>(&(list.key(), at, id))?;
    }
    List::all_with(after).try_for_each(|list| tx.put::<ReturnLists>(&(list.key(), at, id), &Present))
}
