//! Routes for products, for staff.

use http::StatusCode;
use shop::catalog::{DeleteProduct, Outcome, product};
use shopnode_api_types::catalog::ProductView;
use shopnode_app::catalog::products::{
    create_product, product_not_found, shown_to, update_product, update_variant,
};
use shopnode_app::lists::list_products;
use shopnode_gateway::{CommandResult, Problem, Tagged, expected_revision, unexpected};
use shopnode_operations as op;

use crate::adapter::Api;
use crate::pricing::zone::with_zone;

pub fn routes(api: &mut Api) {
    api.add(op::ListProducts, async |call, query| list_products(&call, query).await?.answer());
    api.add(op::CreateProduct, async |call, body| {
        let done = create_product(&call, body.value, body.fingerprint).await?;
        let view = view_of(&done)?;
        done.created(&format!("/admin/v1/products/{}", view.id), &view)?.tagged(view.revision)
    });
    api.add(op::GetProduct, async |call, id| {
        let show = shown_to(&call);
        let seen = call.read(move |view| {
            let product = product(view, id)?.ok_or_else(product_not_found)?;
            Ok(show(id, &product))
        });
        let seen = seen.await?;
        let response = seen.answer_revision(seen.value.revision, &call)?;
        with_zone(&call, response).await
    });
    api.add(op::PatchProduct, async |call, (id, body)| {
        let done = update_product(&call, id, body.value, body.fingerprint).await?;
        let view = view_of(&done)?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
    api.add(op::PatchVariant, async |call, (id, variant, body)| {
        let done = update_variant(&call, id, &variant, body.value, body.fingerprint).await?;
        let view = view_of(&done)?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
    api.add(op::DeleteProduct, async |call, id| {
        let expected = expected_revision(&call.headers)?;
        let command = DeleteProduct { id, if_revision: None };
        let done = call.execute_if_match(expected, command, call.no_body(), |command, revision| {
            command.if_revision = revision
        });
        Ok(done.await?.no_content())
    });
}

fn view_of(done: &CommandResult) -> Result<ProductView, Problem> {
    match &done.outcome {
        shop::Outcome::Catalog(Outcome::Product { id, product }) => Ok(ProductView::of(*id, product)),
        other => Err(unexpected(other)),
    }
}
