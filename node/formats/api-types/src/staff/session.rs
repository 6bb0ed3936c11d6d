use serde::{Deserialize, Serialize};
use shop::ids::{StaffId, StaffSessionId};
use shop::private::Private;
use shop::staff::Session;
use shop::time::Timestamp;
use utoipa::ToSchema;

/// The body of `POST /admin/v1/session`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StaffSignInInput {
    #[schema(value_type = String, format = "email", max_length = 254, example = "ada@example.com")]
    pub email: Private<String>,
    /// Empty for a staff member who has no password and signs in with a recovery code.
    #[schema(value_type = String, max_length = 128)]
    pub password: Private<String>,
    /// The six-digit code from the authenticator app, or a recovery code.
    #[schema(value_type = String, example = "123456")]
    pub code: Private<String>,
    /// If true, the response contains a session token, for API clients. Otherwise it sets a session cookie.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub wants_token: bool,
    /// The most recent device token that the client received. Browsers send it as a cookie.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 1024)]
    pub device_token: Option<Private<String>>,
}

/// The body of `POST /admin/v1/session/proof`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ProofInput {
    #[schema(value_type = String, max_length = 128)]
    pub password: Private<String>,
    /// The six-digit code from the authenticator app, or a recovery code.
    #[schema(value_type = String, example = "123456")]
    pub code: Private<String>,
}

/// The response to a sign-in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StaffSignedInView {
    pub staff_id: StaffId,
    pub session_id: StaffSessionId,
    pub expires_at: Timestamp,
    /// Only if `wants_token` was set. Send it as `Authorization: Bearer`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub session_token: Option<Private<String>>,
    /// Only if `wants_token` was set. Send it with the next sign-in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub device_token: Option<Private<String>>,
}

/// A staff member's session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StaffSessionView {
    pub id: StaffSessionId,
    /// Whether this is the session that made the request.
    pub is_current: bool,
    /// The `User-Agent` of the device.
    #[schema(value_type = String)]
    pub user_agent: Private<String>,
    pub created_at: Timestamp,
    pub expires_at: Timestamp,
}

impl StaffSessionView {
    /// Returns the view of a session. `current` is the session of the request.
    pub fn of(id: StaffSessionId, session: &Session, current: Option<StaffSessionId>) -> Self {
        Self {
            id,
            is_current: Some(id) == current,
            user_agent: session.user_agent.clone(),
            created_at: id.created_at(),
            expires_at: session.expires_at,
        }
    }
}
