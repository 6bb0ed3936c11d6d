//! Errors of a bucket, with advice for the operator.

use std::error::Error;
use std::time::Duration;

use object_store::client::{HttpError, HttpErrorKind};
use shopnode_base::config::BucketUrl;

/// The most characters of a server's message that an error shows.
const MAX_DETAIL_CHARS: usize = 240;
/// The most causes of an error that are read.
const MAX_CAUSES: usize = 16;

/// The action that failed, the object, and the reason.
#[derive(Debug, thiserror::Error)]
#[error("cannot {doing} {what}: {why}")]
pub struct BucketError {
    doing: &'static str,
    what: String,
    why: Reason,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum Reason {
    #[error(
        "access denied: these credentials need s3:ListBucket, s3:GetObject, s3:PutObject, s3:AbortMultipartUpload and, unless backup.keep is 0, s3:DeleteObject"
    )]
    Denied,
    #[error("the server does not recognise these credentials ({0}): check the credentials file")]
    Credentials(String),
    #[error(
        "this machine's clock differs too much from the server's: synchronise the clock, for example with \
         systemd-timesyncd"
    )]
    Clock,
    #[error("the bucket does not exist: create it, or correct the URL or the endpoint")]
    NoSuchBucket,
    #[error("the object does not exist")]
    Missing,
    #[error("the bucket is in another region ({0}): set the region")]
    Region(String),
    #[error(
        "the server's certificate is not trusted ({0}): specify its CA certificate with ca_file, or \
         correct the endpoint"
    )]
    Tls(String),
    #[error("the server cannot be reached ({0}): check the endpoint, DNS and the network")]
    Unreachable(String),
    #[error("the server is busy or failing ({0}), even after retries: try again later")]
    Busy(String),
    #[error("no response within {} s", .0.as_secs())]
    Deadline(Duration),
    #[error("the object changed while it was being read")]
    Changed,
    #[error("a backup larger than {0} bytes does not fit in one object: use a directory")]
    TooLarge(usize),
    #[error("there are more than {0} objects: use a dedicated prefix for the backups")]
    TooManyObjects(usize),
    #[error("{0}")]
    Other(String),
}

impl BucketError {
    pub(super) fn new(doing: &'static str, what: &BucketUrl, why: Reason) -> BucketError {
        BucketError { doing, what: what.to_string(), why }
    }

    /// The stable code of this error.
    pub fn code(&self) -> &'static str {
        match self.why {
            Reason::Denied => "backup_bucket_denied",
            Reason::Credentials(_) => "backup_bucket_credentials",
            Reason::Clock => "backup_bucket_clock",
            Reason::NoSuchBucket => "backup_bucket_unknown",
            Reason::Missing => "backup_unknown",
            Reason::Region(_) => "backup_bucket_region",
            Reason::Tls(_) => "backup_bucket_tls",
            Reason::Unreachable(_) | Reason::Deadline(_) => "backup_bucket_unreachable",
            Reason::Busy(_) => "backup_bucket_busy",
            Reason::Changed => "backup_bucket_changed",
            Reason::TooLarge(_) => "backup_bucket_too_large",
            Reason::TooManyObjects(_) | Reason::Other(_) => "backup_bucket_failed",
        }
    }

    pub(super) fn is_missing(&self) -> bool {
        matches!(self.why, Reason::Missing)
    }
}

impl Reason {
    /// Classifies an error by the server's code, or else by the failure of the connection.
    pub(super) fn of(error: &object_store::Error) -> Reason {
        let causes = Causes::of(error);
        if let Some(why) = causes.code().and_then(|code| Reason::of_code(&code, &causes)) {
            return why;
        }
        match error {
            object_store::Error::NotFound { .. } => return Reason::Missing,
            object_store::Error::Precondition { .. } => return Reason::Changed,
            object_store::Error::PermissionDenied { .. } | object_store::Error::Unauthenticated { .. } => {
                return Reason::Denied;
            }
            _ => {}
        }
        let innermost = causes.innermost();
        if causes.say("redirect without LOCATION") {
            return Reason::Region("the server reports a different region".to_owned());
        }
        if causes.say("certificate") || causes.say("tls handshake") || causes.say("corrupt message") {
            return Reason::Tls(innermost);
        }
        match causes.kind {
            Some(HttpErrorKind::Connect | HttpErrorKind::Request | HttpErrorKind::Interrupted) => {
                Reason::Unreachable(innermost)
            }
            Some(HttpErrorKind::Timeout) => Reason::Unreachable("the request timed out".to_owned()),
            _ if causes.say("non-2xx status code: 5") => Reason::Busy(innermost),
            _ => Reason::Other(innermost),
        }
    }

    /// Source: "Error responses" of the Amazon S3 API reference.
    fn of_code(code: &str, causes: &Causes) -> Option<Reason> {
        Some(match code {
            "AccessDenied" | "AllAccessDisabled" | "AccountProblem" => Reason::Denied,
            "InvalidAccessKeyId"
            | "SignatureDoesNotMatch"
            | "InvalidToken"
            | "ExpiredToken"
            | "TokenRefreshRequired" => Reason::Credentials(code.to_owned()),
            "RequestTimeTooSkewed" => Reason::Clock,
            "NoSuchBucket" => Reason::NoSuchBucket,
            "NoSuchKey" => Reason::Missing,
            "PreconditionFailed" => Reason::Changed,
            "AuthorizationHeaderMalformed" | "PermanentRedirect" | "IllegalLocationConstraintException" => {
                Reason::Region(causes.message().unwrap_or_else(|| code.to_owned()))
            }
            "SlowDown" | "ServiceUnavailable" | "InternalError" | "RequestTimeout" | "Throttling" => {
                Reason::Busy(code.to_owned())
            }
            // Not a code of S3: another server answered, such as a proxy.
            other if other.is_empty() || !other.bytes().all(|byte| byte.is_ascii_alphanumeric()) => {
                return None;
            }
            other => Reason::Other(match causes.message() {
                Some(message) => format!("{other}: {message}"),
                None => other.to_owned(),
            }),
        })
    }
}

/// An error with its causes.
struct Causes {
    texts: Vec<String>,
    kind: Option<HttpErrorKind>,
}

impl Causes {
    fn of(error: &object_store::Error) -> Causes {
        let mut causes = Causes { texts: Vec::new(), kind: None };
        let mut next: Option<&(dyn Error + 'static)> = Some(error);
        while let Some(error) = next.filter(|_| causes.texts.len() < MAX_CAUSES) {
            causes.texts.push(error.to_string());
            let kind = error.downcast_ref::<HttpError>().map(HttpError::kind);
            causes.kind = causes.kind.or(kind);
            next = error.source();
        }
        causes
    }

    fn say(&self, words: &str) -> bool {
        self.texts.iter().any(|text| text.contains(words))
    }

    fn code(&self) -> Option<String> {
        self.element("Code")
    }

    fn message(&self) -> Option<String> {
        self.element("Message").map(|text| brief(&text))
    }

    /// Returns the text of an element of the answer. The answer is XML and has each element once.
    fn element(&self, name: &str) -> Option<String> {
        let open = format!("<{name}>");
        let close = format!("</{name}>");
        let inside = |text: &String| {
            let (_, rest) = text.split_once(&open)?;
            Some(rest.split_once(&close)?.0.trim().to_owned())
        };
        self.texts.iter().find_map(inside)
    }

    fn innermost(&self) -> String {
        brief(self.texts.last().map_or("", String::as_str))
    }
}

/// Returns one line of printable text.
fn brief(text: &str) -> String {
    let words: Vec<&str> = text.split_whitespace().collect();
    words.join(" ").chars().filter(|char| !char.is_control()).take(MAX_DETAIL_CHARS).collect()
}

#[cfg(test)]
mod tests {
    use super::{BucketError, MAX_DETAIL_CHARS, Reason, brief};

    #[test]
    fn an_answer_becomes_advice() {
        fn check(answer: &str, code: &str, advice: &str) {
            let error = object_store::Error::Generic { store: "S3", source: answer.into() };
            let url = "s3://shop/x".parse().unwrap();
            let error = BucketError::new("list", &url, Reason::of(&error));
            assert_eq!(error.code(), code, "{answer}: {error}");
            assert!(error.to_string().starts_with("cannot list s3://shop/x: "), "{error}");
            assert!(error.to_string().contains(advice), "{error}");
        }
        let answer = |status: u16, code: &str| {
            format!(
                "Server returned non-2xx status code: {status}: <Error><Code>{code}</Code>\n<Message>why it is</Message></Error>"
            )
        };
        check(&answer(403, "AccessDenied"), "backup_bucket_denied", "s3:PutObject");
        check(&answer(403, "SignatureDoesNotMatch"), "backup_bucket_credentials", "credentials");
        check(&answer(403, "RequestTimeTooSkewed"), "backup_bucket_clock", "clock");
        check(&answer(404, "NoSuchBucket"), "backup_bucket_unknown", "create it");
        check(&answer(301, "PermanentRedirect"), "backup_bucket_region", "why it is");
        check(&answer(503, "SlowDown"), "backup_bucket_busy", "SlowDown");
        check(&answer(400, "EntityTooSmall"), "backup_bucket_failed", "EntityTooSmall: why it is");
        check("status code: 502: <html>", "backup_bucket_failed", "502");
        check(
            "Server returned non-2xx status code: 502 Bad Gateway: ",
            "backup_bucket_busy",
            "try again later",
        );
        check("invalid peer certificate: UnknownIssuer", "backup_bucket_tls", "ca_file");
        check(&"x".repeat(10_000), "backup_bucket_failed", &"x".repeat(MAX_DETAIL_CHARS));
    }

    #[test]
    fn what_a_server_says_at_length_is_one_line() {
        assert_eq!(brief("  who\n\tare \u{7}you\r\n"), "who are you");
        assert_eq!(brief(&"é".repeat(10_000)), "é".repeat(MAX_DETAIL_CHARS));
    }
}
