//! Reads a payment at its connected provider when a webhook, a callback or a returning browser says that it has changed.
//! Nothing that they say is recorded.

use std::sync::Arc;
use std::time::Duration;

use shop::{Actor, Code};
use shopnode_gateway::{Call, Problem};
pub use shopnode_integrations::payment::Hint;
use shopnode_integrations::payment::HostedPayments;
use shopnode_workers::payments::reread::{Account, Reread};

const LOOK_UP_WITHIN: Duration = Duration::from_secs(5);

/// Records the current state of a payment, with its refunds and disputes. An unknown payment is ignored.
///
/// # Errors
/// `rate_limited`, `provider_unavailable`, and as [`Call::submit`]. The sender should then try again.
pub async fn hint(call: &Call, connection: &str, hint: Hint) -> Result<(), Problem> {
    reread(call, connection, hint).await.map(drop)
}

/// Returns the index of the last command, if there was news.
pub(super) async fn reread(call: &Call, name: &str, hint: Hint) -> Result<Option<u64>, Problem> {
    let unavailable = |why: &str| {
        tracing::warn!(connection = name, why, "failed to look up a payment at the provider");
        Problem::new(Code::ProviderUnavailable, "the payment could not be looked up")
    };
    let Some(connection) = call.app.connection(name).filter(|it| it.payments.is_some()) else {
        return Ok(None);
    };
    let account = Account::Connected(name.to_owned());
    let Some(reread) = call.app.read_now(|view| Ok(Reread::of(view, &account, hint)?))?.value else {
        return Ok(None);
    };
    // With the deadline, this also bounds the running calls, without the permits that other providers need.
    call.app.rate_limits.charge_payment_hint(name, &reread.reference)?;
    let client = call.app.connections.hosted(&connection).map_err(|error| unavailable(&error.to_string()))?;
    record(call, reread, client, &unavailable).await
}

/// Reads a payment, and commits what is new. Returns the index of the last command. `unavailable` makes the problem for a
/// call that has failed.
pub(super) async fn record(
    call: &Call,
    reread: Reread,
    client: Arc<dyn HostedPayments>,
    unavailable: &(dyn Fn(&str) -> Problem + Sync),
) -> Result<Option<u64>, Problem> {
    let mut found = Vec::new();
    let mut index = None;
    let result = tokio::time::timeout(LOOK_UP_WITHIN, reread.run(client, &mut found)).await;
    for seen in found {
        if call.app.read_now(|view| Ok(seen.is_news(view)?))?.value {
            index = Some(call.execute_further_as(Actor::Provider, seen.command()).await?.index);
        }
    }
    result.map_err(|_| unavailable("timeout"))?.map_err(|error| unavailable(error.code()))?;
    Ok(index)
}
