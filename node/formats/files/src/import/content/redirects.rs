use std::collections::BTreeMap;

use shop::detail;
use shop::storefront::redirect;
use shopnode_api_types::member;
use shopnode_api_types::storefront::{RedirectsPatch, read_redirect};
use storage::{Fault, View};

use super::table::{COMMAND, Column, Item, columns};
use super::{ContentFile, Plan, Shop, Step};

columns! {
    FROM = "Redirect from" | "Path",
    TO = "Redirect to" | "Target",
    COMMAND,
}

pub(super) fn plan(
    file: &ContentFile,
    view: &View<'_>,
    shop: &Shop,
    items: &[&Item],
    plan: &mut Plan,
) -> Result<(), Fault> {
    // By pointer into the patch: the row, the old path, and whether the redirect is new.
    let mut patch = RedirectsPatch::default();
    let mut rows = BTreeMap::new();
    for item in items {
        let row = &item.first;
        let from = file.text(&item.first, FROM);
        let to = file.text(&item.first, TO);
        if let Some(other) = item.rows().find(|other| file.text(other, TO) != to) {
            let detail =
                format!("row {} redirects the same path to another target: remove one of them", row.line);
            plan.notes.fail(other.line, file.name(FROM), detail);
            continue;
        }
        match read_redirect(from, to) {
            Err(rejection) => file.refuse(row, rejection, &[("/from", FROM), ("/to", TO)], &mut plan.notes),
            Ok((key, target)) => match redirect(view, &key)? {
                Some(known) if known == target => plan.unchanged += 1,
                known if !file.check_command(row, known.is_some(), &mut plan.notes) => {}
                _ if shop.redirect_edits.may_have(view, &key)? => {
                    let detail = detail!(
                        "this redirect may have been edited or deleted in the shop: remove the row, or import with the option to overwrite"
                    );
                    plan.notes.fail(row.line, file.name(TO), detail);
                }
                known => {
                    patch.0.insert(from.to_owned(), Some(to.to_owned()));
                    rows.insert(member("", from), (row.line, from, known.is_none()));
                }
            },
        }
    }
    // Loops show only in the whole batch. Each round removes at least one row.
    while let Some(first) = rows.values().map(|(line, ..)| *line).min() {
        let rejection = match patch.command(view, &shop.base)? {
            Ok(command) => {
                let created = rows.values().filter(|(.., is_new)| *is_new).count() as u32;
                plan.steps.push(Step {
                    command: command.into(),
                    row: first,
                    created,
                    updated: rows.len() as u32 - created,
                });
                break;
            }
            Err(rejection) => rejection,
        };
        let before = rows.len();
        for at in &rejection.errors {
            if let Some((line, from, _)) = rows.remove(&at.pointer) {
                patch.0.remove(from);
                plan.notes.fail(line, file.name(TO), at.detail.clone());
            }
        }
        if rows.len() == before {
            rows.values().for_each(|(line, ..)| plan.notes.fail(*line, "", &rejection.detail));
            break;
        }
    }
    Ok(())
}
