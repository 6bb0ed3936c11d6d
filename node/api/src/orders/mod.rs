//! Routes for orders: clients place, read and cancel their own orders; staff read, cancel and ship all of them.

mod admin;
mod changes;
mod corrections;
mod drafts;
mod notes;
mod return_page;
mod shipping;
mod store;

use shopnode_app::orders::new_order_view;
use shopnode_gateway::{Call, CommandResult, Problem, Routes};

pub fn routes(routes: Routes) -> Routes {
    let routes = return_page::routes(store::routes(routes));
    let routes = drafts::routes(routes);
    let routes = shipping::routes(notes::routes(corrections::routes(routes)));
    let routes = changes::routes(routes);
    admin::routes(routes)
}

/// Responds with 201 with the new order.
pub(super) fn placed(call: &Call, done: &CommandResult) -> Result<axum::response::Response, Problem> {
    let view = new_order_view(call, done)?;
    done.created(&format!("/store/v1/orders/{}", view.id), &view)
}
