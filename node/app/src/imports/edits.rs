//! Keeps an import from undoing what was edited or deleted in the shop after its file was made.

use shop::catalog::{self, Content, UpsertProducts};
use shop::{Command, Detail, detail};
use shopnode_api_types::change::{FileAge, LaterWrites, undone_edit};
use shopnode_files::import::Plan;
use storage::{Fault, View};

/// Returns why a product must not be imported.
pub(super) fn check_product(
    view: &View<'_>,
    content: &Content,
    age: FileAge,
    later: &LaterWrites,
) -> Result<Option<Detail>, Fault> {
    let known = catalog::product_by_slug(view, &content.slug)?;
    let is_harmless = match known {
        Some((_, product)) => product.has(content),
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
    later: &LaterWrites,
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
    later: &LaterWrites,
) -> Result<Option<Detail>, Fault> {
    if let Some(at) = later.undone_deletion(view, command)? {
        return Ok(Some(detail!(
            "the file may bring back a record that was deleted or erased at {time}: remove that record and save the file again, or import with the option to overwrite",
            time = at.to_string()
        )));
    }
    let Some(at) = undone_edit(view, command, age, later)? else { return Ok(None) };
    Ok(Some(detail!(
        "the file would undo the edit of {time} in the shop: update the file, or import with the option to overwrite",
        time = at.to_string()
    )))
}
