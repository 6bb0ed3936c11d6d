//! What all connected services have in common. Each adapter has its own use case that checks credentials, and then
//! calls [`save`].

use serde::Serialize;
use shop::catalog::Slug;
use shop::providers::{Connection, RemoveConnection, SetConnection, connection, connections};
use shop::{Actor, Code, detail, input};
use shopnode_api_types::connections::{ConnectionPatch, ConnectionView};
use shopnode_api_types::{Checks, IfMatch, Page};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult};
use shopnode_integrations::extension;
use storage::View;

use super::{keyed, require_every_scope};

/// # Errors
/// As [`Call::read`].
pub async fn list(call: &Call) -> Result<ReadResult<Page<ConnectionView>>, Problem> {
    call.read_records(|view| {
        Ok(Page { data: connections(view)?.into_iter().map(Into::into).collect(), next_cursor: None })
    })
    .await
}

/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find(call: &Call, name: &str) -> Result<ReadResult<ConnectionView>, Problem> {
    call.read_records(|view| Ok(stored(view, name)?.into())).await
}

fn stored(view: &View<'_>, name: &str) -> Result<Connection, Problem> {
    connection(view, name)?.ok_or_else(not_found)
}

pub(crate) fn not_found() -> Problem {
    Problem::new(Code::NotFound, "connection not found")
}

/// Begins a change, before any call to the service. Returns the stored connection, if there is one.
///
/// # Errors
/// `forbidden` without the scope `*`, `conflict` in a rehearsal, and as [`Call::read`].
pub async fn begin(call: &Call, name: &str) -> Result<Option<Connection>, Problem> {
    require_every_scope(call)?;
    if call.app.connections.config.backup.is_rehearsal {
        return Err(Problem::new(Code::Conflict, detail!("a rehearsal calls no connected service")));
    }
    Ok(call.read_records(|view| Ok(connection(view, name)?)).await?.value)
}

/// Seals credentials into a connection.
///
/// # Errors
/// `internal`.
pub fn seal(call: &Call, connection: &mut Connection, credentials: &impl Serialize) -> Result<(), Problem> {
    call.app.connections.seal(connection, credentials).map_err(unusable)
}

/// Logs why a connection's credentials or client cannot be used.
pub fn unusable(error: impl std::fmt::Display) -> Problem {
    tracing::error!(error = format!("{error:#}"), "a connection cannot be used");
    Problem::new(Code::Internal, "the connection cannot be used: see the node's log")
}

/// Stores a connection, if the stored one still has `connection.revision`.
///
/// # Errors
/// `forbidden`, `precondition_failed`, a conflict while unfinished work needs the old account, and as [`Call::execute`].
pub async fn save(
    call: &Call,
    connection: Connection,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ConnectionView), Problem> {
    require_every_scope(call)?;
    let name = connection.name.clone();
    let command = SetConnection { if_revision: Some(connection.revision), connection: Box::new(connection) };
    let done = call.execute(command, keyed(call, fingerprint)).await?;
    let saved = call.read_after(done.index, move |view| stored(view, name.as_str())).await?.value;
    Ok((done, saved.into()))
}

/// Changes what the merchant decides, such as whether the connection is offered.
///
/// # Errors
/// `not_found`, `invalid_value`, and as [`save`].
pub async fn update(
    call: &Call,
    name: &str,
    expected: IfMatch,
    patch: ConnectionPatch,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, ConnectionView), Problem> {
    let mut connection = begin(call, name).await?.ok_or_else(not_found)?;
    let mut checks = Checks::new();
    if let Some(title) = &patch.title {
        connection.title = input::line(title);
        checks.line("/title", &connection.title, 1..=60);
    }
    connection.is_offered = patch.offered.unwrap_or(connection.is_offered);
    connection.sees_personal_data = patch.personal_data.unwrap_or(connection.sees_personal_data);
    // A payment page returns to the order's link, which shows the buyer's address.
    let has_effects = connection.payments.is_some() || connection.shipping.is_some();
    if !connection.sees_personal_data
        && (connection.is_offered && has_effects || connection.adapter != extension::ADAPTER)
    {
        checks.fail("/personal_data", detail!("payments and labels need the buyer's personal data"));
    }
    if connection.is_offered && connection.account.id.is_empty() {
        checks.fail("/offered", "the extension's manifest has not been read: refresh the extension first");
    }
    match (&mut connection.advice, patch.on_failure) {
        (Some(advice), Some(on_failure)) => {
            advice.on_failure = on_failure;
            advice.is_on_failure_chosen =
                call.app.health.active_version() >= shop::version::CHOSEN_FAILURE_SINCE;
        }
        (None, Some(_)) => {
            checks.fail("/on_failure", detail!("this connection gives no advice at the checkout"))
        }
        (_, None) => {}
    }
    checks.finish()?;
    connection.revision = expected.revision(connection.revision);
    save(call, connection, fingerprint).await
}

/// Removes a connection with its credentials.
///
/// # Errors
/// `forbidden`, `not_found`, a conflict while unfinished work needs it, and as [`Call::execute`].
pub async fn remove(call: &Call, name: Slug) -> Result<CommandResult, Problem> {
    require_every_scope(call)?;
    require_no_method(call, &name).await?;
    let old = call.app.connection(name.as_str());
    let done = call.execute(RemoveConnection { name }, call.no_body()).await?;
    // A repeated request removes nothing, and the name may be in use again.
    super::paypal::remove_webhook(&call.app, old.filter(|_| !done.replayed)).await;
    Ok(done)
}

/// A method with pickup points would vanish from the checkout. Apply allows it, so that a restore can repeat a removal.
async fn require_no_method(call: &Call, name: &Slug) -> Result<(), Problem> {
    let rules = call.read_records(|view| Ok(call.app.rules.get(view)?)).await?.value;
    let mut methods = rules.shipping.iter().flat_map(|table| &table.methods);
    let Some(method) =
        methods.find(|it| it.service.as_ref().is_some_and(|service| service.connection == *name))
    else {
        return Ok(());
    };
    let detail = detail!(
        "the shipping method {method} uses this carrier: change or remove that method first",
        method = method.name.to_string()
    );
    Err(Problem::new(Code::Conflict, detail))
}

/// Records how a request's call to a service has ended: see [`Connection::report`]. The request continues if that fails.
pub async fn report(call: &Call, connection: &Connection, kind: &'static str, failure: Option<&str>) {
    if let Some(report) = connection.report(kind, failure, call.app.clock.now())
        && call.execute_further_as(Actor::Provider, report).await.is_err()
    {
        tracing::warn!(connection = %connection.name, "failed to record the state of a connection");
    }
}
