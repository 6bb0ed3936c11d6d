use shop::detail;
use shop::storefront::{PutPage, page};
use shopnode_api_types::catalog::HasImages;
use shopnode_api_types::storefront::read_page;
use storage::{Fault, View};

use super::table::{
    BODY, COMMAND, Column, HANDLE, Item, PUBLISHED, SEO_DESCRIPTION, SEO_TITLE, TITLE, columns,
};
use super::{ContentFile, Plan};
use crate::import::truth;

columns! { HANDLE, TITLE, COMMAND, BODY, PUBLISHED, SEO_TITLE, SEO_DESCRIPTION, }
const FIELDS: [(&str, Column); 5] = [
    ("/title", TITLE),
    ("/body", BODY),
    ("/hidden", PUBLISHED),
    ("/seo_title", SEO_TITLE),
    ("/seo_description", SEO_DESCRIPTION),
];

pub(super) fn plan(file: &ContentFile, view: &View<'_>, item: &Item, plan: &mut Plan) -> Result<(), Fault> {
    let row = &item.first;
    let (Some(slug), 1) = (file.slug(row, HANDLE), item.rows().count()) else {
        plan.notes.fail(row.line, file.name(HANDLE), "each page needs a handle that no other row has");
        return Ok(());
    };
    let known = page(view, &slug)?;
    if !file.check_command(row, known.is_some(), &mut plan.notes) {
        return Ok(());
    }
    let revision = known.as_ref().map_or(0, |page| page.revision);
    let known = known.map(|page| page.content);
    let mut content = known.clone().unwrap_or_default();
    file.text(row, TITLE).clone_into(&mut content.title);
    if file.has(BODY) {
        file.text(row, BODY).clone_into(&mut content.body);
    }
    file.set(&mut content.seo_title, row, SEO_TITLE);
    file.set(&mut content.seo_description, row, SEO_DESCRIPTION);
    match (file.text(row, PUBLISHED), truth(file.text(row, PUBLISHED))) {
        ("", _) => {}
        (_, Some(is_published)) => content.hidden = !is_published,
        (_, None) => {
            plan.notes.fail(row.line, file.name(PUBLISHED), detail!("expected TRUE or FALSE"));
            return Ok(());
        }
    }
    match read_page(&slug, content) {
        Ok(content) => {
            plan.has_foreign_images |= !content.foreign_images().is_empty();
            plan.add(
                row.line,
                known,
                content.clone(),
                PutPage { slug, if_revision: Some(revision), content },
            );
        }
        Err(rejection) => file.refuse(row, rejection, &FIELDS, &mut plan.notes),
    }
    Ok(())
}
