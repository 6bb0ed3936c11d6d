//! Routes that find records by a value in their metadata.

use axum::response::Response;
use serde::{Deserialize, Serialize};
use shop::ids::{CustomerId, OrderId, ProductId};
use shop::metadata::{self, Holder};
use shop::user::Scope;
use shop::{Code, catalog, order, user};
use shopnode_api_types::catalog::ProductView;
use shopnode_api_types::order::OrderView;
use shopnode_api_types::user::CustomerView;
use shopnode_api_types::{Cursor, Limit, Page};
use shopnode_app::catalog::products::shown_to;
use shopnode_gateway::{Call, Policy, Problem, Query, Routes, routes};
use storage::{Fault, View};
use utoipa::{IntoParams, ToSchema};

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(products), Policy::only(Scope::CatalogRead))
        .add(routes!(orders), Policy::only(Scope::OrdersRead))
        .add(routes!(customers), Policy::staff(Scope::CustomersRead))
}

#[derive(Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct MetadataQuery {
    key: String,
    /// The exact value. `42` matches both the number and the string.
    value: String,
    /// For orders and customers. If `true`, searches `internal.metadata`. Otherwise searches `details.metadata`, which
    /// customers can set.
    #[serde(default)]
    internal: bool,
    limit: Option<Limit>,
    cursor: Option<Cursor>,
}

/// Lists the products with this value in their metadata.
#[utoipa::path(
    get, path = "/admin/v1/metadata/products", tag = "catalog", operation_id = "find_products_by_metadata",
    params(MetadataQuery),
    responses((status = 200, description = "Products", body = Page<ProductView>))
)]
async fn products(call: Call, Query(query): Query<MetadataQuery>) -> Result<Response, Problem> {
    if query.internal {
        return Err(Problem::new(Code::InvalidParameter, "internal: products have no internal metadata"));
    }
    let show = shown_to(&call);
    find(&call, Holder::Product, query, move |view, id| {
        let id = ProductId(id);
        Ok(catalog::product(view, id)?.map(|product| show(id, &product)))
    })
    .await
}

/// Lists the orders with this value in their metadata.
#[utoipa::path(
    get, path = "/admin/v1/metadata/orders", tag = "orders", operation_id = "find_orders_by_metadata",
    params(MetadataQuery),
    responses((status = 200, description = "Orders", body = Page<OrderView>))
)]
async fn orders(call: Call, Query(query): Query<MetadataQuery>) -> Result<Response, Problem> {
    let holder = if query.internal { Holder::InternalOrder } else { Holder::Order };
    find(&call, holder, query, move |view, id| {
        let id = OrderId(id);
        Ok(order::queries::get(view, id)?.map(|order| OrderView::for_staff(id, &order)))
    })
    .await
}

/// Lists the customers with this value in their metadata.
#[utoipa::path(
    get, path = "/admin/v1/metadata/customers", tag = "customers", operation_id = "find_customers_by_metadata",
    params(MetadataQuery),
    responses((status = 200, description = "Customers", body = Page<CustomerView>))
)]
async fn customers(call: Call, Query(query): Query<MetadataQuery>) -> Result<Response, Problem> {
    let holder = if query.internal { Holder::InternalCustomer } else { Holder::Customer };
    find(&call, holder, query, move |view, id| {
        let id = CustomerId(id);
        Ok(user::customer(view, id, None)?.map(|customer| CustomerView::for_staff(id, &customer)))
    })
    .await
}

async fn find<T: Serialize + Send + 'static>(
    call: &Call,
    holder: Holder,
    query: MetadataQuery,
    load: impl Fn(&View<'_>, [u8; 16]) -> Result<Option<T>, Fault> + Send + 'static,
) -> Result<Response, Problem> {
    let (after, limit) =
        (query.cursor.as_ref().map(Cursor::key).transpose()?, query.limit.unwrap_or_default().get());
    let seen = call.read(move |view| {
        let ids = metadata::find(view, holder, (&query.key, &query.value), after, limit)?;
        let found = ids.try_map(|id| {
            load(view, id)?.ok_or_else(|| Fault::corrupt("the index of metadata", "a record is missing"))
        })?;
        Ok(Page::of(found, |record| record))
    });
    seen.await?.answer()
}
