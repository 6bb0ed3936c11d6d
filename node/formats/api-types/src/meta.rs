//! The connection to Meta's Conversions API. No view has the token.

use serde::{Deserialize, Serialize};
use shop::ids::OrderId;
use shop::meta::{Browser, MetaFailure};
use shop::{Code, Private, Rejection, Timestamp, detail};
use utoipa::ToSchema;

#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MetaInput {
    /// From the pixel's settings in Meta's Events Manager.
    #[schema(value_type = String)]
    pub access_token: Private<String>,
}

impl MetaInput {
    /// Returns the token without the spaces and quotes around it. An error never quotes it.
    pub fn token(&self) -> Result<&str, Rejection> {
        let token = self.access_token.reveal().trim().trim_matches(['"', '\'']);
        let is_word = token.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"|_-".contains(&byte));
        if is_word && (32..=2_048).contains(&token.len()) {
            return Ok(token);
        }
        let detail = detail!(
            "expected the whole access token from Meta's Events Manager, which usually starts with EAA"
        );
        Err(Rejection::at(Code::InvalidValue, "/access_token", detail))
    }
}

/// Whether purchases reach Meta. Each count stops at 10,000.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct MetaView {
    pub has_token: bool,
    /// The ID of the storefront's Meta service. Without one, nothing is reported.
    pub pixel_id: Option<String>,
    /// When Meta last accepted a purchase with this token.
    pub accepted_at: Option<Timestamp>,
    pub failure: Option<MetaFailure>,
    /// Purchases whose order is not confirmed yet.
    pub unconfirmed: u64,
    /// Purchases that wait to be sent.
    pub pending: u64,
    /// In the last seven days.
    pub sent: u64,
    /// In the last seven days.
    pub failed: u64,
}

/// What the shop keeps for reporting an order to Meta.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MetaPurchaseExport {
    pub order_id: OrderId,
    pub pixel_id: String,
    pub sent_at: Option<Timestamp>,
    /// Null once the purchase is sent or has failed.
    #[schema(value_type = Option<Browser>)]
    pub browser: Option<Private<Browser>>,
}
