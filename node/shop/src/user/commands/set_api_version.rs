use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::ClientId;
use crate::rejection::{Halt, Rejection};
use crate::user::{ApiVersion, Client, Clients};

/// Sets or removes a client's [`Client::api_version`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetApiVersion {
    pub client: ClientId,
    pub version: Option<ApiVersion>,
}

impl Execute for SetApiVersion {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let Some(client) = ctx.tx.get::<Clients>(&self.client)? else {
            return Err(Rejection::new(Code::NotFound, format!("there is no client {}", self.client)).into());
        };
        if client.revoked_at.is_some() {
            return Err(Rejection::new(Code::Conflict, format!("client {} is revoked", self.client)).into());
        }
        ctx.tx.put::<Clients>(&self.client, &Client { api_version: self.version, ..client })?;
        Ok(crate::Outcome::Done)
    }
}
