//! Routes for connected services.

use http::StatusCode;
use shopnode_app::providers::connections;
use shopnode_gateway::{Tagged, expected_revision};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListConnections, async |call, ()| connections::list(&call).await?.answer());
    api.add(op::GetConnection, async |call, name| {
        let seen = connections::find(&call, name.as_str()).await?;
        // Never 304, because the failures change without the revision.
        seen.answer()?.tagged(seen.value.revision)
    });
    api.add(op::UpdateConnection, async |call, (name, body)| {
        let expected = expected_revision(&call.headers)?;
        let (done, view) =
            connections::update(&call, name.as_str(), expected, body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
    api.add(op::RemoveConnection, async |call, name| {
        Ok(connections::remove(&call, name).await?.no_content())
    });
}
