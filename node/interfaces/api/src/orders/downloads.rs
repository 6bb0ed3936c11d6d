//! Routes for the files that orders have bought.

use axum::response::Response;
use http::StatusCode;
use shop::actor::Caller;
use shopnode_api_types::Page;
use shopnode_api_types::order::DownloadView;
use shopnode_app::orders::downloads::{list_downloads, open_download, own_downloads};
use shopnode_gateway::{Call, Problem, ReadResult, json, send_private_file};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListOrderDownloads, async |call, id| page(list_downloads(&call, id, Caller::Staff).await?));
    api.add(op::ListOwnDownloads, async |call, id| page(own_downloads(&call, id).await?));
    api.add(op::GetDownload, download);
}

fn page(seen: ReadResult<Vec<DownloadView>>) -> Result<Response, Problem> {
    json(StatusCode::OK, &Page { data: seen.value, next_cursor: None }, Some(seen.index))
}

async fn download(call: Call, (token, _): (String, String)) -> Result<Response, Problem> {
    let (file, ordered_at) = open_download(&call, &token).await?;
    send_private_file(&call, file, Some(ordered_at)).await
}
