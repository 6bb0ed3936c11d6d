//! Reads imports and their items.

use std::ops::Range;

use storage::{Fault, Read, ReadBytes, Span};

use crate::ids::JobId;
use crate::import::{Import, Imports, ImportsByExpiry, Item, Items, Part, Written, WrittenKey};
use crate::pagination::Found;
use crate::time::Timestamp;

pub fn import(read: &dyn ReadBytes, id: JobId) -> Result<Option<Import>, Fault> {
    read.get::<Imports>(&id)
}

/// Returns dry runs, imports and undos, newest first.
pub fn imports(
    read: &dyn ReadBytes,
    after: Option<JobId>,
    limit: usize,
) -> Result<Found<(JobId, Import), JobId>, Fault> {
    let span = Span::<Imports>::all().reversed();
    let span = match after {
        Some(after) => span.resume_after(&after),
        None => span,
    };
    Found::of(read.scan(span), limit)
}

pub fn item(read: &dyn ReadBytes, id: JobId, part: Part, number: u32) -> Result<Option<Item>, Fault> {
    let stored = read.get::<Items>(&(id, part as u8, number))?;
    stored.map(|item| complete(read, id, number, item)).transpose()
}

/// Gives a large change its earlier record back.
fn complete(read: &dyn ReadBytes, id: JobId, number: u32, mut item: Item) -> Result<Item, Fault> {
    if let Item::Written(Written { before: Some(before), .. }) = &mut item
        && before.is_empty()
    {
        let Some(Item::Piece(bytes)) = read.get::<Items>(&(id, Part::Earlier as u8, number))? else {
            return Err(Fault::corrupt(
                "an import",
                format!("change {number} of {id} lacks its earlier record"),
            ));
        };
        *before = bytes;
    }
    Ok(item)
}

/// Returns the items of a part with their numbers, in order.
pub fn items(
    read: &dyn ReadBytes,
    id: JobId,
    part: Part,
    after: Option<u32>,
    limit: usize,
) -> Result<Found<(u32, Item), u32>, Fault> {
    let span = Span::<Items>::prefix(&(id, part as u8));
    let span = match after {
        Some(after) => span.resume_after(&(id, part as u8, after)),
        None => span,
    };
    let rows = read.scan(span).map(|row| {
        row.and_then(|((_, _, number), item)| complete(read, id, number, item).map(|item| (number, item)))
    });
    Found::of(rows, limit)
}

/// Returns which records an import has written under these numbers.
pub fn written_keys(
    read: &dyn ReadBytes,
    id: JobId,
    numbers: Range<u32>,
) -> impl Iterator<Item = Result<(u32, Option<WrittenKey>), Fault>> {
    let key = |number: u32| (id, Part::Changes as u8, number);
    let span = Span::<Items>::from(&key(numbers.start)).until(&key(numbers.end));
    read.scan_stored(span).map(|row| {
        let ((_, _, number), item) = row?;
        Ok((number, WrittenKey::of_item(item.bytes())?))
    })
}

/// Returns the key of the import that expired first, if any has.
pub fn first_expired(read: &dyn ReadBytes, now: Timestamp) -> Result<Option<(u64, JobId)>, Fault> {
    let first = read.scan::<ImportsByExpiry>(Span::all()).next().transpose()?;
    Ok(first.map(|(key, _)| key).filter(|(expires_at, _)| *expires_at <= now.millis()))
}
