//! Routes for Sendcloud and for pickup points.

use http::StatusCode;
use shopnode_api_types::Page;
use shopnode_api_types::payment::Received;
use shopnode_app::pickup_points::list_points;
use shopnode_app::providers::sendcloud;
use shopnode_gateway::{Tagged, json};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ConnectSendcloud, async |call, body| {
        let (done, view) = sendcloud::connect(&call, body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &view)?.tagged(view.revision)
    });
    api.add(op::ListPickupPoints, async |call, query| {
        json(StatusCode::OK, &Page { data: list_points(&call, query).await?, next_cursor: None }, None)
    });
    api.add(op::SendcloudWebhook, async |call, body| {
        sendcloud::receive_webhook(&call, &body.0).await?;
        json(StatusCode::OK, &Received { received: true }, None)
    });
}
