//! Routes for subscribers, and for the forms of a custom storefront.

use shop::subscriber::Source;
use shopnode_app::subscribers::{self, forms};
use shopnode_operations as op;

use crate::adapter::Api;
use crate::exports::csv;

pub fn routes(api: &mut Api) {
    api.add(op::GetStoreForms, async |call, query| {
        forms::offered(&call, query.language.as_deref()).await?.answer()
    });
    api.add(op::CreateSubscriber, async |call, body| {
        Ok(forms::sign_up(&call, &body.value, Source::Api, body.fingerprint).await?.no_content())
    });
    api.add(op::CreateStockNotice, async |call, body| {
        Ok(forms::request_stock_notice(&call, &body.value, body.fingerprint).await?.no_content())
    });
    api.add(op::CreateContactMessage, async |call, body| {
        Ok(forms::send_message(&call, &body.value, body.fingerprint).await?.no_content())
    });
    api.add(op::ListSubscribers, async |call, query| subscribers::list(&call, query).await?.answer());
    api.add(op::GetSubscriber, async |call, id| subscribers::find(&call, id).await?.answer());
    api.add(op::Unsubscribe, async |call, body| {
        Ok(subscribers::unsubscribe(&call, &body.value.email, body.fingerprint).await?.no_content())
    });
    api.add(op::ExportSubscribers, async |call, query| subscribers::export(&call, query).await.map(csv));
    api.add(op::ListNotices, async |call, query| subscribers::list_notices(&call, query).await?.answer());
}
