//! The route of the search for staff.

use shopnode_app::find::find;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::SearchEverything, async |call, query| find(&call, query).await?.answer());
}
