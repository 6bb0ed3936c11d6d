//! Routes for SMS messages and their delivery status, for staff.

use shop::sms::{RetryMessage, queries};
use shopnode_api_types::Page;
use shopnode_api_types::sms::SmsView;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListSms, async |call, query| {
        let (status, before, limit) = query.read()?;
        let seen = call.read(move |view| {
            let found = queries::list(view, status, before, limit)?;
            Ok(Page::of(found, |(seq, message)| SmsView::from((seq, &message))))
        });
        seen.await?.answer()
    });
    api.add(op::RetrySms, async |call, (seq, body)| {
        Ok(call.execute(RetryMessage { seq }, body.fingerprint).await?.no_content())
    });
}
