use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::rejection::check_revision;
use crate::storefront::{Access, Event, Storefront, StorefrontSettings, StorefrontTable, storefront};
use crate::version::{DESIGN_SINCE, LOCKED_API_SINCE};
use crate::{Ctx, Halt, Outcome};

/// Replaces the storefront's settings and its password.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateStorefront {
    /// Rejected with `precondition_failed` if it is not the current revision; `None` accepts any.
    pub if_revision: Option<u64>,
    pub settings: Box<StorefrontSettings>,
    pub password: Option<[u8; 32]>,
}

impl Execute for UpdateStorefront {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let before = storefront(&*ctx.tx)?;
        check_revision(self.if_revision, before.revision, "the storefront")?;
        if before.settings != *self.settings || before.password != self.password {
            let settings = (*self.settings).clone();
            let revision = before.revision + 1;
            let is_new_lock = before.settings.access != Access::Password || before.password != self.password;
            let locked_at = match settings.access {
                Access::Password if is_new_lock && ctx.active_version >= LOCKED_API_SINCE => Some(ctx.now),
                Access::Password => before.locked_at,
                Access::Off | Access::Open => None,
            };
            let after =
                Storefront { settings, password: self.password, updated_at: ctx.now, revision, locked_at };
            ctx.tx.put::<StorefrontTable>(&(), &after)?;
            crate::invoice::check_seller(&*ctx.tx)?;
            if ctx.active_version >= DESIGN_SINCE {
                crate::design::follow_storefront(ctx, &before.settings, &after.settings)?;
            }
            ctx.emit(crate::Event::Storefront(Event::Updated { revision }));
        }
        Ok(Outcome::Done)
    }
}
