//! Routes for categories, for staff.

use http::StatusCode;
use shop::catalog::{DeleteCategory, Outcome, categories, category};
use shopnode_api_types::Page;
use shopnode_api_types::catalog::CategoryView;
use shopnode_app::catalog::categories::{category_not_found, create_category, update_category};
use shopnode_gateway::{CommandResult, Problem, Tagged, expected_revision, unexpected};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListCategories, async |call, query| {
        let (after, limit) = query.read()?;
        let seen = call.read(move |view| {
            Ok(Page::of(categories(view, after, limit)?, |(slug, category)| {
                CategoryView::of(slug, &category)
            }))
        });
        seen.await?.answer()
    });
    api.add(op::CreateCategory, async |call, body| {
        let done = create_category(&call, body.value, body.fingerprint).await?;
        let view = view_of(&done)?;
        done.created(&format!("/admin/v1/categories/{}", view.slug), &view)?.tagged(view.revision)
    });
    api.add(op::GetCategory, async |call, slug| {
        let seen = call.read(move |view| {
            let category = category(view, &slug)?.ok_or_else(category_not_found)?;
            Ok(CategoryView::of(slug, &category))
        });
        let seen = seen.await?;
        seen.answer_revision(seen.value.revision, &call)
    });
    api.add(op::PatchCategory, async |call, (slug, body)| {
        let done = update_category(&call, slug, body.value, body.fingerprint).await?;
        let view = view_of(&done)?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
    api.add(op::DeleteCategory, async |call, slug| {
        let expected = expected_revision(&call.headers)?;
        let command = DeleteCategory { slug, if_revision: None };
        let done = call.execute_if_match(expected, command, call.no_body(), |command, revision| {
            command.if_revision = revision
        });
        Ok(done.await?.no_content())
    });
}

fn view_of(done: &CommandResult) -> Result<CategoryView, Problem> {
    match &done.outcome {
        shop::Outcome::Catalog(Outcome::Category { slug, category }) => {
            Ok(CategoryView::of(slug.clone(), category))
        }
        other => Err(unexpected(other)),
    }
}
