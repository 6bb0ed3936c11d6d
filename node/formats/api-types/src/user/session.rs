use serde::{Deserialize, Serialize};
use shop::ids::{CustomerId, SessionId};
use shop::private::Private;
use shop::rejection::Rejection;
use shop::time::Timestamp;
use shop::user::Session;
use utoipa::ToSchema;

use crate::Checks;
use crate::user::address::read_email;

/// The body of `POST /store/v1/session/code`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SignInCodeInput {
    #[schema(value_type = String, format = "email", max_length = 254, example = "ada@example.com")]
    pub email: Private<String>,
    /// The most recent device token that the app received. Browsers send it as a cookie.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 1024)]
    pub device_token: Option<Private<String>>,
}

impl SignInCodeInput {
    /// Returns the email address, normalised.
    pub fn address(&self) -> Result<String, Rejection> {
        let mut checks = Checks::new();
        let email = read_email(&mut checks, "/email", self.email.reveal());
        checks.finish()?;
        Ok(email)
    }
}

/// The response to `POST /store/v1/session/code`. It is the same whether or not a customer has this email
/// address.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignInCodeView {
    /// Identifies the device. Apps send it with the code. Browsers also receive it as a cookie.
    #[schema(value_type = String)]
    pub device_token: Private<String>,
    /// The number of seconds until the code expires.
    #[schema(example = 600)]
    pub expires_in: u64,
}

/// The body of `POST /store/v1/session`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SignInInput {
    /// The eight-digit code from the most recent email.
    #[schema(value_type = String, example = "12345678")]
    pub code: Private<String>,
    /// The app's device token. If set, the response contains a session token. Otherwise it sets a session
    /// cookie.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 1024)]
    pub device_token: Option<Private<String>>,
}

impl SignInInput {
    /// Returns the digits of the code, without spaces and hyphens.
    pub fn digits(&self, expected: usize) -> Result<String, Rejection> {
        let mut checks = Checks::new();
        let digits = read_digits(&mut checks, &self.code, expected);
        checks.finish()?;
        Ok(digits)
    }
}

/// Reads the digits of an emailed code, without spaces and hyphens.
pub(super) fn read_digits(checks: &mut Checks, typed: &Private<String>, expected: usize) -> String {
    let typed = typed.reveal().trim();
    let digits: String =
        typed.chars().filter(|c| !matches!(c, ' ' | '-' | '\u{a0}')).take(expected + 1).collect();
    if digits.len() != expected || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        checks.fail("/code", format!("expected the {expected}-digit code from the email"));
    }
    digits
}

/// The response to `POST /store/v1/session`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SignedInView {
    pub customer_id: CustomerId,
    pub session_id: SessionId,
    pub expires_at: Timestamp,
    /// Only for apps: send it as `Authorization: Bearer`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub session_token: Option<Private<String>>,
    /// Only for apps: send it with the next request for a code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub device_token: Option<Private<String>>,
}

/// A customer's session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SessionView {
    pub id: SessionId,
    /// Whether this is the session that made the request.
    pub is_current: bool,
    /// The `User-Agent` of the device.
    #[schema(value_type = String)]
    pub user_agent: Private<String>,
    pub created_at: Timestamp,
    pub expires_at: Timestamp,
}

impl SessionView {
    /// Returns the view of a session. `current` is the session of the request.
    pub fn of(id: SessionId, session: &Session, current: SessionId) -> Self {
        Self {
            id,
            is_current: id == current,
            user_agent: session.user_agent.clone(),
            created_at: id.created_at(),
            expires_at: session.expires_at,
        }
    }
}

#[cfg(test)]
mod tests {
    use shop::private::Private;

    use super::SignInInput;

    #[test]
    fn a_code_is_read_as_people_type_it() {
        let check = |typed: &str, expect: Option<&str>| {
            let input = SignInInput { code: Private(typed.into()), device_token: None };
            assert_eq!(input.digits(8).ok().as_deref(), expect, "{typed}");
        };
        check("12345678", Some("12345678"));
        check(" 1234 5678\n", Some("12345678"));
        check("1234-5678", Some("12345678"));
        for wrong in ["", "1234567", "123456789", "1234567a", "\u{661}2345678", "12.345.678"] {
            check(wrong, None);
        }
    }
}
