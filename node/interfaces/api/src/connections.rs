//! Routes for connected services.

use http::StatusCode;
use shopnode_api_types::payment::Received;
use shopnode_app::providers::{connections, extensions};
use shopnode_gateway::{Tagged, expected_revision, json};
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
    api.add(op::AddExtension, async |call, body| {
        let (done, created) = extensions::add(&call, body.value, body.fingerprint).await?;
        done.created(&format!("/admin/v1/connections/{}", created.name), &created)
    });
    api.add(op::RefreshExtension, async |call, (name, body)| {
        let (done, view) =
            extensions::refresh(&call, name.as_str(), body.value.unwrap_or_default(), body.fingerprint)
                .await?;
        done.answer(StatusCode::OK, &view)
    });
    api.add(op::RotateExtensionSecret, async |call, (name, body)| {
        let (done, secret) =
            extensions::rotate_secret(&call, name.as_str(), body.value.unwrap_or_default(), body.fingerprint)
                .await?;
        done.answer(StatusCode::OK, &secret)
    });
    api.add(op::ExtensionCallback, async |call, (name, body)| {
        extensions::take_callback(&call, name.as_str(), &body.0).await?;
        json(StatusCode::OK, &Received { received: true }, None)
    });
}
