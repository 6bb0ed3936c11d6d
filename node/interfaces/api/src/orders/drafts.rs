//! Routes for draft orders and payment links. All of them also require the scope `orders:place`.

use http::StatusCode;
use shopnode_app::drafts;
use shopnode_gateway::Tagged;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListDrafts, async |call, query| drafts::list_drafts(&call, query).await?.answer());
    api.add(op::GetDraft, async |call, id| {
        let seen = drafts::find_draft(&call, id).await?;
        // Never 304: the total changes without a new revision.
        seen.answer()?.tagged(seen.value.revision)
    });
    api.add(op::QuoteDraft, async |call, body| drafts::quote_draft(&call, body.value).await?.answer());
    api.add(op::CreateDraft, async |call, body| {
        let (done, saved) = drafts::save_draft(&call, None, body.value, body.fingerprint).await?;
        done.created(&format!("/admin/v1/drafts/{}", saved.id), &saved)?.tagged(saved.revision)
    });
    api.add(op::ReplaceDraft, async |call, (id, body)| {
        let (done, saved) = drafts::save_draft(&call, Some(id), body.value, body.fingerprint).await?;
        done.answer(StatusCode::OK, &saved)?.tagged(saved.revision)
    });
    api.add(op::DeleteDraft, async |call, id| Ok(drafts::delete_draft(&call, id).await?.no_content()));
    api.add(op::PlaceDraft, async |call, (id, body)| {
        let (done, placed) = drafts::place_draft(&call, id, body.value, body.fingerprint).await?;
        done.created(&format!("/admin/v1/orders/{}", placed.order.id), &placed)
    });
    api.add(op::GetPaymentLink, async |call, id| drafts::find_payment_link(&call, id).await?.answer());
    api.add(op::RequestPayment, async |call, (id, body)| {
        let (done, link) =
            drafts::request_payment(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
        done.answer(StatusCode::OK, &link)
    });
}
