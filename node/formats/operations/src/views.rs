//! Saved views. An operation has one scope, so each list has its own operations.

use shop::user::Scope::{
    CatalogRead, CatalogWrite, CustomersRead, CustomersWrite, OrdersEdit, OrdersView, SqlRead,
};
use shopnode_api_types::views::{SavedView, SavedViewInput};

use crate::Policy;
use crate::declare::operations;
use crate::input::{Id, Json};
use crate::schema::List;

operations! {
    "views":

    /// Lists saved views by name.
    ListOrdersViews: GET "/admin/v1/views/orders", Policy::only(OrdersView).whole_list(),
        () -> 200 "The views, in one page": List<SavedView>;

    /// Creates or replaces a saved view.
    SaveOrdersView: PUT "/admin/v1/views/orders/{name}", Policy::only(OrdersEdit),
        (Id<String> = "1 to 60 characters", Json<SavedViewInput>) -> 204 "The view was saved";

    /// Deletes a saved view.
    DeleteOrdersView: DELETE "/admin/v1/views/orders/{name}", Policy::only(OrdersEdit),
        (Id<String>) -> 204 "The view was deleted";

    /// Lists saved views by name.
    ListProductsViews: GET "/admin/v1/views/products", Policy::only(CatalogRead).whole_list(),
        () -> 200 "The views, in one page": List<SavedView>;

    /// Creates or replaces a saved view.
    SaveProductsView: PUT "/admin/v1/views/products/{name}", Policy::only(CatalogWrite),
        (Id<String> = "1 to 60 characters", Json<SavedViewInput>) -> 204 "The view was saved";

    /// Deletes a saved view.
    DeleteProductsView: DELETE "/admin/v1/views/products/{name}", Policy::only(CatalogWrite),
        (Id<String>) -> 204 "The view was deleted";

    /// Lists saved views by name.
    ListCustomersViews: GET "/admin/v1/views/customers", Policy::staff(CustomersRead).whole_list(),
        () -> 200 "The views, in one page": List<SavedView>;

    /// Creates or replaces a saved view.
    SaveCustomersView: PUT "/admin/v1/views/customers/{name}", Policy::staff(CustomersWrite),
        (Id<String> = "1 to 60 characters", Json<SavedViewInput>) -> 204 "The view was saved";

    /// Deletes a saved view.
    DeleteCustomersView: DELETE "/admin/v1/views/customers/{name}", Policy::staff(CustomersWrite),
        (Id<String>) -> 204 "The view was deleted";

    /// Lists saved views by name.
    ListSqlViews: GET "/admin/v1/views/sql", Policy::only(SqlRead).whole_list(),
        () -> 200 "The views, in one page": List<SavedView>;

    /// Creates or replaces a saved view.
    SaveSqlView: PUT "/admin/v1/views/sql/{name}", Policy::only(SqlRead),
        (Id<String> = "1 to 60 characters", Json<SavedViewInput>) -> 204 "The view was saved";

    /// Deletes a saved view.
    DeleteSqlView: DELETE "/admin/v1/views/sql/{name}", Policy::only(SqlRead),
        (Id<String>) -> 204 "The view was deleted";
}
