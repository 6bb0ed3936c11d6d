//! Email to customers: `templates` writes it, and `smtp` sends it.
//!
//! The same content gives the same mail on every node and on every retry, byte for byte. The caller sets the
//! `Message-ID` and the date, so a mailbox that receives the mail twice shows it once.

mod address;
mod message;
pub mod smtp;
pub mod templates;

pub use message::{Attachment, Headers, Mail, message_id};
pub use smtp::{Mailer, MailerConfig, OAuthConfig, Reply, Security};

/// Returns whether mail can be sent from or to this address.
pub fn is_address(written: &str) -> bool {
    address::read(written).is_some()
}

/// Why a mail was not sent. Server replies are reduced to their codes, because their texts quote addresses.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MailError {
    /// The server refuses the address or the message, and would refuse this mail again.
    #[error("the mail server permanently rejected the email: {code} (reply {reply})", reply = Reply::shown(reply))]
    Permanent { code: &'static str, reply: Option<Reply> },
    /// The server defers this mail, and may accept it later. It may accept other mails now.
    #[error("the mail server deferred the email: {code} (reply {reply})", reply = Reply::shown(reply))]
    Temporary { code: &'static str, reply: Option<Reply> },
    /// The server is unreachable, or accepts no mail from this shop. That says nothing about this mail.
    #[error("the mail server is not accepting email: {code} (reply {reply})", reply = Reply::shown(reply))]
    Unavailable { code: &'static str, reply: Option<Reply> },
    /// The server received the whole mail and did not confirm it. Sent again, the mail may arrive twice.
    #[error("the mail server did not confirm the email: {code}")]
    Unanswered { code: &'static str },
}

impl MailError {
    /// Returns the stable code of this failure.
    pub fn code(&self) -> &'static str {
        match self {
            MailError::Permanent { code, .. }
            | MailError::Temporary { code, .. }
            | MailError::Unavailable { code, .. }
            | MailError::Unanswered { code } => code,
        }
    }

    /// Returns the server's reply, if it gave one.
    pub fn reply(&self) -> Option<&Reply> {
        match self {
            MailError::Permanent { reply, .. }
            | MailError::Temporary { reply, .. }
            | MailError::Unavailable { reply, .. } => reply.as_ref(),
            MailError::Unanswered { .. } => None,
        }
    }

    /// Returns whether the server may only be limiting the connections or the rate. If it accepts no other email either, it
    /// has an outage.
    pub fn is_throttling(&self) -> bool {
        self.reply().is_some_and(|reply| reply.is_throttling)
    }

    /// Whether the mail should be given up.
    #[cfg(test)]
    pub fn is_permanent(&self) -> bool {
        matches!(self, MailError::Permanent { .. })
    }
}
