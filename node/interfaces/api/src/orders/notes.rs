//! Routes for the notes that staff keep about an order.

use shop::order::{DeleteNote, queries};
use shopnode_api_types::Page;
use shopnode_app::orders::history::notes_of;
use shopnode_app::orders::order_not_found;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListOrderNotes, async |call, id| {
        let seen = call.read(move |view| {
            queries::get(view, id)?.ok_or_else(order_not_found)?;
            Ok(Page { data: notes_of(view, id)?, next_cursor: None })
        });
        seen.await?.answer()
    });
    api.add(op::AddOrderNote, async |call, (id, body)| {
        Ok(call.execute(body.value.command(id)?, body.fingerprint).await?.no_content())
    });
    api.add(op::DeleteOrderNote, async |call, (order, note)| {
        Ok(call.execute(DeleteNote { order, note }, call.no_body()).await?.no_content())
    });
}
