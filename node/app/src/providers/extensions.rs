//! Adds extensions, reads their manifests and takes their callbacks. An extension needs its secret before it can verify a
//! call, so adding it calls nothing.

use shop::advice::{AdviceSettings, OnFailure};
use shop::catalog::Slug;
use shop::ids::PaymentId;
use shop::order::Orders;
use shop::payment::queries::attempt;
use shop::providers::{Account, Connection};
use shop::version::CHOSEN_FAILURE_SINCE;
use shop::{Code, Private, detail, input};
use shopnode_api_types::connections::{ConnectionView, ExtensionCreated, ExtensionInput, ExtensionRefresh};
use shopnode_api_types::webhook::{WebhookRotation, WebhookSecret, secret_text};
use shopnode_contract::manifest::{GetManifest, Manifest};
use shopnode_contract::payment::FindPayment;
use shopnode_contract::{Callback, Response, signature};
use shopnode_gateway::{Call, CommandResult, Problem};
use shopnode_integrations::extension::{ADAPTER, Extension, SigningKeys, URL};
use storage::Read;

use super::connections::{begin, not_found, save, seal, unusable};
use super::permit;
use crate::clients::minted;
use crate::payments::hints::{Hint, hint};
use crate::webhooks::overlap_millis;

/// The built-in connections and ways to pay.
const RESERVED_NAMES: [&str; 9] =
    ["card", "connected", "exchange", "invoice", "manual", "paypal", "sandbox", "sendcloud", "stripe"];
/// Each adds a signature to every call.
const MAX_REPLACED_KEYS: usize = 4;

/// Adds an extension that provides nothing until it is refreshed. A repeated request gets the same secret again.
///
/// # Errors
/// `invalid_value`, `already_exists`, and as [`save`].
pub async fn add(
    call: &Call,
    input: ExtensionInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ExtensionCreated), Problem> {
    let name = read_name(&input.name)?;
    begin(call, name.as_str()).await?;
    let mut connection = Connection::new(name.clone(), ADAPTER, name.as_str(), Account::default());
    connection.is_offered = false;
    connection.sees_personal_data = input.personal_data;
    set_url(call, &mut connection, &input.url).await?;
    let current = match &input.secret {
        Some(secret) => signature::key(secret.reveal()).ok_or_else(|| {
            invalid("/secret", detail!("expected whsec_ followed by 24 to 64 bytes in Base64"))
        })?,
        None => minted(call, fingerprint)?.to_vec(),
    };
    let secret = input.secret.is_none().then(|| Private(secret_text(&current)));
    seal(call, &mut connection, &SigningKeys { current, replaced: Vec::new() })?;
    Ok((save(call, connection, fingerprint).await?.0, ExtensionCreated { name, secret }))
}

/// Reads the manifest, and stores what it declares.
///
/// # Errors
/// `not_found`, `invalid_value`, `conflict` without a valid manifest, and as [`save`].
pub async fn refresh(
    call: &Call,
    name: &str,
    input: ExtensionRefresh,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ConnectionView), Problem> {
    let mut connection = stored(call, name).await?;
    if let Some(url) = &input.url {
        set_url(call, &mut connection, url).await?;
    }
    let client = Extension::new(&call.app.connections, &connection).map_err(unusable)?;
    let _asked = permit(call)?;
    match client.call(&GetManifest {}, None).await {
        Ok(Response::Done { data }) => {
            let refreshed = with_manifest(&connection, data, call.app.health.active_version());
            save(call, refreshed, fingerprint).await
        }
        failed => {
            let cause = failed.err().map(|error| error.to_string()).unwrap_or_default();
            Err(Problem::new(Code::Conflict, detail!("the extension cannot be connected: {cause}", cause)))
        }
    }
}

/// An extension that may refuse orders is not skipped when it fails.
fn advice_settings(old: Option<AdviceSettings>, manifest: &Manifest, active_version: u32) -> AdviceSettings {
    let mut advice = old.unwrap_or_default();
    if old.is_none() && manifest.only_rates {
        advice.on_failure = OnFailure::Continue;
    } else if advice.only_rates && !manifest.only_rates {
        advice.on_failure = OnFailure::Reject;
    }
    advice.shipping_rates = manifest.shipping_rates;
    advice.only_rates = manifest.only_rates && active_version >= CHOSEN_FAILURE_SINCE;
    advice
}

fn with_manifest(old: &Connection, manifest: Manifest, active_version: u32) -> Connection {
    let advice = advice_settings(old.advice, &manifest, active_version);
    let mut new = Connection {
        account: Account { id: manifest.account, name: None, is_live: !manifest.test_mode },
        payments: manifest.payments.as_ref().map(Into::into),
        shipping: manifest.shipping.as_ref().map(Into::into),
        advice: manifest.advice.then_some(advice),
        ..old.clone()
    };
    if old.account.id.is_empty() && old.title == old.name.as_str() {
        new.title = input::line(&manifest.title);
    }
    // The merchant has agreed only to what they have seen.
    let provides = |it: &Connection| {
        [
            it.payments.is_some(),
            it.shipping.is_some(),
            it.advice.is_some(),
            it.advice.is_some_and(|advice| advice.shipping_rates),
        ]
    };
    let provides_more = provides(old).into_iter().zip(provides(&new)).any(|(before, now)| now && !before);
    new.is_offered &= old.is_same_account(&new) && !provides_more;
    new
}

/// # Errors
/// `not_found`, `invalid_value`, and as [`save`].
pub async fn rotate_secret(
    call: &Call,
    name: &str,
    rotation: WebhookRotation,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, WebhookSecret), Problem> {
    let mut connection = stored(call, name).await?;
    let overlap_millis = overlap_millis(rotation)?;
    let old: SigningKeys = call.app.connections.credentials(&connection).map_err(unusable)?;
    let now = call.app.clock.now();
    let end = now.plus_millis(overlap_millis);
    // Whoever has lost a new secret rotates again, while the extension still has the one before it.
    let replaced = std::iter::once((old.current, end))
        .chain(old.replaced)
        .map(|(key, expires_at)| (key, expires_at.min(end)))
        .filter(|(_, expires_at)| now < *expires_at)
        .take(MAX_REPLACED_KEYS)
        .collect();
    let keys = SigningKeys { current: minted(call, fingerprint)?.to_vec(), replaced };
    seal(call, &mut connection, &keys)?;
    let (done, _) = save(call, connection, fingerprint).await?;
    let previous_secret_expires_at = done.at.plus_millis(overlap_millis);
    Ok((done, WebhookSecret { secret: Private(secret_text(&keys.current)), previous_secret_expires_at }))
}

/// Takes a callback as a hint to look up a payment or a label. A key that is not this extension's is ignored.
///
/// # Errors
/// `not_found`, `webhook_signature`, `malformed_body`, and those of a hint that the sender should repeat.
pub async fn take_callback(call: &Call, name: &str, body: &[u8]) -> Result<(), Problem> {
    let connection =
        call.app.connection(name).filter(|found| found.adapter == ADAPTER).ok_or_else(not_found)?;
    let client = call.app.connections.extension(&connection).map_err(unusable)?;
    if !client.has_signed(&call.headers, body) {
        return Err(Problem::new(
            Code::WebhookSignature,
            "the callback has no recent signature by the extension's secret",
        ));
    }
    let expected = "expected a JSON object with `key`, and with `type` as payment.updated or label.updated";
    match serde_json::from_slice(body).map_err(|_| Problem::new(Code::MalformedBody, expected))? {
        Callback::Payment { key } => {
            if let Ok(id) = key.parse() {
                payment_changed(call, name, &client, id).await?;
            }
        }
        Callback::Label { key } => {
            if let Ok(id) = key.parse() {
                crate::labels::hint(&call.app, name, id).await?;
            }
        }
    }
    Ok(())
}

async fn payment_changed(call: &Call, name: &str, client: &Extension, id: PaymentId) -> Result<(), Problem> {
    let order = call.read_records(|view| Ok(view.get::<Orders>(&id.order())?)).await?.value;
    if order.is_some_and(|order| attempt(&order, id).is_some()) {
        return hint(call, name, Hint::Attempt(id)).await;
    }
    // A restore has lost the attempt, but its page could still be paid.
    let find = FindPayment { key: id.to_string() };
    call.app.rate_limits.charge_payment_hint(name, &find.key)?;
    match client.call(&find, None).await {
        Ok(Response::Done { data }) => hint(call, name, Hint::Reference(data.id)).await,
        Ok(Response::Refused { .. }) => Ok(()),
        _ => Err(Problem::new(Code::ProviderUnavailable, "the payment could not be looked up")),
    }
}

async fn stored(call: &Call, name: &str) -> Result<Connection, Problem> {
    let found = begin(call, name).await?.filter(|found| found.adapter == ADAPTER);
    found.ok_or_else(|| Problem::new(Code::NotFound, "extension not found"))
}

fn read_name(typed: &str) -> Result<Slug, Problem> {
    let name = typed.trim().to_ascii_lowercase();
    if RESERVED_NAMES.contains(&name.as_str()) {
        return Err(invalid("/name", detail!("the shop uses this name itself: choose another")));
    }
    let is_plain = name.len() <= 40 && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    let expected = detail!("expected 1 to 40 letters from a to z or digits, with hyphens between words");
    name.parse().ok().filter(|_| is_plain).ok_or_else(|| invalid("/name", expected))
}

async fn set_url(call: &Call, connection: &mut Connection, typed: &str) -> Result<(), Problem> {
    // Staff and the audit trail see the URL.
    if typed.contains(['?', '#', '@']) {
        return Err(invalid(
            "/url",
            detail!("expected a URL without ?, # or @: calls are signed, so it needs no password"),
        ));
    }
    let url = call.app.connections.webhooks.check(typed).await.map_err(|detail| invalid("/url", &detail))?;
    connection.settings.insert(URL.to_owned(), url);
    Ok(())
}

fn invalid(pointer: &str, detail: &str) -> Problem {
    Problem::at(Code::InvalidValue, pointer, detail)
}
