//! Text messages to customers, through a provider that speaks Twilio's Messages API.
//!
//! Source: <https://www.twilio.com/docs/messaging/api/message-resource>. The API has no idempotency keys. The
//! worker therefore never repeats a request without a response: it searches the provider's list of messages.

mod phone;
mod twilio;

#[cfg(test)]
mod tests;

use std::time::Duration;

pub use phone::is_e164;
pub use twilio::{ConfigError, Sender, Twilio, TwilioConfig};

/// A text message.
#[derive(Clone, PartialEq, Eq)]
pub struct Text {
    /// The phone number in E.164 form: see [`is_e164`].
    pub to: String,
    /// At most [`MAX_BODY_CHARS`]. No other text of the shop to this number may have the same body, because a
    /// look-up compares it.
    pub body: String,
}

/// The longest body that the provider accepts.
pub const MAX_BODY_CHARS: usize = 1_600;

/// Why no response confirms that the provider accepted a text message. The error holds codes only, because the
/// provider's texts quote numbers.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SmsError {
    /// The provider refuses this text permanently. The code is the provider's, or `http_` and the status.
    #[error("the provider permanently rejected the text message: {code}")]
    Refused { code: String },
    /// The provider did not accept the text, for a reason other than the text. Its code concerns the account,
    /// the sender, or a region that the account may not send to.
    #[error("the text message was not accepted: {code}")]
    Blocked {
        code: String,
        /// Whether the provider would refuse any other text too.
        is_general: bool,
    },
    /// The provider accepts no text now, and may accept this one later.
    #[error("the text message was not accepted: {code}")]
    NotAccepted {
        code: &'static str,
        /// The shortest wait before the next try.
        after: Option<Duration>,
    },
    /// The provider may have accepted the text. Look it up, and do not send it again.
    #[error("the provider may or may not have accepted the text message: {code}")]
    Unknown { code: &'static str },
}

impl SmsError {
    /// Returns the code that metrics show.
    pub fn code(&self) -> &'static str {
        match self {
            SmsError::Refused { .. } => "refused",
            SmsError::Blocked { .. } => "blocked",
            SmsError::NotAccepted { code, .. } | SmsError::Unknown { code } => code,
        }
    }
}
