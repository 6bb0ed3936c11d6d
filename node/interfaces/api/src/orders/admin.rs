//! Routes for all orders, for staff.

use http::StatusCode;
use shop::order::{DeliverFulfilment, queries};
use shopnode_api_types::Page;
use shopnode_api_types::order::OrderView;
use shopnode_app::lists::list_orders;
use shopnode_app::orders::shipments::ship_order;
use shopnode_app::orders::{erase_order, history, order_not_found, order_of, update_order};
use shopnode_app::payments::execute_refund;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListOrders, async |call, query| list_orders(&call, query).await?.answer());
    api.add(op::GetOrder, async |call, id| {
        let seen = call
            .read(move |view| {
                Ok(OrderView::for_staff(id, &queries::get(view, id)?.ok_or_else(order_not_found)?))
            })
            .await?;
        seen.answer_revision(seen.value.revision, &call)
    });
    api.add(op::GetOrderTimeline, async |call, id| {
        let seen = call.read(move |view| {
            let order = queries::get(view, id)?.ok_or_else(order_not_found)?;
            Ok(Page { data: history::timeline(view, id, &order)?, next_cursor: None })
        });
        seen.await?.answer()
    });
    api.add(op::CancelOrder, async |call, (order, body)| {
        let change = body.value.unwrap_or_default().command(order)?;
        let done = execute_refund(&call, change, body.fingerprint).await?;
        let (id, order) = order_of(&done)?;
        done.answer(StatusCode::OK, &OrderView::with_balance(id, order))
    });
    api.add(op::FulfilOrder, async |call, (order, body)| {
        let done = ship_order(&call, order, body.value.unwrap_or_default(), body.fingerprint).await?;
        let (id, order) = order_of(&done)?;
        done.created(&format!("/admin/v1/orders/{id}"), &OrderView::with_balance(id, order))
    });
    api.add(op::DeliverFulfilment, async |call, (fulfilment, body)| {
        let done = call.execute(DeliverFulfilment { fulfilment }, body.fingerprint).await?;
        let (id, order) = order_of(&done)?;
        done.answer(StatusCode::OK, &OrderView::with_balance(id, order))
    });
    api.add(op::EraseOrder, async |call, id| Ok(crate::invoices::erased(&erase_order(&call, id).await?)));
    api.add(op::PatchOrder, async |call, (id, body)| {
        Ok(update_order(&call, id, body.value, body.fingerprint).await?.no_content())
    });
}
