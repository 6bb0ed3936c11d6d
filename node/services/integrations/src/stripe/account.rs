//! Asks whose key the client has, and tries whether it can take payments.
//!
//! Source: <https://docs.stripe.com/api/accounts/retrieve>.

use serde::Deserialize;
use serde_json::Value;
use shop::providers::StripeAccount;

use super::client::{Fields, path_id};
use super::failure::read_answer;
use super::{Stripe, checkout};
use crate::email::templates::harmless;
use crate::payment::{CallError, Cancel, CreateSession, IdempotencyKey, Source, codes};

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

    /// Makes the calls that an order needs, and moves no money. Nobody gets the session's URL.
    pub async fn try_payment(&self, session: &CreateSession) -> Result<(), CallError> {
        let client = &self.client;
        let provider_id = checkout::create(client, session).await?.session_id;
        checkout::retrieve(client, &provider_id, None).await?;
        let key = IdempotencyKey::of_leftover(&provider_id, 0);
        checkout::expire(client, &Cancel { key, provider_id, traceparent: None }).await?;
        let one: Fields = vec![("limit", "1".to_owned())];
        for path in ["/v1/payment_intents", "/v1/refunds", "/v1/disputes"] {
            read_answer::<Value>(client.get(path, &one, None).await?, &Source::Poll)?.or_not_done()?;
        }
        // An empty request is always refused, and the status shows whether the key may write.
        for path in ["/v1/payment_intents", "/v1/refunds"] {
            if let Err(error) = read_answer::<Value>(client.ask(path, &[]).await?, &Source::Answer)
                && error.code() == codes::UNAUTHORIZED
            {
                return Err(error);
            }
        }
        Ok(())
    }
}
