//! The keys with which the shop connects to Sendcloud.

use serde::{Deserialize, Serialize};
use shop::{Private, Rejection, detail};
use utoipa::ToSchema;

use crate::Checks;

/// The keys of an integration of the type "Sendcloud API".
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SendcloudInput {
    pub public_key: String,
    #[schema(value_type = String)]
    pub secret_key: Private<String>,
}

impl SendcloudInput {
    /// Returns the public and the secret key without the spaces and quotes around them. An error never quotes them.
    pub fn keys(&self) -> Result<[String; 2], Rejection> {
        let mut checks = Checks::new();
        let keys = [("/public_key", &self.public_key), ("/secret_key", self.secret_key.reveal())].map(
            |(at, typed)| {
                let key = shop::input::line(typed).trim_matches(['"', '\'']).to_owned();
                if !(8..=200).contains(&key.len()) || !key.bytes().all(|byte| byte.is_ascii_graphic()) {
                    checks.fail(at, detail!("copy the whole key from your integration in Sendcloud"));
                }
                key
            },
        );
        checks.finish()?;
        Ok(keys)
    }
}
