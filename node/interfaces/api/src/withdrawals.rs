//! Routes for withdrawals.

use http::StatusCode;
use shop::withdrawal::ShipWithdrawn;
use shopnode_app::withdrawals::{
    self, accept_withdrawal, cancel_withdrawn, find_withdrawal, list_withdrawals,
};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::DeclareWithdrawal, async |call, body| {
        let (done, receipt) = withdrawals::declare(&call, &body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &receipt)
    });
    api.add(op::ListWithdrawals, async |call, query| list_withdrawals(&call, query).await?.answer());
    api.add(op::GetWithdrawal, async |call, id| find_withdrawal(&call, id).await?.answer());
    api.add(op::AcceptWithdrawal, async |call, (id, body)| {
        Ok(accept_withdrawal(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?.no_content())
    });
    api.add(op::CancelWithdrawnItems, async |call, (id, body)| {
        Ok(cancel_withdrawn(&call, id, body.fingerprint).await?.no_content())
    });
    api.add(op::ShipWithdrawnItems, async |call, (id, body)| {
        Ok(call.execute(ShipWithdrawn { id }, body.fingerprint).await?.no_content())
    });
    api.add(op::ResolveWithdrawal, async |call, (id, body)| {
        Ok(call.execute(body.value.command(id)?, body.fingerprint).await?.no_content())
    });
}
