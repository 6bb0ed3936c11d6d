//! Keeps an import from undoing what was edited or deleted in the shop.

use shop::catalog::{self, Content, UpsertProducts};
use shop::{Command, Detail, detail};
use shopnode_api_types::change::{Deletion, FileAge, LaterWrites, UndoneEdit, undone_edit};
use shopnode_files::import::Plan;
use storage::{Fault, View};

/// Returns why a product must not be imported.
pub(super) fn check_product(
    view: &View<'_>,
    content: &Content,
    age: FileAge,
    later: &mut LaterWrites,
) -> Result<Option<Detail>, Fault> {
    let is_harmless = match catalog::indexed_product_by_slug(view, &content.slug)? {
        Some(product) => product.has(content),
        None => !later.has_deletions(),
    };
    if is_harmless {
        return Ok(None);
    }
    check(view, &Command::from(UpsertProducts { products: vec![content.clone()] }), age, later)
}

/// Replaces each step that would undo an edit by an error.
pub(super) fn check_plan(
    view: &View<'_>,
    plan: &mut Plan,
    age: FileAge,
    later: &mut LaterWrites,
) -> Result<(), Fault> {
    for step in std::mem::take(&mut plan.steps) {
        match check(view, &step.command, age, later)? {
            Some(cause) => plan.notes.fail(step.row, "", cause),
            None => plan.steps.push(step),
        }
    }
    Ok(())
}

fn check(
    view: &View<'_>,
    command: &Command,
    age: FileAge,
    later: &mut LaterWrites,
) -> Result<Option<Detail>, Fault> {
    if let Some(deletion) = later.undone_deletion(view, command)? {
        return Ok(Some(deletion_error(deletion)));
    }
    let Some(UndoneEdit { at, field }) = undone_edit(view, command, age, later)? else { return Ok(None) };
    let time = at.to_string();
    let Some(field) = field else {
        return Ok(Some(detail!(
            "this record was written in the shop at {time}, after the file was made, and any field may be newer than the file's: remove it from the file, or import with the option to overwrite",
            time
        )));
    };
    Ok(Some(match command {
        Command::User(_) => detail!(
            "the file changes {field} of a customer who was edited in the shop at {time}: remove the row, or import with the option to overwrite",
            field,
            time
        ),
        _ => detail!(
            "the file changes {field}, and would undo the edit of {time} in the shop: enter the shop's value in the file, or import with the option to overwrite",
            field,
            time
        ),
    }))
}

fn deletion_error(deletion: Deletion) -> Detail {
    match deletion {
        Deletion::Record(at) => detail!(
            "this record was deleted in the shop at {time}: remove it from the file, or import with the option to overwrite",
            time = at.to_string()
        ),
        Deletion::Unknown(at) => detail!(
            "the shop lacks this record, and cannot tell whether it was among those deleted up to {time}: remove the deleted records from the file and save it, or import with the option to overwrite",
            time = at.to_string()
        ),
        Deletion::Erasure(at) => detail!(
            "the shop lacks this customer, and cannot tell whether it is the one who was erased at {time}: remove all erased customers from the file and save it, or import with the option to overwrite",
            time = at.to_string()
        ),
    }
}
