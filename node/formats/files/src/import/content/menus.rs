use serde_json::json;
use shop::input::refused;
use shop::storefront::{Link, MenuItem, SubmenuItem, storefront};
use shop::version::THIRD_MENU_LEVEL_SINCE;
use shopnode_api_types::storefront::patch_storefront;
use storage::{Fault, View};

use super::table::{COMMAND, Column, HANDLE, Item, Row, columns};
use super::{ContentFile, Plan, Shop};
use crate::import::Notes;

columns! {
    HANDLE,
    TITLE = "Menu Item: Title",
    COMMAND,
    URL = "Menu Item: URL",
    KIND = "Menu Item: Resource Type",
    RESOURCE = "Menu Item: Resource Handle",
    PARENT = "Menu Item: Parent Title",
    POSITION = "Menu Item: Position",
    ITEM_COMMAND = "Menu Item: Command",
}

/// Replaces the main menu or the footer.
pub(super) fn plan(
    file: &ContentFile,
    view: &View<'_>,
    shop: &Shop,
    item: &Item,
    plan: &mut Plan,
) -> Result<(), Fault> {
    let row = &item.first;
    let errors = plan.notes.error_count;
    let name = match file.text(row, HANDLE).to_lowercase().as_str() {
        "main-menu" | "main" => "main",
        "footer" => "footer",
        other => {
            let detail = refused(other, "this menu is skipped: the storefront has only main-menu and footer");
            plan.notes.warn(row.line, file.name(HANDLE), detail);
            return Ok(());
        }
    };
    let menu = menu(file, item, shop.active_version, &mut plan.notes);
    let known = storefront(view)?;
    // The patch has no password to hash.
    match patch_storefront(&known, json!({"menus": {name: menu}}), |_| [0; 32]) {
        Ok(_) if plan.notes.error_count > errors => {}
        Ok(command) => {
            plan.add(row.line, Some(known.settings.menus), command.settings.menus.clone(), command)
        }
        Err(rejection) => {
            for at in rejection.errors {
                plan.notes.fail(row.line, "", format!("{}: {}", at.pointer, at.detail));
            }
        }
    }
    Ok(())
}

fn menu(file: &ContentFile, item: &Item, active_version: u32, notes: &mut Notes) -> Vec<MenuItem> {
    let mut rows = file.sorted(item, POSITION);
    rows.retain(|row| {
        !file.text(row, TITLE).is_empty() && !file.text(row, ITEM_COMMAND).eq_ignore_ascii_case("delete")
    });
    let (top, nested): (Vec<&Row>, Vec<&Row>) =
        rows.into_iter().partition(|row| file.text(row, PARENT).is_empty());
    let entry = |row: &Row| MenuItem {
        title: file.text(row, TITLE).to_owned(),
        url: url(file, row),
        links: Vec::new(),
    };
    // The settings allow fewer, so an excess is still reported.
    let mut menu: Vec<MenuItem> = top.into_iter().take(100).map(entry).collect();
    let mut deeper = Vec::new();
    for row in nested {
        match menu.iter_mut().find(|parent| parent.title == file.text(row, PARENT)) {
            Some(parent) => {
                let inner = |Link { title, url }| SubmenuItem { title, url, links: Vec::new() };
                parent.links.extend(link(file, row, notes).map(inner));
            }
            None => deeper.push(row),
        }
    }
    for row in deeper {
        let mut second_level = menu.iter_mut().flat_map(|item| item.links.iter_mut().take(100));
        let detail = match second_level.find(|parent| parent.title == file.text(row, PARENT)) {
            Some(parent) if active_version >= THIRD_MENU_LEVEL_SINCE => {
                parent.links.extend(link(file, row, notes));
                continue;
            }
            Some(_) => "this link is skipped: finish the upgrade to get a third level",
            None => "this link is skipped: a menu has three levels, and its parent is not on the first two",
        };
        notes.warn(row.line, file.name(PARENT), detail);
    }
    menu
}

fn link(file: &ContentFile, row: &Row, notes: &mut Notes) -> Option<Link> {
    let link = url(file, row).map(|url| Link { title: file.text(row, TITLE).to_owned(), url });
    if link.is_none() {
        notes.fail(row.line, file.name(URL), "this link needs a URL");
    }
    link
}

fn url(file: &ContentFile, row: &Row) -> Option<String> {
    let within = |directory: &str| file.slug(row, RESOURCE).map(|slug| format!("/{directory}/{slug}"));
    match (file.text(row, URL), file.text(row, KIND).to_lowercase().as_str()) {
        ("", "collection") => within("collections"),
        ("", "product") => within("products"),
        ("", "page") => within("pages"),
        ("", "frontpage") => Some("/".to_owned()),
        ("", "catalog") => Some("/collections/all".to_owned()),
        ("", "search") => Some("/search".to_owned()),
        ("" | "#", _) => None,
        (url, _) => Some(url.to_owned()),
    }
}
