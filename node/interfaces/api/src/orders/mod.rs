//! Routes for orders: clients place, read and cancel their own orders; staff read, cancel and ship all of them.

mod admin;
mod changes;
mod corrections;
mod downloads;
mod drafts;
mod notes;
mod return_page;
mod shipping;
mod store;

use shopnode_api_types::user::AddressWarning;
use shopnode_app::orders::new_order_view;
use shopnode_gateway::{Call, CommandResult, Problem};

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    store::routes(api);
    return_page::routes(api);
    downloads::routes(api);
    drafts::routes(api);
    corrections::routes(api);
    notes::routes(api);
    shipping::routes(api);
    changes::routes(api);
    admin::routes(api);
}

/// Responds with 201 with the new order.
pub(super) fn placed(
    call: &Call,
    done: &CommandResult,
    warnings: Vec<AddressWarning>,
) -> Result<axum::response::Response, Problem> {
    let mut view = new_order_view(call, done)?;
    view.address_warnings = warnings;
    done.created(&format!("/store/v1/orders/{}", view.id), &view)
}
