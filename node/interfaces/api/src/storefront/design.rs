//! Routes for the storefront's design. Warnings change without the revision, so no admin route responds with 304.

use axum::response::Response;
use http::StatusCode;
use serde_json::json;
use shop::design::design_state;
use shopnode_api_types::design::DesignView;
use shopnode_app::design::{self, Change, save_draft};
use shopnode_cluster::replica::changes::STOREFRONT;
use shopnode_gateway::{Call, CommandResult, Problem, Tagged, expected_revision};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::GetDesign, async |call, ()| {
        let seen = design::live(&call).await?;
        seen.answer()?.tagged(seen.value.revision)
    });
    api.add(op::GetDesignDeclarations, async |call, ()| design::declarations(&call).await?.answer());
    api.add(op::GetDesignDraft, async |call, ()| {
        let seen = design::draft(&call).await?;
        seen.answer()?.tagged(seen.value.revision)
    });
    api.add(op::PutDesignDraft, async |call, body| {
        let change = Change::Replace(json!(body.value));
        answer(save_draft(&call, change, if_match(&call).await?, body.fingerprint).await?)
    });
    api.add(op::PatchDesignDraft, async |call, body| {
        answer(save_draft(&call, Change::Patch(body.value), if_match(&call).await?, body.fingerprint).await?)
    });
    api.add(op::DeleteDesignDraft, async |call, ()| {
        Ok(design::discard(&call, if_match(&call).await?).await?.0.no_content())
    });
    api.add(op::ApplyDesignPreset, async |call, body| {
        answer(
            save_draft(&call, Change::Preset(body.value.preset), body.value.if_revision, body.fingerprint)
                .await?,
        )
    });
    api.add(op::PreviewDesign, async |call, body| {
        let link = design::preview(&call, body.value.unwrap_or_default().path.as_deref().unwrap_or("/"))?;
        call.read_records(|_| Ok(link)).await?.answer()
    });
    api.add(op::PublishDesign, async |call, body| {
        answer(design::publish(&call, body.value.unwrap_or_default().if_revision).await?)
    });
    api.add(op::RollBackDesign, async |call, body| {
        answer(design::roll_back(&call, body.value.unwrap_or_default().if_revision).await?)
    });
    api.add(op::GetStoreDesign, async |call, ()| {
        design::public(&call).await?.answer_public(&call, STOREFRONT)
    });
}

async fn if_match(call: &Call) -> Result<Option<u64>, Problem> {
    let expected = expected_revision(&call.headers)?;
    Ok(Some(call.read_records(|view| Ok(expected.revision(design_state(view)?.revision))).await?.value))
}

fn answer((done, view): (CommandResult, DesignView)) -> Result<Response, Problem> {
    done.answer(StatusCode::OK, &view)?.tagged(view.revision)
}
