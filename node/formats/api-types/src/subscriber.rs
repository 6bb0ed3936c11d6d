//! Subscribers, notices and the storefront's forms in the HTTP API.

use serde::{Deserialize, Serialize};
use shop::catalog::Sku;
use shop::ids::{NoticeId, ProductId, SubscriberId, VariantId};
use shop::subscriber::{Consent, Content, Forms, SendContactMessage, Status};
use shop::{Private, Rejection, Timestamp, detail};
use utoipa::{IntoParams, ToSchema};

use crate::user::{check_email_domain, read_email};
use crate::{Checks, Cursor, Limit};

const MAX_MESSAGE_CHARS: usize = 4_000;

#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct FormsQuery {
    /// Defaults to the shop's language.
    #[schema(example = "de")]
    pub language: Option<String>,
}

/// What a storefront needs to show the forms.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct FormsView {
    /// The forms that work now. All are false without a mail server.
    pub forms: Forms,
    /// The language of the wordings.
    pub language: String,
    /// The wording to show at the sign-up form.
    pub consent: String,
    /// The wording to show instead if you send `allows_reminders`.
    pub consent_with_reminder: String,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SignUpInput {
    #[schema(value_type = String, format = "email")]
    pub email: Private<String>,
    /// Defaults to the shop's language.
    #[schema(example = "de")]
    pub language: Option<String>,
    /// Whether the form has shown `consent_with_reminder`.
    #[serde(default)]
    pub allows_reminders: bool,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StockNoticeInput {
    #[schema(value_type = String, format = "email")]
    pub email: Private<String>,
    /// Defaults to the shop's language.
    #[schema(example = "de")]
    pub language: Option<String>,
    /// A variant that is sold out.
    pub sku: Sku,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ContactMessageInput {
    /// The address to which the merchant replies.
    #[schema(value_type = String, format = "email")]
    pub email: Private<String>,
    /// Defaults to the shop's language.
    #[schema(example = "de")]
    pub language: Option<String>,
    #[schema(value_type = String, min_length = 1, max_length = 100)]
    pub name: Private<String>,
    #[schema(value_type = String, min_length = 1, max_length = 4000)]
    pub message: Private<String>,
}

impl ContactMessageInput {
    pub fn command(&self, language: String) -> Result<SendContactMessage, Rejection> {
        let mut checks = Checks::new();
        let name = Vec::from_iter(self.name.reveal().split_whitespace()).join(" ");
        // A browser counts a line break as one character, and sends two.
        let message = self.message.reveal().trim().replace("\r\n", "\n");
        checks.line("/name", &name, 1..=100);
        checks.length("/message", message.chars().count(), 1..=MAX_MESSAGE_CHARS, detail!("characters"));
        checks.prose("/message", &message, 4 * MAX_MESSAGE_CHARS);
        let email = check_visitor(&mut checks, &self.email, self.language.as_deref());
        checks.finish()?;
        Ok(SendContactMessage { email, language, name: Private(name), message: Private(message) })
    }
}

/// Checks the fields that all forms have, and returns the normalised address.
pub fn read_visitor(email: &Private<String>, language: Option<&str>) -> Result<Private<String>, Rejection> {
    let mut checks = Checks::new();
    let email = check_visitor(&mut checks, email, language);
    checks.finish().map(|()| email)
}

fn check_visitor(checks: &mut Checks, email: &Private<String>, language: Option<&str>) -> Private<String> {
    if let Some(tag) = language {
        checks.language("/language", tag);
    }
    let email = read_email(checks, "/email", email.reveal());
    check_email_domain(checks, "/email", &email);
    Private(email)
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UnsubscribeInput {
    #[schema(value_type = String, format = "email")]
    pub email: Private<String>,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct SubscriberView {
    pub id: SubscriberId,
    #[schema(value_type = String, format = "email")]
    pub email: Private<String>,
    pub status: Status,
    pub consent: Consent,
    pub confirmed_at: Option<Timestamp>,
    pub unsubscribed_at: Option<Timestamp>,
    /// A link for the person and for `List-Unsubscribe`. It does not expire. Data exports omit it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unsubscribe_url: Option<String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct SubscribersQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<Status>,
    /// A whole email address, or a part of one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub q: Option<String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct SubscribersExportQuery {
    /// With `unsubscribed`, exports those who must get no marketing instead.
    #[param(inline)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<ExportedSubscribers>,
}

/// The status by which the export of subscribers can be filtered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ExportedSubscribers {
    Unsubscribed,
}

/// New releases may add values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum NoticeKind {
    Confirmation,
    BackInStock,
    CheckoutReminder,
    ContactMessage,
    BusinessApplication,
    BusinessApproved,
    BusinessDeclined,
}

impl NoticeKind {
    pub fn of(content: &Content) -> Self {
        match content {
            Content::Confirmation(_) => Self::Confirmation,
            Content::BackInStock { .. } => Self::BackInStock,
            Content::CheckoutReminder { .. } => Self::CheckoutReminder,
            Content::ContactMessage { .. } => Self::ContactMessage,
            Content::BusinessApplication(_) => Self::BusinessApplication,
            Content::BusinessApproved(_) => Self::BusinessApproved,
            Content::BusinessDeclined(_) => Self::BusinessDeclined,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum NoticeStatus {
    AwaitingStock,
    Pending,
    Sent,
    Failed,
}

/// An email that a visitor has asked for.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct NoticeView {
    pub id: NoticeId,
    pub kind: NoticeKind,
    /// The recipient, or the sender of a contact message.
    #[schema(value_type = String, format = "email")]
    pub email: Private<String>,
    pub language: String,
    pub status: NoticeStatus,
    /// Why it has failed.
    pub reason: Option<String>,
    pub created_at: Timestamp,
    /// When the record is deleted.
    pub expires_at: Timestamp,
    /// Only for `back_in_stock`.
    pub item: Option<AwaitedItem>,
    /// Only for `contact_message`.
    #[schema(value_type = Option<String>)]
    pub name: Option<Private<String>>,
    #[schema(value_type = Option<String>)]
    pub message: Option<Private<String>>,
}

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct AwaitedItem {
    pub product_id: ProductId,
    pub variant_id: VariantId,
    /// Null once the variant is deleted.
    pub sku: Option<Sku>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct NoticesQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<NoticeKind>,
}

/// What the storefront's forms have stored under an email address.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct SubscriptionExport {
    pub subscriber: Option<SubscriberView>,
    pub notices: Vec<NoticeView>,
}
