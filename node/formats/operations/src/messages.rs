//! Emails and SMS messages.

use shop::user::Scope::{OrdersEdit, OrdersView};
use shopnode_api_types::Empty;
use shopnode_api_types::email::{NotificationText, NotificationView, NotificationsQuery};
use shopnode_api_types::sms::{SmsQuery, SmsView};

use crate::Policy;
use crate::declare::operations;
use crate::input::{Id, MaybeJson, Query};
use crate::schema::List;

operations! {
    "notifications":

    /// Lists email notifications, newest event first.
    ListNotifications: GET "/admin/v1/notifications", Policy::only(OrdersView),
        (Query<NotificationsQuery>) -> 200 "Notifications": List<NotificationView>;

    /// Returns the text of an email, without the tokens in its links.
    ///
    /// The shop does not store what it sent. The text is composed from the order and the theme as they are now.
    GetNotificationText: GET "/admin/v1/notifications/{id}/text", Policy::only(OrdersView),
        (Id<u64> = "The notification's `cause_seq`") -> 200 "The email": NotificationText;

    /// Retries a failed email, with the attempt count reset.
    RetryNotification: POST "/admin/v1/notifications/{id}/retry", Policy::only(OrdersEdit),
        (Id<u64> = "The notification's `cause_seq`", MaybeJson<Empty>) -> 204 "The email is queued again";

    /// Lists SMS messages, newest event first.
    ListSms: GET "/admin/v1/sms", Policy::only(OrdersView),
        (Query<SmsQuery>) -> 200 "SMS messages": List<SmsView>;

    /// Retries a failed SMS message, with the attempt count reset.
    ///
    /// If it is unknown whether the message was sent, it may arrive twice.
    RetrySms: POST "/admin/v1/sms/{id}/retry", Policy::only(OrdersEdit),
        (Id<u64> = "The SMS message's `cause_seq`", MaybeJson<Empty>) -> 204 "The message is queued again";
}
