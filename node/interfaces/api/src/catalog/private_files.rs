//! Routes for private files and their uploads.

use axum::extract::FromRequest;
use futures::TryStreamExt;
use http::StatusCode;
use shopnode_api_types::private_file::UploadInput;
use shopnode_app::catalog::images::upload_permit;
use shopnode_app::private_files::upload::{
    begin_upload, cancel_upload, complete_upload, store_part, upload_whole,
};
use shopnode_app::private_files::{delete_file, describe_file, find_file, list_files};
use shopnode_gateway::{Upload, send_private_file};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListFiles, async |call, query| list_files(&call, query, "").await?.answer());
    api.add(op::GetFile, async |call, key| describe_file(&call, key).await?.answer());
    api.add(op::PutFile, async |call, (key, query, request)| {
        let (bytes, body) = Upload::from_request(request, &call.app).await?.into_stream()?;
        let input = UploadInput { key: Some(key), name: query.name, bytes, replace: true };
        upload_whole(&call, input, body).await?.answer()
    });
    api.add(op::DeleteFile, async |call, (key, query)| {
        Ok(delete_file(&call, key, query.revoke_access.unwrap_or(false)).await?.no_content())
    });
    api.add(op::DownloadFile, async |call, key| {
        send_private_file(&call, find_file(&call, &key).await?.value, None).await
    });
    api.add(op::CreateFileUpload, async |call, body| {
        let (done, upload) = begin_upload(&call, body.value).await?;
        done.answer(StatusCode::CREATED, &upload)
    });
    api.add(op::PutFileUploadPart, async |call, (id, number, request)| {
        let _permit = upload_permit(&call).await?;
        let (bytes, mut body) = Upload::from_request(request, &call.app).await?.into_stream()?;
        let mut part = Vec::with_capacity(bytes as usize);
        while let Some(chunk) = body.try_next().await? {
            part.extend_from_slice(&chunk);
        }
        Ok(store_part(&call, id, number, part.into()).await?.no_content())
    });
    api.add(op::CompleteFileUpload, async |call, (id, body)| {
        complete_upload(&call, id, body.value.and_then(|body| body.checksum)).await?.answer()
    });
    api.add(op::CancelFileUpload, async |call, id| Ok(cancel_upload(&call, id).await?.no_content()));
}
