//! Works out the commands that take a change back. They name the revisions that were read, so the shop rejects them if somebody
//! is faster.

use serde::de::DeserializeOwned;
use serde_json::Value;
use shop::audit::{Change, Entry, Kept, MAX_CHANGES};
use shop::catalog::{
    CategoryDetails, Content, CreateCategory, DeleteCategory, DeleteProduct, Product, Status, UpdateCategory,
    UpdateProduct,
};
use shop::ids::ProductId;
use shop::import::Written;
use shop::inventory::queries::{movements, stock_of};
use shop::inventory::{AdjustStock, Movement, Reason, SetStock};
use shop::pagination::MAX_LIMIT;
use shop::past_order::{DeletePastOrder, PutPastOrders};
use shop::pricing::{PutPromotion, PutPromotionIf, SetShipping, SetTax};
use shop::storefront::{DeletePage, PageContent, PutPage, SetRedirects, UpdateStorefront, storefront};
use shop::user::Scopes;
use shop::{Code, Command, Detail, Halt, Rejection, detail};
use storage::{Fault, ReadBytes};

use super::difference::{has_fields, names};
use super::product::ProductDocument;
use super::subject::{Subject, Version};
use crate::Checks;
use crate::catalog::{HasImages, check_content, with_copies_of};

/// How many pages of a stock row's movements are searched.
const MAX_MOVEMENT_PAGES: usize = 10;

/// How to undo an entry of the audit trail.
#[derive(Debug)]
pub struct Undo {
    /// The scopes with which the API changes the entry's records.
    pub scopes: Scopes,
    /// Empty if the records are as they were before the entry.
    pub commands: Result<Vec<Command>, Rejection>,
}

/// Restores the fields that an entry has changed, and keeps later changes of other fields.
pub fn undo_entry(read: &dyn ReadBytes, entry: &Entry, changes: &[Change]) -> Result<Undo, Fault> {
    let mut scopes = Scopes::default();
    for change in changes {
        if let Some(subject) = Subject::of(change.table, &change.key)? {
            scopes = scopes.with(subject.scope());
        }
    }
    let planned = || {
        if changes.is_empty() {
            return Err(not_possible());
        }
        if entry.records as usize > changes.len() {
            return Err(conflict(detail!(
                "a change of more than {most} records can be undone only if it was an import",
                most = MAX_CHANGES
            )));
        }
        let commands = changes.iter().map(|change| undo_change(read, change));
        Ok(commands.collect::<Result<Vec<_>, Halt>>()?.concat())
    };
    let commands = match planned() {
        Ok(commands) => Ok(commands),
        Err(Halt::Rejected(rejection)) => Err(rejection),
        Err(Halt::Fault(fault)) => return Err(fault),
    };
    Ok(Undo { scopes, commands })
}

fn undo_change(read: &dyn ReadBytes, change: &Change) -> Result<Vec<Command>, Halt> {
    let subject = Subject::of(change.table, &change.key)?.ok_or_else(not_possible)?;
    if matches!(subject, Subject::Product(_)) && changes_sku(change)? {
        return Err(conflict(detail!("a change of a SKU cannot be undone: enter the old SKU again")));
    }
    let document = |kept: &Kept| match kept {
        Kept::Absent => Ok(subject.version(None)?.document),
        Kept::Record(bytes) => Ok(subject.version(Some(bytes))?.document),
        Kept::Omitted => {
            Err(conflict(detail!("this record is too large for the history to keep its old values")))
        }
    };
    let before = document(&change.before)?;
    let after = document(&change.after)?;
    let now = subject.current(read)?;
    let is_possible = match subject {
        Subject::Product(_) | Subject::Promotion(_) => !before.is_null() && !after.is_null(),
        Subject::Category(_) | Subject::Page(_) | Subject::Tax => !before.is_null(),
        Subject::Stock(..) => ["safety", "low_at"].iter().all(|name| before[name] == after[name]),
        // Opening the shop has checks of its own.
        Subject::Storefront => before["access"] == after["access"] && before != after,
        Subject::Redirect(_) | Subject::Shipping | Subject::PastOrder(_) => true,
    };
    if !is_possible {
        return Err(not_possible());
    }
    // The fields of the other records depend on each other.
    let by_field =
        matches!(subject, Subject::Product(_) | Subject::Category(_) | Subject::Page(_) | Subject::Stock(..));
    let Some(target) = revert(&before, &after, &now.document, by_field) else {
        return Err(conflict(detail!(
            "a later change has replaced this one: undo that first, or edit the record"
        )));
    };
    write(read, &subject, &now, target)
}

/// Restoring the product would make a new variant, and leave the claims of orders with the renamed one.
fn changes_sku(change: &Change) -> Result<bool, Fault> {
    let (Kept::Record(before), Kept::Record(after)) = (&change.before, &change.after) else {
        return Ok(false);
    };
    let before = <Product as storage::Value>::decode(before)?.variants;
    let after = <Product as storage::Value>::decode(after)?.variants;
    Ok(before.iter().any(|old| after.iter().any(|new| old.id == new.id && old.sku != new.sku)))
}

/// Returns `now` with the fields of `before` that `after` has changed, or `None` if one of them was changed again.
fn revert(before: &Value, after: &Value, now: &Value, by_field: bool) -> Option<Value> {
    if before == after || now == before {
        return Some(now.clone());
    }
    if now == after {
        return Some(before.clone());
    }
    if !by_field || ![before, after, now].into_iter().all(has_fields) {
        return None;
    }
    let mut members = serde_json::Map::new();
    for name in names(&[before, after, now]) {
        let value = revert(&before[name], &after[name], &now[name], true)?;
        if !value.is_null() || now.get(name).is_some_and(Value::is_null) {
            members.insert(name.to_owned(), value);
        }
    }
    Some(Value::Object(members))
}

/// Restores a record that an import has written, unless it has changed since. Stock gets a counter-movement, so sales
/// since then stay deducted.
pub fn undo_written(read: &dyn ReadBytes, written: &Written) -> Result<Vec<Command>, Halt> {
    let subject = Subject::of(written.table, &written.key)?.ok_or_else(not_possible)?;
    let before = subject.version(written.before.as_deref())?;
    let after = subject.version(written.after.as_deref())?;
    let now = subject.current(read)?;
    if let Subject::Stock(sku, location) = subject {
        let by = on_hand(&before.document) - on_hand(&after.document);
        if by == 0 {
            return Ok(Vec::new());
        }
        if on_hand(&now.document) != on_hand(&after.document)
            && has_moved(read, now.revision, after.revision, |movement| movement.reason == Reason::Set)?
        {
            return Err(conflict(detail!("the stock was counted again after the import")));
        }
        let reason = Some("import undone".to_owned());
        return Ok(vec![AdjustStock { sku, location: Some(location), by, reason }.into()]);
    }
    let is_as_written = now.document == after.document || differs_by_copies(&subject, &after, &now)?;
    if !is_as_written && now.document != before.document {
        return Err(conflict(detail!("it was changed after the import")));
    }
    write(read, &subject, &now, before.document)
}

/// Returns whether the only change since the import is that its images were copied into the shop.
pub(super) fn differs_by_copies(subject: &Subject, after: &Version, now: &Version) -> Result<bool, Halt> {
    // Pages and categories do not note where their copies came from.
    fn are_alike<T: HasImages + PartialEq>(mut after: T, mut now: T) -> bool {
        let had_foreign_images = !after.foreign_images().is_empty();
        after.map_images(&mut |_| Some(String::new()));
        now.map_images(&mut |_| Some(String::new()));
        had_foreign_images && after == now
    }
    let after = &after.document;
    let now = &now.document;
    Ok(match subject {
        _ if after.is_null() || now.is_null() => false,
        Subject::Product(_) => {
            let now = content(now)?;
            with_copies_of(content(after)?, &now) == now
        }
        Subject::Page(_) => are_alike::<PageContent>(typed(after)?, typed(now)?),
        Subject::Category(_) => {
            after["title"] == now["title"]
                && are_alike::<CategoryDetails>(typed(&after["details"])?, typed(&now["details"])?)
        }
        _ => false,
    })
}

/// Returns the commands that give a record the document `target`.
fn write(
    read: &dyn ReadBytes,
    subject: &Subject,
    now: &Version,
    mut target: Value,
) -> Result<Vec<Command>, Halt> {
    if target == now.document {
        return Ok(Vec::new());
    }
    let if_revision = Some(now.revision);
    let command: Command = match subject.clone() {
        Subject::Product(id) if target.is_null() => return withdraw(read, id, now),
        Subject::Product(id) => {
            let content = content(&target)?;
            let mut checks = Checks::new();
            check_content(&content, &mut checks);
            checks
                .finish()
                .map_err(|_| conflict(detail!("the old values do not fit the product as it is now")))?;
            UpdateProduct { id, if_revision: now.revision, content }.into()
        }
        Subject::Category(slug) if target.is_null() => DeleteCategory { slug, if_revision }.into(),
        Subject::Category(slug) => {
            let title = typed(&target["title"])?;
            let details = typed(&target["details"])?;
            match now.document.is_null() {
                true => CreateCategory { slug, title, details }.into(),
                false => UpdateCategory { slug, if_revision, title, details: Some(details) }.into(),
            }
        }
        Subject::Page(slug) if target.is_null() => DeletePage { slug, if_revision }.into(),
        Subject::Page(slug) => PutPage { slug, if_revision, content: typed(&target)? }.into(),
        Subject::PastOrder(id) if target.is_null() => DeletePastOrder { id }.into(),
        Subject::PastOrder(_) => PutPastOrders { orders: vec![(typed(&target)?, None)] }.into(),
        Subject::Redirect(path) => SetRedirects { redirects: vec![(path, typed(&target)?)] }.into(),
        Subject::Stock(sku, location) => {
            let if_on_hand = Some(on_hand(&now.document));
            SetStock { sku, location: Some(location), on_hand: on_hand(&target), if_on_hand }.into()
        }
        Subject::Promotion(_) => {
            PutPromotionIf { revision: now.revision, put: PutPromotion { promotion: typed(&target)? } }.into()
        }
        Subject::Storefront => {
            UpdateStorefront { if_revision, settings: typed(&target)?, password: storefront(read)?.password }
                .into()
        }
        Subject::Shipping => {
            target["revision"] = now.revision.into();
            SetShipping { table: typed(&target)? }.into()
        }
        Subject::Tax => {
            target["revision"] = now.revision.into();
            SetTax { table: typed(&target)? }.into()
        }
    };
    Ok(vec![command])
}

/// Archives a product, and deletes it unless somebody has ordered it.
fn withdraw(read: &dyn ReadBytes, id: ProductId, now: &Version) -> Result<Vec<Command>, Halt> {
    let content = Content { status: Status::Archived, ..content(&now.document)? };
    let mut is_ordered = false;
    for variant in &content.variants {
        for level in stock_of(read, &variant.sku)? {
            is_ordered = is_ordered
                || has_moved(read, level.row.last_movement, 0, |movement| movement.order_id.is_some())?;
        }
    }
    let mut commands = vec![Command::from(UpdateProduct { id, if_revision: now.revision, content })];
    if !is_ordered {
        commands.push(DeleteProduct { id, if_revision: None }.into());
    }
    Ok(commands)
}

/// Returns whether a row whose last movement is `last` has such a movement after `since`, or too many to tell.
fn has_moved(
    read: &dyn ReadBytes,
    mut last: u64,
    since: u64,
    is_sought: impl Fn(&Movement) -> bool,
) -> Result<bool, Fault> {
    for _ in 0..MAX_MOVEMENT_PAGES {
        let found = movements(read, last, MAX_LIMIT)?;
        for (_, movement) in &found.items {
            if last <= since || is_sought(movement) {
                return Ok(last > since);
            }
            last = movement.previous;
        }
        if found.next.is_none() {
            return Ok(false);
        }
    }
    Ok(true)
}

fn on_hand(stock: &Value) -> i64 {
    stock["on_hand"].as_i64().unwrap_or(0)
}

fn content(document: &Value) -> Result<Content, Halt> {
    typed::<ProductDocument>(document).map(Content::from)
}

fn typed<T: DeserializeOwned>(document: &Value) -> Result<T, Halt> {
    T::deserialize(document).map_err(|_| not_possible())
}

fn not_possible() -> Halt {
    conflict(detail!("this kind of change cannot be undone"))
}

fn conflict(detail: impl Into<Detail>) -> Halt {
    Rejection::new(Code::Conflict, detail).into()
}
