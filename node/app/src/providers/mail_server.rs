//! Sets and removes the mail server.

use std::net::IpAddr;
use std::time::Duration;

use shop::providers::{MailServer, MailServerRecord, SetMailServer, mail_server};
use shop::{Code, detail};
use shopnode_api_types::providers::{MailServerInput, MailServerView};
use shopnode_gateway::{App, Call, CommandResult, Problem, ReadResult, expected_revision};
use shopnode_integrations::guarded::{GuardedClient, RequestError};

use super::{keyed, require_every_scope, seal};

const LOOKUP_LIMIT: Duration = Duration::from_secs(3);

/// # Errors
/// As [`Call::read`].
pub async fn find_mail_server(call: &Call) -> Result<ReadResult<MailServerView>, Problem> {
    call.read_records(|view| Ok(shown(&call.app, mail_server(view)?))).await
}

fn shown(app: &App, record: MailServerRecord) -> MailServerView {
    let url = app.connections.config.mail.smtp_url.as_ref();
    MailServerView { overridden_by: url.and_then(|url| url.host_str()).map(str::to_owned), ..record.into() }
}

/// Refuses a server to which the node's configuration forbids connections. The console asks first. The API does not, so that a
/// script can set the server and the configuration in any order.
///
/// # Errors
/// `forbidden`, and `invalid_value` with the key that allows the server.
pub async fn check_allowed(call: &Call, host: &str) -> Result<(), Problem> {
    require_every_scope(call)?;
    let config = &call.app.connections.config;
    // The server is not used while the configuration has its own.
    if config.mail.smtp_url.is_some() {
        return Ok(());
    }
    let host = host.trim().to_ascii_lowercase();
    let is_here = host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback());
    let guard = GuardedClient::new(config.outbound.clone());
    let detail = match tokio::time::timeout(LOOKUP_LIMIT, guard.addresses(&host)).await {
        Ok(Err(RequestError::Disabled)) => {
            detail!(
                "the node may not connect to any server entered here: set outbound.enabled = true in its configuration file, and restart it"
            )
        }
        Ok(Err(RequestError::NotPublic)) if is_here => {
            detail!(
                "the node may not connect to its own machine: set outbound.allowed_networks = [\"127.0.0.1\", \"::1\"] in its configuration file, and restart it"
            )
        }
        Ok(Err(RequestError::NotPublic)) => {
            detail!(
                "this server has no public address: add its address to outbound.allowed_networks in the node's configuration file, and restart the node"
            )
        }
        // The name may resolve later. A test email shows whether it does.
        _ => return Ok(()),
    };
    Err(Problem::at(Code::InvalidValue, "/host", detail))
}

/// Replaces the mail server, or removes it. The request must have `If-Match`.
///
/// # Errors
/// `forbidden`, `invalid_value`, and as [`Call::execute`].
pub async fn set_mail_server(
    call: &Call,
    input: Option<MailServerInput>,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, MailServerView), Problem> {
    require_every_scope(call)?;
    let current = call.read_records(|view| Ok(mail_server(view)?)).await?.value;
    let if_revision = expected_revision(&call.headers)?.revision(current.revision);
    let server = input.map(|input| sealed(call, input, current.server.as_ref())).transpose()?;
    let done = call.execute(SetMailServer { if_revision, server }, keyed(call, fingerprint)).await?;
    let record = call.read_after(done.index, |view| Ok(mail_server(view)?)).await?.value;
    Ok((done, shown(&call.app, record)))
}

fn sealed(call: &Call, input: MailServerInput, current: Option<&MailServer>) -> Result<MailServer, Problem> {
    let (mut server, password) = input.read(current)?;
    if let Some(password) = password {
        server.sealed_password = Some(seal(call, &server.login(), password.reveal())?);
    }
    Ok(server)
}
