use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::email::{EmailSettings, EmailSettingsRecord, EmailSettingsTable, email_settings};
use crate::rejection::check_revision;
use crate::{Ctx, Halt, Outcome};

/// Replaces the sender and the texts of emails.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateEmailSettings {
    pub if_revision: u64,
    pub settings: EmailSettings,
}

impl Execute for UpdateEmailSettings {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let before = email_settings(&*ctx.tx)?;
        check_revision(Some(self.if_revision), before.revision, "the record of email settings")?;
        if before.settings != self.settings {
            let settings = self.settings.clone();
            let revision = before.revision + 1;
            let after = EmailSettingsRecord { settings, updated_at: ctx.now, revision };
            ctx.tx.put::<EmailSettingsTable>(&(), &after)?;
        }
        Ok(Outcome::Done)
    }
}
