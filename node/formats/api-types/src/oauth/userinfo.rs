//! Claims about the signed-in user (OpenID Connect Core, section 5.3).

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Claims about a user. The token's scopes determine which are included.
#[derive(Clone, Default, Serialize, Deserialize, ToSchema)]
pub struct UserInfoView {
    /// The user's id, as in the ID token.
    #[schema(example = "cus_01kcz0000000000000000000000")]
    pub sub: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// When the data last changed, in seconds since the Unix epoch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub updated_at: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email_verified: Option<bool>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<AddressClaim>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phone_number: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phone_number_verified: Option<bool>,
}

/// A postal address (OpenID Connect Core, section 5.1.1).
#[derive(Clone, Default, Serialize, Deserialize, ToSchema)]
pub struct AddressClaim {
    /// The full address, with line breaks.
    pub formatted: String,
    pub street_address: String,
    pub locality: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub postal_code: Option<String>,
    pub country: String,
}
