//! Routes for the merchant's redirects.

use http::StatusCode;
use shopnode_app::storefront::{list_redirects, update_redirects};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListRedirects, async |call, query| list_redirects(&call, query).await?.answer());
    api.add(op::PatchRedirects, async |call, body| {
        let (done, changes) = update_redirects(&call, body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &changes)
    });
}
