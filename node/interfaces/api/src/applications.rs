//! Routes for applications for a business account.

use shopnode_app::customer::applications::{approve, decline, find, list, submit};
use shopnode_app::customer::current_customer;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::SubmitBusinessApplication, async |call, body| {
        Ok(submit(&call, &body.value, body.fingerprint).await?.no_content())
    });
    api.add(op::GetMyBusinessApplication, async |call, ()| {
        find(&call, current_customer(&call)?).await?.answer()
    });
    api.add(op::ListBusinessApplications, async |call, query| list(&call, query).await?.answer());
    api.add(op::GetBusinessApplication, async |call, id| find(&call, id).await?.answer());
    api.add(op::ApproveBusinessApplication, async |call, (id, body)| {
        Ok(approve(&call, id, body.value, body.fingerprint).await?.no_content())
    });
    api.add(op::DeclineBusinessApplication, async |call, (id, body)| {
        Ok(decline(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?.no_content())
    });
}
