//! Routes for notifications, for staff: emails and their delivery status.

use shop::email::{RetryNotification, queries};
use shopnode_api_types::Page;
use shopnode_api_types::email::NotificationView;
use shopnode_app::orders::history::read_email;
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListNotifications, async |call, query| {
        let (status, before, limit) = query.read()?;
        let seen = call.read(move |view| {
            let found = queries::list(view, status, before, limit)?;
            Ok(Page::of(found, |(seq, notification)| NotificationView::from((seq, &notification))))
        });
        seen.await?.answer()
    });
    api.add(op::GetNotificationText, async |call, seq| read_email(&call, seq).await?.answer());
    api.add(op::RetryNotification, async |call, (seq, body)| {
        Ok(call.execute(RetryNotification { seq }, body.fingerprint).await?.no_content())
    });
}
