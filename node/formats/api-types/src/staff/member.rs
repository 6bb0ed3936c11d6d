use serde::{Deserialize, Serialize};
use shop::codes::Code;
use shop::ids::StaffId;
use shop::input::line;
use shop::money::MAX_AMOUNT_MINOR;
use shop::private::Private;
use shop::rejection::Rejection;
use shop::staff::{Member, Personal, SetRefundLimit, Settings, SignInMethods, State};
use shop::time::Timestamp;
use shop::user::normalize_email;
use utoipa::{IntoParams, ToSchema};

use crate::user::read_email;
use crate::{Checks, Cursor, Limit};

/// The body of `POST /admin/v1/staff`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StaffInput {
    #[schema(value_type = String, format = "email", max_length = 254, example = "ada@example.com")]
    pub email: Private<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 200)]
    pub name: Option<Private<String>>,
    #[schema(max_length = 32, example = "support")]
    pub role: String,
}

impl StaffInput {
    /// Returns the personal data, normalised.
    pub fn personal(&self) -> Result<Personal, Rejection> {
        let mut checks = Checks::new();
        let email = read_email(&mut checks, "/email", self.email.reveal());
        let name = self.name.as_ref().map(|name| line(name.reveal())).filter(|name| !name.is_empty());
        checks.optional_line("/name", name.as_deref(), 1..=200);
        checks.length("/role", self.role.len(), 1..=32, "bytes");
        checks.finish()?;
        Ok(Personal { email, name })
    }
}

/// A new invitation. Its secret is returned only in this response.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
pub struct StaffInvited {
    pub id: StaffId,
    /// The link to open in a browser. It can be used once.
    pub url: String,
    pub expires_at: Timestamp,
}

/// The body of `PUT /admin/v1/staff/{id}/role`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RoleInput {
    #[schema(max_length = 32, example = "support")]
    pub role: String,
}

/// The query of `GET /admin/v1/staff`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct StaffQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    /// Only the staff member with this email address.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[param(value_type = Option<String>)]
    #[schema(value_type = Option<String>)]
    pub email: Option<Private<String>>,
}

impl StaffQuery {
    /// Returns the email address, normalised.
    pub fn email(&self) -> Result<Option<String>, Rejection> {
        let email = self.email.as_ref().map(|email| normalize_email(email.reveal())).transpose();
        email.map_err(|error| Rejection::new(Code::InvalidParameter, format!("email: {error}")))
    }

    /// Returns the arguments of [`shop::staff::members`]: `after`, limit.
    pub fn read(&self) -> Result<(Option<StaffId>, usize), Rejection> {
        Ok((self.cursor.as_ref().map(Cursor::key).transpose()?, self.limit.unwrap_or_default().get()))
    }
}

/// A staff member as the API shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StaffView {
    pub id: StaffId,
    #[schema(value_type = String)]
    pub email: Private<String>,
    #[schema(value_type = Option<String>)]
    pub name: Option<Private<String>>,
    pub role: String,
    pub state: State,
    pub invited_at: Timestamp,
    pub joined_at: Option<Timestamp>,
    pub disabled_at: Option<Timestamp>,
    /// The number of unused recovery codes.
    pub recovery_codes: usize,
    /// The staff member's sign-in methods. Omitted in lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signs_in_with: Option<SignInMethods>,
}

impl StaffView {
    pub fn of(id: StaffId, member: &Member) -> Self {
        let Personal { email, name } = member.personal.reveal().clone();
        Self {
            id,
            email: Private(email),
            name: name.map(Private),
            role: member.role.clone(),
            state: member.state(),
            invited_at: member.invited_at,
            joined_at: member.joined_at,
            disabled_at: member.disabled_at,
            recovery_codes: member
                .credentials
                .as_ref()
                .map_or(0, |credentials| credentials.recovery_codes.len()),
            signs_in_with: None,
        }
    }

    /// Returns the view of one staff member, with the sign-in methods.
    pub fn whole(id: StaffId, member: &Member, methods: SignInMethods) -> Self {
        Self { signs_in_with: Some(methods), ..Self::of(id, member) }
    }
}

/// Security settings for staff.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StaffSettings {
    /// The refund limit, in minor units of the order's currency. To refund more than this on one order, a
    /// staff member must have signed in within the last 15 minutes. It is also the maximum value of the gift
    /// cards that a staff member without `staff:write` may issue or renew in 24 hours.
    #[schema(minimum = 0, example = 20000)]
    pub refund_limit_minor: i64,
}

impl StaffSettings {
    pub fn command(&self) -> Result<SetRefundLimit, Rejection> {
        let mut checks = Checks::new();
        if !(0..=MAX_AMOUNT_MINOR).contains(&self.refund_limit_minor) {
            checks.fail("/refund_limit_minor", format!("0 to {MAX_AMOUNT_MINOR} are allowed"));
        }
        checks.finish()?;
        Ok(SetRefundLimit { minor: self.refund_limit_minor })
    }
}

impl From<&Settings> for StaffSettings {
    fn from(settings: &Settings) -> Self {
        Self { refund_limit_minor: settings.refund_limit_minor }
    }
}
