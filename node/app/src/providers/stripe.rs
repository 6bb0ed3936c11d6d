//! Connects, checks and disconnects the Stripe account.

use std::time::Duration;

use shop::pricing::tax::TaxProvider;
use shop::providers::health::{ReportStripe, StripeSignal, stripe_health};
use shop::providers::{SetStripe, StripeConnection, StripeRecord, stripe};
use shop::version::STRIPE_HEALTH_SINCE;
use shop::{Actor, Code};
use shopnode_api_types::providers::{StripeCheck, StripeInput, StripeView};
use shopnode_gateway::{App, Call, CommandResult, Problem, ReadResult, expected_revision};
use shopnode_integrations::configured;
use shopnode_integrations::connections::{STRIPE_KEY, STRIPE_WEBHOOK_SECRET};
use shopnode_integrations::payment::CallError;
use shopnode_integrations::stripe::Stripe;

use super::{keyed, permit, require_every_scope, seal};

const ASK_WITHIN: Duration = Duration::from_secs(8);

/// # Errors
/// As [`Call::read`].
pub async fn find_stripe(call: &Call) -> Result<ReadResult<StripeView>, Problem> {
    call.read_records(|view| Ok(shown(&call.app, stripe(view)?))).await
}

fn shown(app: &App, record: StripeRecord) -> StripeView {
    let file = &app.connections.config.payments.stripe;
    let fields = [
        ("secret_key", file.key_file.is_some()),
        ("webhook_secret", file.webhook_secret_file.is_some()),
        ("publishable_key", file.publishable_key.is_some()),
    ];
    StripeView {
        overridden: fields.iter().filter(|(_, is_set)| *is_set).map(|(name, _)| (*name).to_owned()).collect(),
        base_url: file.base_url.as_ref().map_or("", |url| url.as_str().trim_end_matches('/')).to_owned(),
        webhook_url: format!("{}/hooks/stripe", app.public_base),
        ..record.into()
    }
}

/// Stores the keys that `input` has. A key of another account clears the others. The request must have `If-Match`.
///
/// # Errors
/// `forbidden`, `invalid_value`, `provider_unavailable`, `conflict`, `payment_in_progress`, and as [`Call::execute`].
pub async fn connect_stripe(
    call: &Call,
    input: StripeInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, StripeView), Problem> {
    require_every_scope(call)?;
    let input = input.read()?;
    let current = call.read_records(|view| Ok(stripe(view)?)).await?.value;
    let mut connection = match &input.secret_key {
        Some(key) => with_key(call, key.reveal(), current.connection).await?,
        None => current.connection.ok_or_else(|| at_key("enter the secret key"))?,
    };
    if let Some(secret) = &input.webhook_secret {
        connection.sealed_webhook_secret = Some(seal(call, STRIPE_WEBHOOK_SECRET, secret.reveal())?);
    }
    if let Some(key) = input.publishable_key {
        connection.publishable_key = Some(key).filter(|key| !key.is_empty());
    }
    set(call, current.revision, Some(connection), keyed(call, fingerprint)).await
}

async fn with_key(
    call: &Call,
    key: &str,
    current: Option<StripeConnection>,
) -> Result<StripeConnection, Problem> {
    let app = &call.app;
    let client = configured::stripe(&app.connections.config, key.into(), None)
        .map_err(|error| Problem::new(Code::Conflict, format!("{error:#}")))?;
    let account = ask(call, &client).await?.account;
    // All keys in the cluster must be of one account, because another node may repeat a call.
    if let Some(configured) = &app.connections.configured_stripe {
        if !ask(call, configured).await?.account.is_same(&account) {
            return Err(at_key("the key in the configuration file belongs to another account"));
        }
    } else if let Some(node) = app.cluster.others_with_cards().await.first()
        && !app.configured_providers.sandbox
    {
        let detail =
            format!("node {node} has a key in its configuration file: send this request to that node");
        return Err(Problem::new(Code::Conflict, detail));
    }
    let kept = current.filter(|current| current.account.is_same(&account));
    let (sealed_webhook_secret, publishable_key) =
        kept.map(|kept| (kept.sealed_webhook_secret, kept.publishable_key)).unwrap_or_default();
    Ok(StripeConnection {
        account,
        sealed_key: seal(call, STRIPE_KEY, key)?,
        sealed_webhook_secret,
        publishable_key,
    })
}

/// Forgets the account and its keys. The request must have `If-Match`.
///
/// # Errors
/// `forbidden`, `conflict` while Stripe Tax needs the account, `payment_in_progress`, and as [`Call::execute`].
pub async fn disconnect_stripe(call: &Call) -> Result<CommandResult, Problem> {
    require_every_scope(call)?;
    let seen = call.read_records(|view| Ok((stripe(view)?.revision, call.app.rules.get(view)?)));
    let (revision, rules) = seen.await?.value;
    let calculates_tax = rules.tax.as_ref().is_some_and(|table| table.provider != TaxProvider::Own);
    if calculates_tax && call.app.connections.configured_stripe.is_none() {
        return Err(Problem::new(
            Code::Conflict,
            "Stripe calculates the shop's tax: change the tax settings first",
        ));
    }
    Ok(set(call, revision, None, call.no_body()).await?.0)
}

async fn set(
    call: &Call,
    revision: u64,
    connection: Option<StripeConnection>,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, StripeView), Problem> {
    let if_revision = expected_revision(&call.headers)?.revision(revision);
    let is_overridden = call.app.connections.configured_stripe.is_some();
    let done = call.execute(SetStripe { if_revision, connection, is_overridden }, fingerprint).await?;
    let record = call.read_after(done.index, |view| Ok(stripe(view)?)).await?.value;
    Ok((done, shown(&call.app, record)))
}

/// Asks Stripe about the key that payments use.
///
/// # Errors
/// `conflict` without a key or if Stripe rejects it, and `provider_unavailable`.
pub async fn check_stripe(call: &Call) -> Result<StripeCheck, Problem> {
    let client = call.read_records(|_| Ok(call.app.stripe())).await?.value;
    let client = client.ok_or_else(|| Problem::new(Code::Conflict, "no Stripe account is connected"))?;
    ask(call, &client).await.map_err(|problem| match problem.code() {
        Code::InvalidValue => Problem::new(Code::Conflict, REJECTED),
        _ => problem,
    })
}

const REJECTED: &str =
    "Stripe rejects the key: it may have expired, or may not be allowed to read the account";

async fn ask(call: &Call, client: &Stripe) -> Result<StripeCheck, Problem> {
    let _asked = permit(call)?;
    let cause = match tokio::time::timeout(ASK_WITHIN, client.account()).await {
        Ok(Ok((account, charges_enabled))) => return Ok(StripeCheck { account, charges_enabled }),
        // Stripe's own text quotes a part of the key.
        Ok(Err(CallError::NotDone { code, .. })) if code == "unauthorized" => return Err(at_key(REJECTED)),
        Ok(Err(error)) => error.code().to_owned(),
        Err(_) => "timeout".to_owned(),
    };
    tracing::warn!(cause, "Stripe did not say which account a key belongs to");
    Err(Problem::new(Code::ProviderUnavailable, "the shop cannot reach Stripe: try again later"))
}

/// Records what a request has seen of Stripe, if it is new. The request continues if that fails.
pub(crate) async fn report(call: &Call, signal: StripeSignal) {
    let app = &call.app;
    let is_new = app.health.active_version() >= STRIPE_HEALTH_SINCE
        && app
            .read_now(|view| Ok(stripe_health(view)?))
            .is_ok_and(|health| health.value.is_changed_by(&signal, app.clock.now()));
    if is_new && call.execute_further_as(Actor::Provider, ReportStripe { signal }).await.is_err() {
        tracing::warn!("failed to record the state of the Stripe account");
    }
}

fn at_key(detail: &str) -> Problem {
    Problem::at(Code::InvalidValue, "/secret_key", detail)
}
