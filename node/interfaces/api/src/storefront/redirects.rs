//! Routes for the merchant's redirects.

use http::StatusCode;
use shopnode_app::storefront::update_redirects;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListRedirects, async |call, query| {
        call.read(move |view| Ok(query.redirects(view)?)).await?.answer()
    });
    api.add(op::PatchRedirects, async |call, body| {
        let (done, changes) = update_redirects(&call, body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &changes)
    });
}
