//! Routes for shipping labels.

use http::StatusCode;
use shopnode_api_types::Page;
use shopnode_app::labels;
use shopnode_gateway::json;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::BuyLabel, async |call, (order, body)| {
        let (done, label) =
            labels::buy_label(&call, order, body.value.unwrap_or_default(), body.fingerprint).await?;
        done.created(&format!("/admin/v1/labels/{}", label.id), &label)
    });
    api.add(op::BuyLabels, async |call, body| {
        let data = labels::buy_labels(&call, body.value.orders, body.fingerprint).await?;
        json(StatusCode::OK, &Page { data, next_cursor: None }, None)
    });
    api.add(op::ListLabels, async |call, query| labels::list_labels(&call, query).await?.answer());
    api.add(op::GetLabel, async |call, id| labels::find_label(&call, id).await?.answer());
    api.add(op::PrintLabels, async |call, query| {
        labels::print::print_labels(&call, query).await?.into_file()
    });
    api.add(op::CancelLabel, async |call, (id, body)| {
        let (done, label) =
            labels::cancel_label(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
        done.answer(StatusCode::OK, &label)
    });
    api.add(op::RefreshLabel, async |call, (id, _)| Ok(labels::refresh_label(&call, id).await?.no_content()));
    api.add(op::AcknowledgeLabel, async |call, (id, _)| {
        Ok(labels::acknowledge_label(&call, id).await?.no_content())
    });
    api.add(op::ListCarrierServices, async |call, query| {
        let data = labels::list_services(&call, query).await?;
        json(StatusCode::OK, &Page { data, next_cursor: None }, None)
    });
}
