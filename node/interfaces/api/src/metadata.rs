//! Routes that find records by a value in their metadata.

use axum::response::Response;
use serde::Serialize;
use shop::ids::{CustomerId, OrderId, ProductId};
use shop::metadata::{self, Holder};
use shop::{Code, catalog, order, user};
use shopnode_api_types::metadata::MetadataQuery;
use shopnode_api_types::order::OrderView;
use shopnode_api_types::user::CustomerView;
use shopnode_api_types::{Cursor, Page};
use shopnode_app::catalog::products::shown_to;
use shopnode_gateway::{Call, Problem};
use shopnode_operations as op;
use storage::{Fault, View};

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::FindProductsByMetadata, async |call, query| {
        if query.internal {
            return Err(Problem::new(Code::InvalidParameter, "internal: products have no internal metadata"));
        }
        let show = shown_to(&call);
        find(&call, Holder::Product, query, move |view, id| {
            let id = ProductId(id);
            Ok(catalog::product(view, id)?.map(|product| show(id, &product)))
        })
        .await
    });
    api.add(op::FindOrdersByMetadata, async |call, query| {
        let holder = if query.internal { Holder::InternalOrder } else { Holder::Order };
        find(&call, holder, query, move |view, id| {
            let id = OrderId(id);
            Ok(order::queries::get(view, id)?.map(|order| OrderView::for_staff(id, &order)))
        })
        .await
    });
    api.add(op::FindCustomersByMetadata, async |call, query| {
        let holder = if query.internal { Holder::InternalCustomer } else { Holder::Customer };
        find(&call, holder, query, move |view, id| {
            let id = CustomerId(id);
            Ok(user::customer(view, id, None)?.map(|customer| CustomerView::for_staff(id, &customer)))
        })
        .await
    });
}

async fn find<T: Serialize + Send + 'static>(
    call: &Call,
    holder: Holder,
    query: MetadataQuery,
    load: impl Fn(&View<'_>, [u8; 16]) -> Result<Option<T>, Fault> + Send + 'static,
) -> Result<Response, Problem> {
    let after = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    let seen = call.read(move |view| {
        let ids = metadata::find(view, holder, (&query.key, &query.value), after, limit)?;
        let found = ids.try_map(|id| {
            load(view, id)?.ok_or_else(|| Fault::corrupt("the index of metadata", "a record is missing"))
        })?;
        Ok(Page::of(found, |record| record))
    });
    seen.await?.answer()
}
