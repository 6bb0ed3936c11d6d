//! Routes for uploaded videos and fonts.

use axum::extract::{FromRequest, Request};
use axum::response::Response;
use http::StatusCode;
use shop::Code;
use shopnode_api_types::media::{MediaName, media_format};
use shopnode_app::catalog::images::upload_permit;
use shopnode_app::media::{StoredMedia, shown_name, store_media};
use shopnode_gateway::{Call, FileBody, Problem, json};
use shopnode_operations as op;

use super::images::{FOR_EVER, Source, send};
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::UploadMedia, create);
    api.add(op::GetStoreMedia, get);
}

async fn create(call: Call, request: Request) -> Result<Response, Problem> {
    let _permit = upload_permit(&call).await?;
    let FileBody(file, _turn) = FileBody::from_request(request, &call.app).await?;
    let format =
        media_format("the request body", &file, None).map_err(|why| Problem::new(Code::InvalidValue, why))?;
    json(StatusCode::CREATED, &store_media(&call.app, file, format).await?, None)
}

async fn get(call: Call, name: MediaName) -> Result<Response, Problem> {
    let missing = || Problem::new(Code::NotFound, "file not found");
    let name = shown_name(&call.app, name).await?.ok_or_else(missing)?;
    let file = StoredMedia::find(&call.app, name).await?.ok_or_else(missing)?;
    let length = file.length;
    send(&call, name.hash, name.format.as_str(), Source::Pieces(file), length, FOR_EVER).await
}
