//! Reads dry runs and imports, with their changes and errors.

use shop::Code;
use shop::ids::JobId;
use shop::import::{Item, Part, queries};
use shop::job::JobError;
use shop::user::Scope;
use shopnode_api_types::change::RecordChange;
use shopnode_api_types::job::JobsQuery;
use shopnode_api_types::{Cursor, Page};
use shopnode_files::import::ImportView;
use shopnode_gateway::{Call, Problem, ReadResult};
use storage::{Fault, View};

pub(super) fn import_not_found() -> Problem {
    Problem::new(Code::NotFound, "import not found: dry runs are kept for a day, and imports for 30 days")
}

/// Lists dry runs and imports, newest first.
///
/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn list_imports(call: &Call, query: JobsQuery) -> Result<ReadResult<Page<ImportView>>, Problem> {
    let (after, limit) = query.read()?;
    let now = call.app.clock.now();
    let list = move |view: &View<'_>| {
        let found = queries::imports(view, after, limit)?;
        Ok(flattened(Page::of(found.try_map(|(id, import)| ImportView::of(view, id, import, now))?, |it| it)))
    };
    call.read(list).await
}

/// Returns a dry run or an import.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_import(call: &Call, id: JobId) -> Result<ReadResult<ImportView>, Problem> {
    let now = call.app.clock.now();
    let find = move |view: &View<'_>| {
        let import = queries::import(view, id)?.ok_or_else(import_not_found)?;
        ImportView::of(view, id, import, now)?.ok_or_else(import_not_found)
    };
    call.read(find).await
}

/// Lists what a dry run would change, or what an import has changed. Stock, customers and past orders need their own scopes.
///
/// # Errors
/// As [`find_import`] and [`list_imports`].
pub async fn list_changes(
    call: &Call,
    id: JobId,
    query: JobsQuery,
) -> Result<ReadResult<Page<RecordChange>>, Problem> {
    let guarded = [
        ("stock", Scope::StockRead),
        ("customer", Scope::CustomersRead),
        ("subscriber", Scope::CustomersRead),
        ("past_order", Scope::OrdersRead),
    ];
    let may_see = |kind, scope| call.principal.has(scope) && (kind == "stock" || call.principal.is_staff());
    let hidden = Vec::from_iter(
        guarded.into_iter().filter(|&(kind, scope)| !may_see(kind, scope)).map(|(kind, _)| kind),
    );
    let change = move |view: &View<'_>, item: Item| {
        let change = match item {
            Item::Preview(json) => serde_json::from_str(&json).ok(),
            Item::Written(written) => RecordChange::of_written(view, &written)?,
            Item::Piece(_) | Item::Error(_) => None,
        };
        Ok(change.filter(|change: &RecordChange| !hidden.contains(&change.kind.as_str())))
    };
    list_items(call, id, Part::Changes, query, change).await
}

/// Lists the errors of a dry run or an import, or the records that an undo has skipped.
///
/// # Errors
/// As [`list_changes`].
pub async fn list_errors(
    call: &Call,
    id: JobId,
    query: JobsQuery,
) -> Result<ReadResult<Page<JobError>>, Problem> {
    let error = |_: &View<'_>, item: Item| Ok(if let Item::Error(error) = item { Some(error) } else { None });
    list_items(call, id, Part::Errors, query, error).await
}

async fn list_items<T: Send + 'static>(
    call: &Call,
    id: JobId,
    part: Part,
    query: JobsQuery,
    shown: impl Fn(&View<'_>, Item) -> Result<Option<T>, Fault> + Send + 'static,
) -> Result<ReadResult<Page<T>>, Problem> {
    let after: Option<u32> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    let list = move |view: &View<'_>| {
        queries::import(view, id)?.ok_or_else(import_not_found)?;
        let found = queries::items(view, id, part, after, limit)?;
        Ok(flattened(Page::of(found.try_map(|(_, item)| shown(view, item))?, |it| it)))
    };
    call.read(list).await
}

fn flattened<T>(page: Page<Option<T>>) -> Page<T> {
    Page { data: page.data.into_iter().flatten().collect(), next_cursor: page.next_cursor }
}
