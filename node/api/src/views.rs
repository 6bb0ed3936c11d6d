//! Routes for saved views. A route has one scope, so each list has its own routes.

use shop::user::Scope;
use shopnode_gateway::{Policy, Routes};

macro_rules! views_of {
    ($list:ident, $all:literal, $one:literal, $list_id:literal, $save_id:literal, $delete_id:literal) => {
        mod $list {
            use axum::response::Response;
            use http::StatusCode;
            use shopnode_api_types::Page;
            use shopnode_api_types::views::{SavedView, SavedViewInput};
            use shopnode_app::views::{delete_view, list_views, save_view};
            use shopnode_gateway::{Call, Json, PathId, Policy, Problem, Routes, json, routes};

            const LIST: &str = stringify!($list);

            pub fn routes(routes: Routes, read: Policy, write: Policy) -> Routes {
                routes.add(routes!(list), read).add(routes!(save), write).add(routes!(delete), write)
            }

            /// Lists saved views by name.
            #[utoipa::path(
                get, path = $all, tag = "views", operation_id = $list_id,
                responses((status = 200, description = "The views, in one page", body = Page<SavedView>))
            )]
            async fn list(call: Call) -> Result<Response, Problem> {
                json(StatusCode::OK, &Page { data: list_views(&call, LIST).await?, next_cursor: None }, None)
            }

            /// Creates or replaces a saved view.
            #[utoipa::path(
                put, path = $one, tag = "views", operation_id = $save_id,
                params(("name" = String, Path, description = "1 to 60 characters")),
                request_body = SavedViewInput,
                responses((status = 204, description = "The view was saved"))
            )]
            async fn save(
                call: Call,
                PathId(name): PathId<String>,
                body: Json<SavedViewInput>,
            ) -> Result<Response, Problem> {
                Ok(save_view(&call, LIST, name, body.value.query, body.fingerprint).await?.no_content())
            }

            /// Deletes a saved view.
            #[utoipa::path(
                delete, path = $one, tag = "views", operation_id = $delete_id,
                params(("name" = String, Path)),
                responses((status = 204, description = "The view was deleted"))
            )]
            async fn delete(call: Call, PathId(name): PathId<String>) -> Result<Response, Problem> {
                Ok(delete_view(&call, LIST, &name).await?.no_content())
            }
        }
    };
}

views_of! {
    orders, "/admin/v1/views/orders", "/admin/v1/views/orders/{name}",
    "list_orders_views", "save_orders_view", "delete_orders_view"
}
views_of! {
    products, "/admin/v1/views/products", "/admin/v1/views/products/{name}",
    "list_products_views", "save_products_view", "delete_products_view"
}
views_of! {
    customers, "/admin/v1/views/customers", "/admin/v1/views/customers/{name}",
    "list_customers_views", "save_customers_view", "delete_customers_view"
}
views_of! {
    sql, "/admin/v1/views/sql", "/admin/v1/views/sql/{name}",
    "list_sql_views", "save_sql_view", "delete_sql_view"
}

pub fn routes(routes: Routes) -> Routes {
    let routes = orders::routes(routes, Policy::only(Scope::OrdersRead), Policy::only(Scope::OrdersWrite));
    let routes =
        products::routes(routes, Policy::only(Scope::CatalogRead), Policy::only(Scope::CatalogWrite));
    let routes =
        customers::routes(routes, Policy::staff(Scope::CustomersRead), Policy::staff(Scope::CustomersWrite));
    sql::routes(routes, Policy::only(Scope::SqlRead), Policy::only(Scope::SqlRead))
}
