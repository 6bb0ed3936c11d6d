//! Reads the audit trail, and undoes its entries.

use serde::Serialize;
use shop::audit::{Change, Entry, UndoChange, kept, queries};
use shop::ids::{ApiKeyId, ClientId, OrderId, ProductId, StaffId};
use shop::staff::member;
use shop::user::{Scope, Scopes};
use shop::{Actor, Code, tables};
use shopnode_api_types::Page;
use shopnode_api_types::audit::{AuditEntryView, AuditQuery};
use shopnode_api_types::change::{RecordChange, undo_entry};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult};
use storage::{Fault, View};

use crate::names::{Nameable, ambiguous};
use crate::pricing::tax_table;

/// The tables whose records are changed many at a time. In other entries, the first record is the cause of the rest.
const BULK_TABLES: [u8; 5] =
    [tables::PRODUCTS, tables::STOCK, tables::CATEGORIES, tables::PAGES, tables::REDIRECTS];

/// An entry with its changes as merchants read them.
#[derive(Debug, Serialize)]
pub struct HistoryEntry {
    #[serde(flatten)]
    pub entry: AuditEntryView,
    pub changes: Vec<RecordChange>,
    /// Whether the caller can undo it now.
    pub can_undo: bool,
}

pub fn entry_not_found(index: u64) -> Problem {
    Problem::new(Code::NotFound, format!("audit trail entry {index} not found"))
}

/// Lists entries, newest first.
///
/// # Errors
/// `invalid_parameter`, `conflict` if a name fits several records, and as [`Call::read`].
pub async fn list_entries(
    call: &Call,
    query: AuditQuery,
) -> Result<ReadResult<Page<AuditEntryView>>, Problem> {
    list(call, query, |view, index, entry, _| AuditEntryView::of(view, index, entry)).await
}

/// As [`list_entries`], with the changes of each. In the history of one object, its own change comes first.
///
/// # Errors
/// As [`list_entries`].
pub async fn list_history(call: &Call, query: AuditQuery) -> Result<Page<HistoryEntry>, Problem> {
    let scopes = call.principal.scopes();
    let found = list(call, query, move |view, index, entry, object| {
        history_entry(view, index, entry, object, scopes)
    });
    Ok(found.await?.value)
}

/// Returns one entry with its changes.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_history(call: &Call, index: u64) -> Result<HistoryEntry, Problem> {
    let scopes = call.principal.scopes();
    let found = call.read(move |view| {
        let (entry, _) = queries::entry(view, index)?.ok_or_else(|| entry_not_found(index))?;
        Ok(history_entry(view, index, &entry, None, scopes)?)
    });
    Ok(found.await?.value)
}

fn history_entry(
    view: &View<'_>,
    index: u64,
    entry: &Entry,
    object: Option<&str>,
    scopes: Scopes,
) -> Result<HistoryEntry, Fault> {
    let mut changes = queries::entry(view, index)?.map(|(_, changes)| changes).unwrap_or_default();
    let undo = undo_entry(view, entry, &changes)?;
    if let Some(object) = object
        && changes.first().is_some_and(|first| BULK_TABLES.contains(&first.table))
        && let Some(own) = change_of(view, index, object)?
    {
        changes.retain(|other| *other != own);
        changes.insert(0, own);
    }
    let mut shown = AuditEntryView::of(view, index, entry)?;
    // A member needs no name.
    if let (None, Actor::Staff(id)) = (&shown.actor_name, entry.actor)
        && scopes.allows(Scope::StaffWrite)
    {
        shown.actor_name = member(view, id)?.map(|member| member.personal.into_inner().email);
    }
    Ok(HistoryEntry {
        entry: shown,
        changes: changes
            .iter()
            .map(|change| RecordChange::of_audit(view, change))
            .collect::<Result<_, _>>()?,
        can_undo: scopes.covers(undo.scopes) && undo.commands.is_ok_and(|commands| !commands.is_empty()),
    })
}

fn change_of(view: &View<'_>, index: u64, object: &str) -> Result<Option<Change>, Fault> {
    for change in queries::kept_changes(view, index) {
        let change = change?;
        if kept::object(change.table, &change.key)? == object {
            return Ok(Some(change));
        }
    }
    Ok(None)
}

/// `shown` also gets the object that the query asks for.
async fn list<T: Send + 'static>(
    call: &Call,
    query: AuditQuery,
    shown: impl Fn(&View<'_>, u64, &Entry, Option<&str>) -> Result<T, Fault> + Send + 'static,
) -> Result<ReadResult<Page<T>>, Problem> {
    let (mut filter, before, limit) = query.read()?;
    let seen = call.read(move |view| {
        filter.actor = filter.actor.map(|actor| actor_id(view, actor)).transpose()?;
        filter.object = filter.object.map(|object| object_id(view, object)).transpose()?;
        let object = filter.object.clone();
        let found = queries::list(view, filter, before, limit)?;
        Ok(Page::of(
            found.try_map(|(index, entry)| shown(view, index, &entry, object.as_deref()))?,
            |entry| entry,
        ))
    });
    seen.await
}

/// Restores the fields that an entry has changed. The caller needs the scopes of that change, and `audit:read` unless the
/// change is their own.
///
/// # Errors
/// `not_found`, `forbidden`, `conflict` if the change cannot be undone, and as [`Call::execute`].
pub async fn undo_change(call: &Call, index: u64) -> Result<CommandResult, Problem> {
    let principal = call.principal;
    let planned = call.read(move |view| {
        let found = queries::entry(view, index)?
            .filter(|(entry, _)| entry.actor == principal.actor() || principal.has(Scope::AuditRead));
        let (entry, changes) = found.ok_or_else(|| entry_not_found(index))?;
        Ok(undo_entry(view, &entry, &changes)?)
    });
    let undo = planned.await?.value;
    if let Some(scope) = Scope::ALL.iter().find(|scope| undo.scopes.names(**scope) && !principal.has(**scope))
    {
        return Err(Problem::new(Code::Forbidden, format!("these credentials lack the scope {scope}")));
    }
    let command = match undo.commands {
        Ok(commands) => {
            tax_table::check_undo(call, &commands).await?;
            UndoChange { commands }
        }
        // The record may have changed since the first attempt, which gets its stored response.
        Err(_) if call.is_repeated(UndoChange { commands: Vec::new() }).await? => {
            UndoChange { commands: Vec::new() }
        }
        Err(rejection) => return Err(rejection.into()),
    };
    let done = call.execute(command, call.fingerprint(&index.to_be_bytes())).await?;
    // After the response, this node shows no old price either. If it stays behind, the change is undone all the same.
    let _ = call.read_after(done.index, |_| Ok(())).await;
    Ok(done)
}

/// Returns the id of the staff member, client or key with this name. Other text is an id.
fn actor_id(view: &View<'_>, text: String) -> Result<String, Problem> {
    let found = [ids::<StaffId>(view, &text)?, ids::<ClientId>(view, &text)?, ids::<ApiKeyId>(view, &text)?];
    id_or(text, "actor", &found.concat())
}

/// Returns the id for `1001`, `orders/1001`, `products/SLUG` and `products/SKU`. A slug needs its path, because
/// objects such as `shipping` have none.
fn object_id(view: &View<'_>, text: String) -> Result<String, Problem> {
    let found = match text.strip_prefix("products/") {
        Some(name) => ids::<ProductId>(view, name)?,
        None => ids::<OrderId>(view, text.trim_start_matches("orders/"))?,
    };
    id_or(text, "object", &found)
}

fn ids<T: Nameable>(view: &View<'_>, name: &str) -> Result<Vec<String>, Problem> {
    Ok(T::named(view, name)?.iter().map(T::to_string).collect())
}

fn id_or(text: String, noun: &str, found: &[String]) -> Result<String, Problem> {
    match found {
        [] => Ok(text),
        [id] => Ok(id.clone()),
        several => Err(ambiguous(noun, several)),
    }
}
