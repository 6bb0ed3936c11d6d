use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{ClientId, GrantId};
use crate::oauth::device::remove;
use crate::oauth::{DeviceRequests, Grant, Grants, Outcome};
use crate::rejection::{Halt, Rejection};

/// Returns the grant of a device that the person has allowed. A device that lost the response gets it again,
/// until it uses the first refresh token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedeemDevice {
    pub id: GrantId,
    /// The app that shows the device's code.
    pub client: ClientId,
}

impl Execute for RedeemDevice {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let is_good =
            |grant: &Grant| grant.client == self.client && grant.number <= 1 && grant.is_open(ctx.now);
        let Some(mut grant) = ctx.tx.get::<Grants>(&self.id)?.filter(is_good) else {
            let detail = "the device code was already used, was denied or has expired";
            return Err(Rejection::new(Code::GrantInvalid, detail).into());
        };
        if let Some(request) = ctx.tx.get::<DeviceRequests>(&self.id)? {
            remove(ctx.tx, self.id, &request)?;
            // The device may have asked late. Its first tokens last as long as those of others.
            let lasts_millis = grant.expires_at.since(grant.refreshed_at);
            grant.refreshed_at = ctx.now;
            grant.expires_at = ctx.now.plus_millis(lasts_millis);
            ctx.tx.put::<Grants>(&self.id, &grant)?;
        }
        Ok(Outcome::Granted { id: self.id, grant }.into())
    }
}
