use serde::{Deserialize, Serialize};

use super::{MailServer, MailServerRecord, MailServerTable, mail_server};
use crate::command::Execute;
use crate::rejection::check_revision;
use crate::{Ctx, Halt, Outcome};

/// Replaces or removes the mail server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetMailServer {
    pub if_revision: u64,
    pub server: Option<MailServer>,
}

impl Execute for SetMailServer {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let before = mail_server(&*ctx.tx)?;
        check_revision(Some(self.if_revision), before.revision, "the mail server")?;
        if before.server != self.server {
            let server = self.server.clone();
            let revision = before.revision + 1;
            ctx.tx
                .put::<MailServerTable>(&(), &MailServerRecord { server, updated_at: ctx.now, revision })?;
        }
        Ok(Outcome::Done)
    }
}
