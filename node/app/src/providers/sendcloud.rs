//! Connects Sendcloud, and takes its webhooks as hints.

use shop::label::{LabelsByTime, Purchase};
use shop::providers::{Account, Connection};
use shop::{Code, detail, order};
use shopnode_api_types::connections::ConnectionView;
use shopnode_api_types::sendcloud::SendcloudInput;
use shopnode_gateway::{Call, CommandResult, Problem};
use shopnode_integrations::carrier::Carrier;
use shopnode_integrations::sendcloud::{Keys, NAME, RULES, Sendcloud, changed_order};
use storage::{Read, Span};

use super::connections::{begin, save, seal, unusable};
use super::permit;
use crate::labels::{hint, unavailable};

/// Checks the keys at Sendcloud, and stores them.
///
/// # Errors
/// `invalid_value`, `carrier_unavailable`, and as [`begin`] and [`save`].
pub async fn connect(
    call: &Call,
    input: SendcloudInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ConnectionView), Problem> {
    let old = begin(call, NAME).await?;
    let [public_key, secret_key] = input.keys()?;
    let keys = Keys { public_key, secret_key };
    let not_configured = |error| Problem::new(Code::Conflict, format!("{error:#}"));
    let client = Sendcloud::new(&call.app.connections.config, keys.clone()).map_err(not_configured)?;
    let _asked = permit(call)?;
    if !client.accepts_keys().await.map_err(unavailable)? {
        let detail = detail!("Sendcloud rejects these keys: copy both again from the same integration");
        return Err(Problem::at(Code::InvalidValue, "/secret_key", detail));
    }
    // Sendcloud has no test mode.
    let account = Account { id: keys.public_key.clone(), name: None, is_live: true };
    let mut connection = match old {
        Some(old) if old.setting("public_key") == account.id || sees_labels(call, &client, &old).await? => {
            old
        }
        Some(old) => Connection { account, ..old },
        None => Connection::new(NAME.parse().map_err(unusable)?, NAME, "Sendcloud", account),
    };
    connection.settings.insert("public_key".to_owned(), keys.public_key.clone());
    connection.shipping = Some(RULES);
    seal(call, &mut connection, &keys)?;
    save(call, connection, fingerprint).await
}

/// New keys do not say whose they are. They are of the same account if they find its latest label.
async fn sees_labels(call: &Call, client: &Sendcloud, old: &Connection) -> Result<bool, Problem> {
    let name = old.name.clone();
    let account = old.account.id.clone();
    let latest = call.read(move |view| {
        for entry in view.scan::<LabelsByTime>(Span::all().reversed()) {
            let ((_, id), _) = entry?;
            let Some(order) = order::queries::get(view, id.order())? else { continue };
            let label = order.label(id)?;
            if let Some(known) = &label.carrier_id
                && label.connection == name
                && label.account == account
            {
                return Ok(Some((id, known.clone())));
            }
        }
        Ok(None)
    });
    let Some((id, known)) = latest.await?.value else { return Ok(false) };
    for reference in id.references() {
        let found = client.find(reference).await.map_err(unavailable)?;
        if matches!(found, Some(Purchase::Bought(label)) if label.id == known) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Makes the worker look up the labels of the order that a webhook names. Nothing else in it is used, so it may be late
/// or repeated.
///
/// # Errors
/// `webhook_signature`, and as [`hint`].
pub async fn receive_webhook(call: &Call, body: &[u8]) -> Result<(), Problem> {
    let app = &call.app;
    let keys = app.connection(NAME).map(|stored| app.connections.credentials::<Keys>(&stored));
    let signature = call.headers.get("sendcloud-signature").and_then(|value| value.to_str().ok());
    if !keys
        .transpose()
        .map_err(unusable)?
        .zip(signature)
        .is_some_and(|(keys, it)| keys.have_signed(body, it))
    {
        let detail = "Sendcloud-Signature was not made with the secret key of a connected integration";
        return Err(Problem::new(Code::WebhookSignature, detail));
    }
    let Some(number) = changed_order(body) else { return Ok(()) };
    if let Some((id, order)) = call.read(move |view| Ok(order::by_number(view, number)?)).await?.value {
        let labels = Vec::from_iter(order.labels_with_ids(id).map(|(label, _)| label));
        for label in labels {
            hint(app, NAME, label).await?;
        }
    }
    Ok(())
}
