//! Keeps an import from undoing what was edited in the shop after its file was made.

use shop::catalog::{self, Content, UpsertProducts};
use shop::{Command, Detail, detail};
use shopnode_api_types::change::{FileAge, undone_edit};
use shopnode_files::import::Plan;
use storage::{Fault, View};

/// Returns why a product must not be imported.
pub(super) fn check_product(
    view: &View<'_>,
    content: &Content,
    age: FileAge,
) -> Result<Option<Detail>, Fault> {
    let known = catalog::product_by_slug(view, &content.slug)?;
    if known.is_none_or(|(_, product)| product.has(content)) {
        return Ok(None);
    }
    check(view, &Command::from(UpsertProducts { products: vec![content.clone()] }), age)
}

/// Replaces each step that would undo an edit by an error.
pub(super) fn check_plan(view: &View<'_>, plan: &mut Plan, age: FileAge) -> Result<(), Fault> {
    for step in std::mem::take(&mut plan.steps) {
        match check(view, &step.command, age)? {
            Some(cause) => plan.notes.fail(step.row, "", cause),
            None => plan.steps.push(step),
        }
    }
    Ok(())
}

fn check(view: &View<'_>, command: &Command, age: FileAge) -> Result<Option<Detail>, Fault> {
    let Some(at) = undone_edit(view, command, age)? else { return Ok(None) };
    Ok(Some(detail!(
        "the file would undo the edit of {time} in the shop: update the file, or import with the option to overwrite",
        time = at.to_string()
    )))
}
