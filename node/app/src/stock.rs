//! Changes stock in batches, lists its movements, and saves locations.

use serde_json::Value;
use shop::ids::LocationId;
use shop::inventory::{self, ChangeStock, Location, Stock, StockEdit, StockLevel, UpdateLocation, queries};
use shop::user::Scope;
use shop::{Code, Outcome, Rejection, detail};
use shopnode_api_types::inventory::{
    LocationInput, LocationView, MovementView, MovementsQuery, StockChangeInput, StockChanges, patch_location,
};
use shopnode_api_types::{Checks, Cursor, Page, Reference, item};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult, expected_revision, unexpected};
use storage::{Read, Span, View};

use crate::lists::stock_of;
use crate::names::{Place, resolve};

/// The most changes that fit into one command.
const MAX_CHANGES: usize = 1_000;

pub fn location_not_found() -> Problem {
    Problem::new(Code::NotFound, "location not found")
}

/// Returns the problem with each pointer that `place` maps to another.
pub fn repoint(problem: Problem, place: impl Fn(&str) -> Option<String>) -> Problem {
    let mut errors = problem.errors().to_vec();
    for error in &mut errors {
        error.pointer = place(&error.pointer).unwrap_or_else(|| error.pointer.clone());
    }
    Rejection::of_all(problem.code(), problem.detail(), errors).map_or(problem, Problem::from)
}

/// Splits a pointer into an item of `list`: `/lines/3/sku` is 3 and `/sku`.
pub fn item_of<'a>(pointer: &'a str, list: &str) -> Option<(usize, &'a str)> {
    let rest = pointer.strip_prefix(list)?.strip_prefix('/')?;
    let (number, within) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    Some((number.parse().ok()?, within))
}

/// Puts the errors of a part of the body below that part's pointer.
pub(crate) fn below(pointer: &str, problem: impl Into<Problem>) -> Problem {
    repoint(problem.into(), |within| Some(format!("{pointer}{within}")))
}

/// # Errors
/// `forbidden` if the caller may not change stock.
pub(crate) fn authorize_stock(call: &Call) -> Result<(), Problem> {
    match call.principal.has(Scope::StockWrite) {
        true => Ok(()),
        false => Err(Problem::new(Code::Forbidden, "stock: these credentials lack the scope stock:write")),
    }
}

/// Returns the location that the field `location_id` names.
///
/// # Errors
/// As [`resolve`].
pub async fn named_location(
    call: &Call,
    field: Option<Reference<LocationId>>,
) -> Result<Option<LocationId>, Problem> {
    match field {
        Some(field) => resolve(call, field, Place::Field("/location_id")).await.map(Some),
        None => Ok(None),
    }
}

/// Makes all changes, or none.
///
/// # Errors
/// `invalid_value`, and as [`Call::execute`].
pub async fn change_stock(
    call: &Call,
    input: StockChanges,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let mut checks = Checks::new();
    checks.length("/changes", input.changes.len(), 1..=MAX_CHANGES, "changes");
    checks.finish()?;
    let mut changes = Vec::new();
    let mut pointers = Vec::new();
    for (at, change) in input.changes.into_iter().enumerate() {
        let pointer = format!("{}/{}", item("/changes", at), change.name());
        changes.push(edit(call, change).await.map_err(|problem| below(&pointer, problem))?);
        pointers.push(pointer);
    }
    call.execute(ChangeStock { changes }, fingerprint).await.map_err(|problem| {
        repoint(problem, |pointer| {
            let (at, within) = item_of(pointer, "/changes")?;
            let suffix = if matches!(within, "/from" | "/to") { "_location_id" } else { "" };
            Some(format!("{}{within}{suffix}", pointers.get(at)?))
        })
    })
}

async fn edit(call: &Call, change: StockChangeInput) -> Result<StockEdit, Problem> {
    Ok(match change {
        StockChangeInput::Set(input) => {
            let location = named_location(call, input.location_id.clone()).await?;
            StockEdit::Set(input.command(location)?)
        }
        StockChangeInput::Adjust(input) => {
            let location = named_location(call, input.location_id.clone()).await?;
            StockEdit::Adjust(input.command(location)?)
        }
        StockChangeInput::Thresholds(input) => {
            let location = named_location(call, input.location_id.clone()).await?;
            StockEdit::Thresholds(input.command(location)?)
        }
        StockChangeInput::Transfer(input) => {
            let from =
                resolve(call, input.from_location_id.clone(), Place::Field("/from_location_id")).await?;
            let to = resolve(call, input.to_location_id.clone(), Place::Field("/to_location_id")).await?;
            StockEdit::Transfer(input.command(from, to)?)
        }
    })
}

/// Returns a page of the movements of a SKU at a location, newest first.
///
/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn list_movements(
    call: &Call,
    query: MovementsQuery,
) -> Result<ReadResult<Page<MovementView>>, Problem> {
    let from: Option<u64> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    let location = match query.location_id {
        Some(location) => Some(resolve(call, location, Place::Query("location_id")).await?),
        None => None,
    };
    let seen = call.read(move |view| {
        let location = location.or(queries::locations(view)?.default_location());
        let rows = stock_of(view, &query.sku)?;
        let Some(row) = rows.iter().find(|level| Some(level.location) == location) else {
            return Ok(Page { data: Vec::new(), next_cursor: None });
        };
        // A cursor is a position in the event feed. It is valid only for a movement of this row.
        let from = match from {
            None => row.row.last_movement,
            Some(from) => checked(view, row, from)?,
        };
        let place = (row.sku.clone(), row.location);
        let found = inventory::history::list(view, &place, from, limit)?;
        Ok(Page::of(found, |(seq, record)| MovementView::of(place.clone(), seq, record)))
    });
    seen.await
}

fn checked(view: &View<'_>, row: &StockLevel, from: u64) -> Result<u64, Problem> {
    let recorded = shop::broker::queries::event_at(view, from)?;
    let of_row = recorded.is_none_or(|recorded| match recorded.event {
        shop::Event::Inventory(inventory::Event::Moved(movement)) => {
            movement.sku == row.sku && movement.location_id == row.location
        }
        _ => false,
    });
    let refuse = || Problem::new(Code::InvalidParameter, "cursor: the cursor is not valid for this list");
    of_row.then_some(from).ok_or_else(refuse)
}

/// Returns all locations, the default one first.
///
/// # Errors
/// As [`Call::read`].
pub async fn list_locations(call: &Call) -> Result<ReadResult<Vec<LocationView>>, Problem> {
    call.read_records(|view| {
        let book = queries::locations(view)?;
        Ok(LocationView::all(&book))
    })
    .await
}

/// Creates a location.
///
/// # Errors
/// `invalid_value`, and as [`Call::execute`].
pub async fn create_location(
    call: &Call,
    input: LocationInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, LocationView), Problem> {
    let (command, address) = input.command()?;
    let done = call.execute(command, fingerprint).await?;
    let mut location = location_in(&done)?;
    if address.is_some() {
        let id = location.id;
        let name = location.name.clone();
        match call
            .execute_further(UpdateLocation {
                id,
                if_revision: 0,
                name,
                address: address.clone(),
                is_closed: false,
            })
            .await
        {
            // The first of these requests has stored the address.
            Err(problem) if problem.code() == Code::PreconditionFailed => {}
            updated => _ = updated?,
        }
        location.details.address = address;
        location.details.revision = 1;
    }
    let view = view_of(call, &done, &location).await?;
    Ok((done, view))
}

/// Updates a location with a merge patch. The request must have `If-Match`.
///
/// # Errors
/// `not_found`, `conflict` for closing one that has stock, and as [`Call::execute`].
pub async fn update_location(
    call: &Call,
    id: LocationId,
    patch: Value,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, LocationView), Problem> {
    let expected = expected_revision(&call.headers)?;
    let command = call.read(move |view| {
        let book = queries::locations(view)?;
        let current = book.get(id).ok_or_else(location_not_found)?;
        let command = patch_location(current, patch)?;
        if command.is_closed && !current.details.is_closed && book.default_location() != Some(id) {
            check_empty(view, id)?;
        }
        Ok(command)
    });
    let mut command = command.await?.value;
    command.if_revision = expected.revision(command.if_revision);
    let done = call.execute(command, fingerprint).await?;
    let view = view_of(call, &done, &location_in(&done)?).await?;
    Ok((done, view))
}

/// Stock is keyed by SKU, so this reads all of it, which a command must not. Units that arrive before the location is
/// closed stay for sale, and can be moved out.
fn check_empty(view: &View<'_>, id: LocationId) -> Result<(), Problem> {
    for found in view.scan(Span::<Stock>::all()) {
        let ((sku, location), row) = found?;
        if location == id && row.levels != inventory::Levels::default() {
            let detail = detail!(
                "the location still has stock, such as {sku:?}: ship it or move it first",
                sku = sku.as_str()
            );
            return Err(Problem::at(Code::Conflict, "/is_closed", detail));
        }
    }
    Ok(())
}

fn location_in(done: &CommandResult) -> Result<Location, Problem> {
    match &done.outcome {
        Outcome::Inventory(
            inventory::Outcome::LocationCreated(location) | inventory::Outcome::LocationUpdated(location),
        ) => Ok(location.clone()),
        other => Err(unexpected(other)),
    }
}

/// The first location is permanently the default, so a repeated request gets the same response.
async fn view_of(call: &Call, done: &CommandResult, location: &Location) -> Result<LocationView, Problem> {
    let default = call.read_after(done.index, |view| Ok(queries::locations(view)?.default_location()));
    Ok(LocationView::of(location, default.await?.value))
}
