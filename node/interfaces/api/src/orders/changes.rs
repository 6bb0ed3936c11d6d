//! Routes that edit an order's items, adjust its price, preview what would move money, and explain a price.

use http::StatusCode;
use shopnode_api_types::order::OrderView;
use shopnode_app::orders::adjust::{adjust_order, preview_adjustment};
use shopnode_app::orders::edit::{edit_order, preview_edit};
use shopnode_app::orders::explanation::explain_price;
use shopnode_app::orders::{order_of, read_ledger};
use shopnode_app::payments::preview_refund;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::EditOrder, async |call, (id, body)| {
        let done = edit_order(&call, id, body.value, body.fingerprint).await?;
        let (id, order) = order_of(&done)?;
        done.answer(StatusCode::OK, &OrderView::with_balance(id, order))
    });
    api.add(op::PreviewOrderEdit, async |call, (id, body)| {
        preview_edit(&call, id, body.value).await?.answer()
    });
    api.add(op::PreviewOrderRefund, async |call, (id, body)| {
        preview_refund(&call, id, body.value.unwrap_or_default()).await?.answer()
    });
    api.add(op::AdjustOrder, async |call, (id, body)| {
        let done = adjust_order(&call, id, body.value, body.fingerprint).await?;
        let (id, order) = order_of(&done)?;
        done.answer(StatusCode::OK, &OrderView::for_staff(id, order))
    });
    api.add(op::PreviewOrderAdjustment, async |call, (id, body)| {
        preview_adjustment(&call, id, body.value).await?.answer()
    });
    api.add(op::GetOrderLedger, async |call, id| read_ledger(&call, id).await?.answer());
    api.add(op::ExplainOrderPrice, async |call, id| explain_price(&call, id).await?.answer());
}
