//! Asks whose key the client has. Source: <https://docs.stripe.com/api/accounts/retrieve>.

use serde::Deserialize;
use serde_json::Value;
use shop::providers::StripeAccount;

use super::Stripe;
use super::client::{Fields, path_id};
use super::failure::read_answer;
use crate::email::templates::harmless;
use crate::payment::{CallError, Source};

#[derive(Deserialize)]
struct AccountObject {
    id: String,
    #[serde(default)]
    charges_enabled: bool,
    #[serde(default)]
    settings: Value,
}

impl Stripe {
    /// Returns the key's account, and whether it may charge real cards.
    pub async fn account(&self) -> Result<(StripeAccount, bool), CallError> {
        let answer = self.client.get("/v1/account", &Fields::new(), None).await?;
        let object: AccountObject = read_answer(answer, &Source::Poll)?.or_not_done()?;
        let name = object.settings["dashboard"]["display_name"].as_str().map(harmless);
        let account = StripeAccount { id: path_id(&object.id)?.to_owned(), name, is_live: self.is_live };
        Ok((account, object.charges_enabled))
    }
}
