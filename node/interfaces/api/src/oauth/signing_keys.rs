//! Routes for the keys that sign tokens.

use shop::user::RemoveSigningKey;
use shopnode_api_types::Page;
use shopnode_app::oauth::signing_keys::{all_keys, fresh_salt, rotate_key};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListSigningKeys, async |call, ()| {
        let now = call.app.clock.now();
        let seen = call.read(move |view| Ok(Page { data: all_keys(view, now)?, next_cursor: None }));
        seen.await?.answer()
    });
    api.add(op::RotateSigningKey, async |call, body| {
        let seen = rotate_key(&call, body.value.algorithm, body.fingerprint).await?;
        shopnode_gateway::json(http::StatusCode::CREATED, &seen.value, Some(seen.index))
    });
    api.add(op::RetireSigningKey, async |call, id| {
        Ok(call.execute(RemoveSigningKey { key_id: id }, call.no_body()).await?.no_content())
    });
    api.add(op::EndLinksAndSessions, async |call, ()| {
        let command = fresh_salt()?;
        Ok(call.execute(command, call.no_body()).await?.no_content())
    });
}
