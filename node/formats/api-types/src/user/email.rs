use serde::{Deserialize, Serialize};
use shop::private::Private;
use shop::rejection::Rejection;
use utoipa::ToSchema;

use crate::Checks;
use crate::user::address::read_email;
use crate::user::session::read_digits;

/// The body of `POST /store/v1/me/email/code`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewEmailInput {
    /// The new email address.
    #[schema(value_type = String, format = "email", max_length = 254, example = "ada@example.com")]
    pub email: Private<String>,
}

impl NewEmailInput {
    /// Returns the email address, normalised.
    pub fn address(&self) -> Result<String, Rejection> {
        let mut checks = Checks::new();
        let email = read_email(&mut checks, "/email", self.email.reveal());
        checks.finish()?;
        Ok(email)
    }
}

/// The response to `POST /store/v1/me/email/code`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NewEmailView {
    /// The number of seconds until the code expires.
    #[schema(example = 600)]
    pub expires_in: u64,
}

/// The body of `PUT /store/v1/me/email`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChangeEmailInput {
    /// The new email address, to which the code was sent.
    #[schema(value_type = String, format = "email", max_length = 254, example = "ada@example.com")]
    pub email: Private<String>,
    /// The eight-digit code from the most recent email.
    #[schema(value_type = String, example = "12345678")]
    pub code: Private<String>,
}

impl ChangeEmailInput {
    /// Returns the normalised email address, and the digits of the code.
    pub fn read(&self, digits: usize) -> Result<(String, String), Rejection> {
        let mut checks = Checks::new();
        let email = read_email(&mut checks, "/email", self.email.reveal());
        let code = read_digits(&mut checks, &self.code, digits);
        checks.finish()?;
        Ok((email, code))
    }
}

/// The body of `POST /store/v1/email/undo`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UndoEmailInput {
    /// The token from the link that was sent to the old email address.
    #[schema(value_type = String, max_length = 200)]
    pub token: Private<String>,
}
