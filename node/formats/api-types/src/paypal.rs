//! The credentials of a PayPal app.

use serde::{Deserialize, Serialize};
use shop::{Private, Rejection, detail};
use utoipa::ToSchema;

use crate::Checks;

/// An omitted field is kept. A new client ID or environment needs its secret.
#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PayPalInput {
    pub client_id: Option<String>,
    #[schema(value_type = Option<String>)]
    pub secret: Option<Private<String>>,
    /// False for PayPal's sandbox. A new connection is live by default.
    pub is_live: Option<bool>,
}

impl PayPalInput {
    /// Checks the form of the credentials, and removes the spaces around them. An error never quotes one.
    pub fn read(mut self) -> Result<Self, Rejection> {
        let mut checks = Checks::new();
        let secret = self.secret.as_mut().map(|secret| &mut secret.0);
        for (pointer, value) in [("/client_id", self.client_id.as_mut()), ("/secret", secret)] {
            let Some(value) = value else { continue };
            *value = value.trim().to_owned();
            let is_word = value.bytes().all(|byte| byte.is_ascii_graphic() && !b":@".contains(&byte));
            if !is_word || !(1..=255).contains(&value.len()) {
                checks.fail(pointer, detail!("copy this from your app in PayPal's developer dashboard"));
            }
        }
        checks.finish().map(|()| self)
    }
}
