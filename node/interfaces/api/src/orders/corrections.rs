//! Routes that correct an order's addresses and tracking, and send its emails again.

use http::StatusCode;
use shop::order::ResendEmail;
use shopnode_api_types::from_value;
use shopnode_api_types::order::OrderView;
use shopnode_app::orders::corrections::{correct_contact, correct_fields};
use shopnode_app::orders::order_of;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::CorrectOrderContact, async |call, (id, body)| {
        Ok(correct_contact(&call, id, body.value, body.fingerprint).await?.no_content())
    });
    api.add(op::CorrectOrderFields, async |call, (id, body)| {
        Ok(correct_fields(&call, id, from_value(body.value)?, body.fingerprint).await?.no_content())
    });
    api.add(op::SetTracking, async |call, (id, body)| {
        let done = call.execute(body.value.command(id)?, body.fingerprint).await?;
        let (id, order) = order_of(&done)?;
        done.answer(StatusCode::OK, &OrderView::with_balance(id, order))
    });
    api.add(op::ResendOrderEmail, async |call, (order, body)| {
        let notification = body.value.unwrap_or_default().notification_id;
        Ok(call.execute(ResendEmail { order, notification }, body.fingerprint).await?.no_content())
    });
}
