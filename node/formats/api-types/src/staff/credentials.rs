//! Invitations, and the credentials that a staff member sets.

use serde::{Deserialize, Serialize};
use shop::private::Private;
use utoipa::ToSchema;

use super::session::StaffSignedInView;
use crate::Checks;
use crate::passkey::{NewCredential, PasskeyCreationOptions};

/// The digits in a code of an authenticator app.
const TOTP_DIGITS: usize = 6;
/// The characters in a recovery code, without the hyphen.
const RECOVERY_CHARS: usize = 10;

/// The body of `POST /admin/v1/staff/invitation`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct InvitationInput {
    /// The part of the link after `#c=`.
    #[schema(value_type = String, max_length = 64)]
    pub invitation: Private<String>,
}

/// A pending invitation, as shown to the person who has its link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InvitationView {
    #[schema(value_type = String)]
    pub email: Private<String>,
    pub role: String,
    pub totp: TotpView,
    /// The options for `navigator.credentials.create()`, if passkeys are enabled. They are valid for 10
    /// minutes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub passkey: Option<PasskeyCreationOptions>,
}

/// The secret for an authenticator app. It takes effect once it is confirmed with a code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TotpView {
    /// The secret in base32, for manual entry.
    #[schema(value_type = String)]
    pub secret: Private<String>,
    /// The secret as an `otpauth:` URL, for a QR code.
    #[schema(value_type = String)]
    pub url: Private<String>,
}

/// The body of `PUT /admin/v1/staff/invitation`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AcceptInput {
    /// The part of the link after `#c=`.
    #[schema(value_type = String, max_length = 64)]
    pub invitation: Private<String>,
    #[schema(value_type = String, min_length = 12, max_length = 128)]
    pub password: Private<String>,
    /// The six-digit code from the authenticator app.
    #[schema(value_type = String, example = "123456")]
    pub code: Private<String>,
    /// If true, the response contains a session token, for API clients. Otherwise it sets a session cookie.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub wants_token: bool,
}

/// The body of `PUT /admin/v1/staff/invitation/passkey`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AcceptWithPasskeyInput {
    /// The part of the link after `#c=`.
    #[schema(value_type = String, max_length = 64)]
    pub invitation: Private<String>,
    pub credential: NewCredential,
}

/// The response to accepting an invitation. The recovery codes are returned only in this response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JoinedView {
    #[schema(value_type = Vec<String>)]
    pub recovery_codes: Private<Vec<String>>,
    pub session: StaffSignedInView,
}

/// The body of `PUT /admin/v1/staff/me/password`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PasswordInput {
    #[schema(value_type = String, min_length = 12, max_length = 128)]
    pub password: Private<String>,
    /// Only for a staff member without a password: the six-digit code from the authenticator app, for the
    /// secret from `GET /admin/v1/staff/me/totp`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, example = "123456")]
    pub code: Option<Private<String>>,
}

/// The body of `PUT /admin/v1/staff/me/totp`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CodeInput {
    /// The six-digit code from the authenticator app, for the new secret.
    #[schema(value_type = String, example = "123456")]
    pub code: Private<String>,
}

/// New recovery codes. They are returned only in this response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecoveryCodesView {
    #[schema(value_type = Vec<String>)]
    pub recovery_codes: Private<Vec<String>>,
}

/// A second factor as somebody has typed it.
#[derive(Clone, PartialEq, Eq)]
pub enum TypedCode {
    /// The number that an authenticator app shows.
    Totp(u32),
    /// A recovery code in lowercase, without its hyphen.
    Recovery(String),
}

/// Reads a code as people type it: with spaces and hyphens, `o` for `0`, and `l` or `i` for `1`.
pub fn read_code(checks: &mut Checks, pointer: &str, typed: &str) -> Option<TypedCode> {
    let is_gap = |c: char| c.is_whitespace() || c == '-';
    let code: String = typed.chars().filter(|c| !is_gap(*c)).take(RECOVERY_CHARS + 1).collect();
    if code.len() == TOTP_DIGITS && code.bytes().all(|byte| byte.is_ascii_digit()) {
        return code.parse().ok().map(TypedCode::Totp);
    }
    if code.len() == RECOVERY_CHARS && code.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        let letter = |c: char| match c.to_ascii_lowercase() {
            'o' => '0',
            'i' | 'l' => '1',
            other => other,
        };
        return Some(TypedCode::Recovery(code.chars().map(letter).collect()));
    }
    checks.fail(pointer, "expected the 6-digit code from the authenticator app, or a recovery code");
    None
}

#[cfg(test)]
mod tests {
    use super::{TypedCode, read_code};
    use crate::Checks;

    #[test]
    fn codes_are_read_as_people_type_them() {
        let check = |typed: &str, expect: Option<TypedCode>| {
            let mut checks = Checks::new();
            assert!(read_code(&mut checks, "/code", typed) == expect, "{typed}");
            assert_eq!(checks.is_clean(), expect.is_some(), "{typed}");
        };
        check("012 345", Some(TypedCode::Totp(12_345)));
        check(" 012345\n", Some(TypedCode::Totp(12_345)));
        let recovery = Some(TypedCode::Recovery("abc0111111".into()));
        check("ABCO1-11111", recovery.clone());
        check("abc0ilIL11", recovery);
        for wrong in ["", "12345", "1234567", "12345a", "abcde-fghj", "abcde-fghjkm", "abcde-fghj\u{e9}"] {
            check(wrong, None);
        }
    }
}
