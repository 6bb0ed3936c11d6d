//! Builds the bytes of one mail: safe headers, and its content as text and as HTML.

use std::fmt;
use std::time::{Duration, SystemTime};

use lettre::Message;
use lettre::message::header::{ContentTransferEncoding, ContentType, Header, HeaderName, HeaderValue};
use lettre::message::{Body, Mailbox, MultiPart, SinglePart};
use sha2::{Digest, Sha256};

use super::templates::Rendered;
use super::{MailError, address};

/// A mail to one customer.
#[derive(Clone)]
pub struct Mail {
    /// The address alone, `ada@example.com`.
    pub to: String,
    /// See `message_id`.
    pub message_id: String,
    /// When the event of the mail happened, in seconds since 1970. It is the command's timestamp, not the time
    /// of sending.
    pub date_s: u64,
    pub content: Rendered,
    /// Only a mail with HTML can have some.
    pub attachments: Vec<Attachment>,
    pub headers: Headers,
}

/// The header fields that only some mails have.
#[derive(Clone, Default)]
pub struct Headers {
    /// Takes the place of the shop's address for replies.
    pub reply_to: Option<String>,
    /// The URL at which a POST unsubscribes the recipient (RFC 8058).
    pub unsubscribe_url: Option<String>,
}

/// An attached PDF.
#[derive(Clone)]
pub struct Attachment {
    pub file_name: String,
    pub pdf: Vec<u8>,
}

/// Shows only the id: recipient and content are private.
impl fmt::Debug for Mail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Mail").field("message_id", &self.message_id).finish_non_exhaustive()
    }
}

/// Returns the `Message-ID` (RFC 5322, 3.6.4) of a notification. It is the same on every node and every retry.
/// Characters that such an id cannot hold are left out.
pub fn message_id(notification_id: &str, domain: &str) -> String {
    let keep = |text: &str| -> String {
        text.chars().filter(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_')).take(120).collect()
    };
    format!("<{}@{}>", keep(notification_id), keep(domain))
}

impl Mail {
    /// Returns the message to send, with the same bytes every time.
    pub(super) fn message(&self, from: &Mailbox, reply_to: Option<&Mailbox>) -> Result<Message, MailError> {
        let to = address::read(&self.to).ok_or(refused("mail_address_invalid"))?;
        let id = self.message_id.strip_circumfix('<', '>');
        let word = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'-' | b'_' | b'@');
        if !id.is_some_and(|id| (3..=250).contains(&id.len()) && id.bytes().all(word)) {
            return Err(refused("mail_message_id_invalid"));
        }
        let date = SystemTime::UNIX_EPOCH
            .checked_add(Duration::from_secs(self.date_s.min(MAX_DATE_S)))
            .ok_or(refused("mail_date_invalid"))?;
        let message = Message::builder()
            .from(from.clone())
            .to(Mailbox::new(None, to))
            .subject(self.content.subject.clone())
            .message_id(Some(self.message_id.clone()))
            .date(date)
            .header(AutoSubmitted);
        let own = self.headers.reply_to.as_deref().and_then(address::read).map(|to| Mailbox::new(None, to));
        let mut message =
            own.as_ref().or(reply_to).into_iter().fold(message, |message, to| message.reply_to(to.clone()));
        if let Some(url) = &self.headers.unsubscribe_url {
            if !url.bytes().all(|byte| byte.is_ascii_graphic()) {
                return Err(refused("mail_message_invalid"));
            }
            message = message.raw_header(unfolded("List-Unsubscribe", &format!("<{url}>")));
            // Section 3.1 requires HTTPS for one click.
            if url.starts_with("https://") {
                message = message.raw_header(unfolded("List-Unsubscribe-Post", "List-Unsubscribe=One-Click"));
            }
        }
        let text = SinglePart::plain(self.content.text.clone());
        let message = if self.content.html.is_empty() {
            message.singlepart(text)
        } else {
            let alternative = MultiPart::alternative().boundary(self.boundary()).build();
            let content =
                alternative.singlepart(text).singlepart(SinglePart::html(self.content.html.clone()));
            message.multipart(self.with_attachments(content).ok_or(refused("mail_message_invalid"))?)
        };
        message.map_err(|_| refused("mail_message_invalid"))
    }

    fn with_attachments(&self, content: MultiPart) -> Option<MultiPart> {
        if self.attachments.is_empty() {
            return Some(content);
        }
        // Neither boundary may start with the other (RFC 2046, section 5.1.1).
        let mixed = MultiPart::mixed().boundary(format!("m{}", self.boundary())).multipart(content);
        self.attachments.iter().try_fold(mixed, |mixed, file| {
            let body = Body::new_with_encoding(file.pdf.clone(), ContentTransferEncoding::Base64).ok()?;
            let part = lettre::message::Attachment::new(file.file_name.clone());
            Some(mixed.singlepart(part.body(body, ContentType::parse("application/pdf").ok()?)))
        })
    }

    /// Returns the boundary between the parts. It is derived from the content, so it is the same every time and
    /// cannot occur in the content by accident.
    fn boundary(&self) -> String {
        let mut hash = Sha256::new();
        hash.update(self.message_id.as_bytes());
        for part in [&self.content.text, &self.content.html] {
            hash.update((part.len() as u64).to_le_bytes());
            // Hashing is slow, and a part that lacks the start of a boundary cannot contain one.
            if part.contains("=_") {
                hash.update(part.as_bytes());
            }
        }
        let digest = hash.finalize();
        digest.iter().take(15).fold("=_".to_owned(), |text, byte| format!("{text}{byte:02x}"))
    }
}

/// The last second of the year 9999: the latest time that a `Date` header can hold.
const MAX_DATE_S: u64 = 253_402_300_799;

/// Returns a header field on one line, because a URL in it must not be folded or encoded. `value` is printable ASCII.
fn unfolded(name: &'static str, value: &str) -> HeaderValue {
    HeaderValue::dangerous_new_pre_encoded(
        HeaderName::new_from_ascii_str(name),
        value.to_owned(),
        value.to_owned(),
    )
}

fn refused(code: &'static str) -> MailError {
    MailError::Permanent { code, reply: None }
}

/// Marks the mail as automatic, so that holiday responders do not answer (RFC 3834).
#[derive(Debug, Clone)]
struct AutoSubmitted;

impl Header for AutoSubmitted {
    fn name() -> HeaderName {
        HeaderName::new_from_ascii_str("Auto-Submitted")
    }

    fn parse(_: &str) -> Result<Self, Box<dyn std::error::Error + Send + Sync>> {
        Ok(AutoSubmitted)
    }

    fn display(&self) -> HeaderValue {
        HeaderValue::new(Self::name(), "auto-generated".to_owned())
    }
}

#[cfg(test)]
mod tests {
    use lettre::message::Mailbox;

    use super::{Mail, message_id};
    use crate::email::templates::Rendered;

    fn mail() -> Mail {
        Mail {
            to: "ada@example.com".to_owned(),
            message_id: message_id("ntf_1", "shop.example"),
            date_s: 1_700_000_000,
            content: Rendered {
                subject: "Your order 7".to_owned(),
                text: "Thank you.".to_owned(),
                html: "<p>Thank you.</p>".to_owned(),
            },
            attachments: Vec::new(),
            headers: Default::default(),
        }
    }

    fn from() -> Mailbox {
        "Tea Shop <shop@example.com>".parse().unwrap()
    }

    fn headers_of(mail: &Mail) -> String {
        let raw = String::from_utf8(mail.message(&from(), None).unwrap().formatted()).unwrap();
        raw.split("\r\n\r\n").next().unwrap().to_owned()
    }

    #[test]
    fn a_long_unsubscribe_link_stays_on_one_line() {
        let mut mail = mail();
        let url = format!("https://shop.example/u?token={}", "a".repeat(90));
        mail.headers =
            super::Headers { reply_to: Some("bob@example.com".into()), unsubscribe_url: Some(url.clone()) };
        let expected = format!(
            "Reply-To: bob@example.com\r\nList-Unsubscribe: <{url}>\r\nList-Unsubscribe-Post: List-Unsubscribe=One-Click\r\n"
        );
        assert!(headers_of(&mail).contains(&expected), "{}", headers_of(&mail));
    }

    #[test]
    fn the_same_mail_is_the_same_bytes() {
        let once = mail().message(&from(), None).unwrap().formatted();
        assert_eq!(once, mail().message(&from(), None).unwrap().formatted());
        let mut other = mail();
        other.content.text.push('!');
        assert_ne!(other.boundary(), mail().boundary(), "what a mail says cannot end its own parts");
        let headers = headers_of(&mail());
        assert!(headers.contains("Message-ID: <ntf_1@shop.example>"), "{headers}");
        assert!(headers.contains("Date: Tue, 14 Nov 2023 22:13:20 +0000"), "{headers}");
        assert!(headers.contains("Auto-Submitted: auto-generated"), "{headers}");
    }

    #[test]
    fn a_mail_cannot_quote_its_own_boundary() {
        let mut mail = mail();
        mail.content.html = "x".repeat(mail.boundary().len());
        mail.content.html = mail.boundary();
        assert_ne!(mail.boundary(), mail.content.html);
    }

    #[test]
    fn no_field_can_add_a_header() {
        let mut subject = mail();
        subject.content.subject = "Order\r\nBcc: eve@example.com\r\n\r\nbody".to_owned();
        let headers = headers_of(&subject);
        assert!(!headers.lines().any(|line| line.starts_with("Bcc:") || line == "body"), "{headers}");
        for address in [
            "ada@example.com\r\nBcc: eve@example.com",
            "ada@example.com, eve@example.com",
            "Ada <ada@example.com>",
            "",
            "ada",
        ] {
            let mail = Mail { to: address.to_owned(), ..mail() };
            assert_eq!(
                mail.message(&from(), None).unwrap_err().code(),
                "mail_address_invalid",
                "{address:?}"
            );
        }
        for id in ["<a@b>\r\nBcc: x", "a@b", "<a b@c>", "<>", ""] {
            let mail = Mail { message_id: id.to_owned(), ..mail() };
            assert_eq!(mail.message(&from(), None).unwrap_err().code(), "mail_message_id_invalid", "{id:?}");
        }
        assert_eq!(message_id("a\r\nBcc: x", "d>\n"), "<aBccx@d>");
    }
}
