//! What sessions and account emails take from the request's headers: the user agent and the language.

use http::header::{HeaderMap, HeaderName, USER_AGENT};
use shop::Code;
use shopnode_auth::{AccountMail, Message};
use shopnode_base::secrets::SealError;
use shopnode_gateway::{Call, Problem};

/// The maximum number of characters of `User-Agent` that a session stores.
const USER_AGENT_CHARS: usize = 200;

pub(crate) fn encryption_failed(error: SealError) -> Problem {
    tracing::error!(%error, "failed to encrypt a device token or an email");
    Problem::new(Code::Internal, "failed to create a token")
}

/// Returns the secret from which codes are made. A repeated request gets the same one.
pub(crate) fn derived_secret(call: &Call, fingerprint: [u8; 32]) -> Result<[u8; 32], Problem> {
    let secret = call.app.keys.derived_secrets.secret(&call.dedupe(fingerprint)).map_err(|error| {
        tracing::error!(%error, "failed to generate a code");
        Problem::new(Code::Internal, "failed to generate a code")
    })?;
    Ok(*secret)
}

/// Returns a sealed email in the language of the request.
///
/// # Errors
/// When it cannot be sealed.
pub(crate) fn sealed_email(call: &Call, to: &str, message: Message) -> Result<Vec<u8>, Problem> {
    let language = call.texts().language;
    let mail = AccountMail { to: to.to_owned(), language, message };
    call.app.keys.account_mails.seal(&mail).map_err(encryption_failed)
}

/// Returns the `User-Agent` of a device, cut to what a session keeps.
pub(crate) fn user_agent(headers: &HeaderMap) -> String {
    header_text(headers, &USER_AGENT).chars().take(USER_AGENT_CHARS).collect()
}

fn header_text<'a>(headers: &'a HeaderMap, name: &HeaderName) -> &'a str {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}
