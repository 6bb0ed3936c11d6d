use serde::{Deserialize, Serialize};
use shop::email::{Notification, State, Status};
use shop::ids::OrderId;
use shop::private::Private;
use shop::rejection::Rejection;
use shop::time::Timestamp;
use utoipa::{IntoParams, ToSchema};

use crate::{Cursor, Limit};

/// The query of `GET /admin/v1/notifications`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct NotificationsQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    /// Returns only notifications with this status.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<Status>,
}

impl NotificationsQuery {
    /// Returns the arguments of [`list`](shop::email::queries::list): status, `before`, limit.
    pub fn read(&self) -> Result<(Option<Status>, Option<u64>, usize), Rejection> {
        let before = self.cursor.as_ref().map(Cursor::key).transpose()?;
        Ok((self.status, before, self.limit.unwrap_or_default().get()))
    }
}

/// The body of `POST /admin/v1/orders/{id}/resend`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ResendInput {
    /// The `cause_seq` of one of the order's emails. Defaults to the order confirmation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub notification_id: Option<u64>,
}

/// An email as it would be sent now, without the tokens in its links.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NotificationText {
    pub notification: NotificationView,
    #[schema(value_type = String)]
    pub to: Private<String>,
    pub subject: String,
    #[schema(value_type = String)]
    pub text: Private<String>,
}

/// An email notification, as the admin API shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NotificationView {
    /// The notification's id: the sequence number of the event that caused it.
    pub cause_seq: u64,
    /// `order_confirmed`, `order_shipped`, `order_refunded`, `order_canceled`, `order_partly_canceled`,
    /// `order_edited`, `order_adjusted`, `payment_reminder`, `payment_under_way`, `payment_link`, `invoice`, `credit_note`,
    /// `payment_failed`, `order_expired`, `payment_received`, `pre_order_moved`, `download_released`,
    /// `withdrawal_received`, `return_` and a return's status; or `new_order`, `new_return` and `new_withdrawal` for the merchant.
    pub kind: String,
    /// All zeros for an email about a withdrawal that matches no order.
    pub order_id: OrderId,
    pub status: Status,
    pub tries: u32,
    pub created_at: Timestamp,
    /// If the status is `pending`, the time of the next attempt. Otherwise, when the notification was sent or
    /// failed.
    pub at: Timestamp,
    /// The reason for a failure.
    pub reason: Option<String>,
}

impl From<(u64, &Notification)> for NotificationView {
    fn from((seq, notification): (u64, &Notification)) -> Self {
        let (at, reason) = match &notification.state {
            State::Pending { next_at: at } | State::Sent { at } => (*at, None),
            State::Failed { at, reason } => (*at, Some(reason.clone())),
        };
        Self {
            cause_seq: seq,
            kind: notification.kind.as_str().to_owned(),
            order_id: notification.order,
            status: notification.state.status(),
            tries: notification.tries,
            created_at: notification.created_at,
            at,
            reason,
        }
    }
}
