//! Routes for the definitions of custom fields.

use http::StatusCode;
use shop::catalog::fields;
use shopnode_api_types::Page;
use shopnode_app::catalog::fields::{create_field, delete_field, find_field, update_field};
use shopnode_cluster::replica::changes::STOREFRONT;
use shopnode_gateway::{ReadResult, Tagged};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListProductFields, async |call, ()| {
        call.read(|view| Ok(Page { data: fields(view)?, next_cursor: None })).await?.answer()
    });
    api.add(op::ListStoreProductFields, async |call, ()| {
        let mut seen = call.read(|view| Ok(Page { data: fields(view)?, next_cursor: None })).await?;
        seen.value.data.retain(|field| field.is_public);
        seen.answer_public(&call, STOREFRONT)
    });
    api.add(op::CreateProductField, async |call, body| {
        let (done, field) = create_field(&call, body.value, body.fingerprint).await?;
        let location = format!("/admin/v1/product-fields/{}", field.definition.key);
        done.created(&location, &field.definition)?.tagged(field.revision)
    });
    api.add(op::GetProductField, async |call, key| {
        let ReadResult { value: field, index } = find_field(&call, &key).await?;
        ReadResult { value: field.definition, index }.answer_revision(field.revision, &call)
    });
    api.add(op::PatchProductField, async |call, (key, body)| {
        let (done, field) = update_field(&call, &key, body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &field.definition)?.tagged(field.revision)
    });
    api.add(op::DeleteProductField, async |call, key| Ok(delete_field(&call, key).await?.no_content()));
}
