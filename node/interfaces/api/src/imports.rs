//! The routes that import files, undo imports and copy images.

use axum::extract::FromRequest;
use shopnode_app::imports::{
    FileSource, find_import, list_changes, list_errors, list_imports, start_image_copy, start_import,
    start_previewed, undo_import,
};
use shopnode_gateway::Upload;
use shopnode_operations as op;

use crate::adapter::Api;
use crate::jobs::job_accepted;

pub fn routes(api: &mut Api) {
    api.add(op::ImportProducts, async |call, (query, request)| {
        let upload = Upload::from_request(request, &call.app).await?;
        job_accepted(start_import(&call, query, FileSource::Upload(upload)).await?)
    });
    api.add(op::ListImports, async |call, query| list_imports(&call, query).await?.answer());
    api.add(op::GetImport, async |call, id| find_import(&call, id).await?.answer());
    api.add(op::ListImportChanges, async |call, (id, query)| list_changes(&call, id, query).await?.answer());
    api.add(op::ListImportErrors, async |call, (id, query)| list_errors(&call, id, query).await?.answer());
    api.add(op::StartImport, async |call, id| job_accepted(start_previewed(&call, id).await?));
    api.add(op::UndoImport, async |call, id| job_accepted(undo_import(&call, id).await?));
    api.add(op::CopyImages, async |call, ()| job_accepted(start_image_copy(&call).await?));
}
