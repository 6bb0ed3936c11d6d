//! Sets and removes the mail server.

use shop::providers::{MailServer, MailServerRecord, SetMailServer, mail_server};
use shopnode_api_types::providers::{MailServerInput, MailServerView};
use shopnode_gateway::{App, Call, CommandResult, Problem, ReadResult, expected_revision};

use super::{keyed, require_every_scope, seal};

/// # Errors
/// As [`Call::read`].
pub async fn find_mail_server(call: &Call) -> Result<ReadResult<MailServerView>, Problem> {
    call.read_records(|view| Ok(shown(&call.app, mail_server(view)?))).await
}

fn shown(app: &App, record: MailServerRecord) -> MailServerView {
    let url = app.connections.config.mail.smtp_url.as_ref();
    MailServerView { overridden_by: url.and_then(|url| url.host_str()).map(str::to_owned), ..record.into() }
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
