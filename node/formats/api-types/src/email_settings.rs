//! The sender and the texts of emails, their preview, and test emails.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use shop::email::{EmailSender, EmailSettings, EmailSettingsRecord, EmailText};
use shop::input::refused;
use shop::rejection::Rejection;
use shop::{Timestamp, detail};
use utoipa::ToSchema;

use crate::user::read_email;
use crate::{Checks, from_value, member, merge_patch};

/// The emails that can have the merchant's words, by the names that the theme's texts have for them.
pub const EMAIL_KINDS: [&str; 31] = [
    "confirmed",
    "under_way",
    "payment_failed",
    "expired",
    "payment_received",
    "payment_link",
    "reminder",
    "shipped",
    "partly_shipped",
    "ready",
    "partly_ready",
    "fulfilled",
    "partly_fulfilled",
    "refunded",
    "to_refund",
    "canceled",
    "partly_canceled",
    "invoice",
    "credit_note",
    "new_order",
    "return_requested",
    "return_approved",
    "return_received",
    "return_closed",
    "return_rejected",
    "return_canceled",
    "new_return",
    "withdrawal_received",
    "new_withdrawal",
    "pre_order_moved",
    "download_released",
];
const PLACEHOLDERS: [&str; 3] = ["number}", "name}", "shop}"];

/// Returns the settings after a merge patch (RFC 7396), in their stored form.
pub fn patch_email_settings(current: &EmailSettings, patch: Value) -> Result<EmailSettings, Rejection> {
    let mut settings: EmailSettings = from_value(merge_patch(json!(current), patch))?;
    let mut checks = Checks::new();
    let EmailSender { name, address, reply_to } = &mut settings.sender;
    checks.optional_line("/sender/name", trimmed(name), 1..=100);
    for (pointer, address) in [("/sender/address", address), ("/sender/reply_to", reply_to)] {
        *address = trimmed(address).map(|typed| read_email(&mut checks, pointer, typed));
    }
    for (kind, texts) in &mut settings.texts {
        let at = member("/texts", kind);
        check_kind(&mut checks, &at, kind);
        for (language, text) in texts.iter_mut() {
            let at = member(&at, language);
            checks.language(&at, language);
            read_text(&mut checks, &at, text);
        }
        texts.retain(|_, text| *text != EmailText::default());
    }
    settings.texts.retain(|_, texts| !texts.is_empty());
    checks.finish().map(|()| settings)
}

/// Removes the spaces around a text, and the text if nothing is left.
fn trimmed(text: &mut Option<String>) -> Option<&str> {
    *text = text.take().map(|text| text.trim().to_owned()).filter(|text| !text.is_empty());
    text.as_deref()
}

fn check_kind(checks: &mut Checks, pointer: &str, kind: &str) {
    if !EMAIL_KINDS.contains(&kind) {
        checks.fail(pointer, refused(kind, format!("expected one of {}", EMAIL_KINDS.join(", "))));
    }
}

fn read_text(checks: &mut Checks, pointer: &str, text: &mut EmailText) {
    let EmailText { subject, heading, message } = text;
    for (name, text) in [("subject", subject), ("heading", heading), ("message", message)] {
        let (at, Some(text)) = (member(pointer, name), trimmed(text)) else { continue };
        match name {
            "message" => checks.prose(&at, text, 2_000),
            _ => checks.line(&at, text, 1..=200),
        }
        if !text.split('{').skip(1).all(|rest| PLACEHOLDERS.iter().any(|known| rest.starts_with(known))) {
            checks.fail(
                at,
                detail!(
                    "the only placeholders are {number}, {name} and {shop}",
                    number = "{number}",
                    name = "{name}",
                    shop = "{shop}"
                ),
            );
        }
    }
}

/// The settings of emails.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EmailSettingsView {
    pub sender: EmailSender,
    /// Your own words, keyed by the kind of email and by language.
    pub texts: BTreeMap<String, BTreeMap<String, EmailText>>,
    pub updated_at: Timestamp,
    pub revision: u64,
}

impl From<EmailSettingsRecord> for EmailSettingsView {
    fn from(EmailSettingsRecord { settings, updated_at, revision }: EmailSettingsRecord) -> Self {
        Self { sender: settings.sender, texts: settings.texts, updated_at, revision }
    }
}

/// An email about an invented order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SampleEmail {
    /// A key of `texts`. Defaults to `confirmed`.
    pub kind: Option<String>,
    /// `en` or `de`. Defaults to the storefront's default language.
    pub language: Option<String>,
    /// Words to try instead of the stored ones.
    pub text: Option<EmailText>,
}

impl SampleEmail {
    /// Checks the sample, which is at `pointer` in its request.
    pub fn read(&mut self, checks: &mut Checks, pointer: &str) {
        if let Some(kind) = &self.kind {
            check_kind(checks, &member(pointer, "kind"), kind);
        }
        if let Some(language) = &self.language {
            checks.language(&member(pointer, "language"), language);
        }
        if let Some(text) = &mut self.text {
            read_text(checks, &member(pointer, "text"), text);
        }
    }
}

/// An email as it would be sent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EmailPreview {
    pub subject: String,
    pub heading: String,
    /// The sentences below the heading.
    pub paragraphs: Vec<String>,
    /// The plain-text part.
    pub text: String,
    /// The HTML part.
    pub html: String,
}

/// The body of `POST /admin/v1/email/test`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TestEmailInput {
    pub to: String,
    #[serde(default)]
    pub sample: SampleEmail,
}

/// What became of a test email.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TestEmailResult {
    pub to: String,
    /// Whether the mail server accepted the email.
    pub is_sent: bool,
    /// The cause of a failure, such as `mail_authentication`.
    pub code: Option<String>,
    /// The cause of a failure, and what to do about it.
    pub detail: Option<String>,
    /// The mail server's refusal, in its own words.
    pub reply: Option<String>,
}
