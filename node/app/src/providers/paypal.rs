//! Connects a PayPal app, and keeps its webhook.

use std::time::Duration;

use shop::providers::{Account, Connection};
use shop::{Code, Private, detail};
use shopnode_api_types::connections::ConnectionView;
use shopnode_api_types::paypal::PayPalInput;
use shopnode_gateway::{App, Call, CommandResult, Problem};
use shopnode_integrations::payment::codes;
pub use shopnode_integrations::paypal::NAME;
use shopnode_integrations::paypal::{PayPal, rules};
use tokio::time::timeout;

use super::connections::{begin, save, seal, unusable};
use super::permit;

/// A request may wait three times.
const ASK_WITHIN: Duration = Duration::from_secs(4);
const WEBHOOK_URL: &str = "webhook_url";

/// Checks the credentials at PayPal, registers the webhook, and stores them. They are stored even without a webhook.
///
/// # Errors
/// `invalid_value`, `provider_unavailable`, and as [`begin`] and [`save`].
pub async fn connect_paypal(
    call: &Call,
    input: PayPalInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ConnectionView), Problem> {
    let app = &call.app;
    let old = begin(call, NAME).await?;
    let (account, secret) = credentials(app, input.read()?, old.as_ref())?;
    let client = PayPal::new(&app.connections.config.payments, &account, secret.clone()).map_err(unusable)?;
    let _asked = permit(call)?;
    sign_in(&client, account.is_live).await?;

    let mut connection = match &old {
        Some(old) => Connection { account, ..old.clone() },
        None => Connection::new(NAME.parse().map_err(unusable)?, NAME, "PayPal", account),
    };
    // Anyone can get a sandbox account, so a shop that takes real money offers it only on request.
    let takes_money =
        app.stripe().is_some_and(|stripe| stripe.is_live()) || app.providers().has_live_connection;
    if takes_money && !connection.account.is_live && old.as_ref().is_none_or(|old| old.account.is_live) {
        connection.is_offered = false;
    }
    let url = format!("{}/hooks/paypal", app.public_base);
    connection.settings = add_webhook(&client, &url).await.into_iter().collect();
    connection.payments = Some(rules());
    seal(call, &mut connection, &secret)?;
    let replaced = old.filter(|old| !old.is_same_account(&connection) || old.setting(WEBHOOK_URL) != url);
    let saved = save(call, connection, fingerprint).await?;
    remove_webhook(app, replaced).await;
    Ok(saved)
}

fn credentials(
    app: &App,
    input: PayPalInput,
    old: Option<&Connection>,
) -> Result<(Account, String), Problem> {
    let missing = |pointer: &str| {
        Problem::at(
            Code::InvalidValue,
            pointer,
            detail!("copy this from your app in PayPal's developer dashboard"),
        )
    };
    let id =
        input.client_id.or(old.map(|old| old.account.id.clone())).ok_or_else(|| missing("/client_id"))?;
    let is_live = input.is_live.unwrap_or(old.is_none_or(|old| old.account.is_live));
    let account = Account { id, name: None, is_live };
    let secret = match (input.secret, old) {
        (Some(Private(secret)), _) => secret,
        (None, Some(old)) if old.account.is_same(&account) => {
            app.connections.credentials(old).map_err(unusable)?
        }
        (None, _) => return Err(missing("/secret")),
    };
    Ok((account, secret))
}

async fn sign_in(client: &PayPal, is_live: bool) -> Result<(), Problem> {
    match timeout(ASK_WITHIN, client.sign_in()).await {
        Ok(Ok(())) => Ok(()),
        Ok(Err(error)) if error.code() == codes::UNAUTHORIZED => {
            let detail = match is_live {
                true => detail!(
                    "PayPal does not accept this client ID and secret: copy both again, or choose the sandbox if they are from there"
                ),
                false => detail!(
                    "PayPal's sandbox does not accept this client ID and secret: copy both again, or choose live if they are from there"
                ),
            };
            Err(Problem::at(Code::InvalidValue, "/secret", detail))
        }
        _ => Err(Problem::new(
            Code::ProviderUnavailable,
            detail!("the shop cannot reach PayPal: try again later"),
        )),
    }
}

/// Returns the setting that records the result. PayPal sends events only over https.
async fn add_webhook(client: &PayPal, url: &str) -> Option<(String, String)> {
    if !url.starts_with("https://") {
        return None;
    }
    let failure = match timeout(ASK_WITHIN, client.add_webhook(url)).await {
        Ok(Ok(())) => return Some((WEBHOOK_URL.to_owned(), url.to_owned())),
        Ok(Err(error)) => error.refusal().unwrap_or(error.code()).to_owned(),
        Err(_) => codes::TIMEOUT.to_owned(),
    };
    Some(("webhook_failure".to_owned(), failure))
}

/// Deletes the webhook of a connection that was removed or replaced, if that was PayPal. One that stays does no harm.
pub(super) async fn remove_webhook(app: &App, old: Option<Connection>) {
    let Some(old) = old.filter(|old| old.adapter == NAME && old.settings.contains_key(WEBHOOK_URL)) else {
        return;
    };
    if let Ok(client) = app.connections.paypal(&old)
        && !matches!(timeout(ASK_WITHIN, client.remove_webhook(old.setting(WEBHOOK_URL))).await, Ok(Ok(())))
    {
        tracing::warn!("failed to delete an unused webhook at PayPal");
    }
}
