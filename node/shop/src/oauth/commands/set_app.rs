use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::ClientId;
use crate::oauth::{App, Apps, Event};
use crate::rejection::{Halt, Rejection};
use crate::user::Clients;

/// Replaces how people sign in for an API client. A client without a record becomes an app.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetApp {
    pub client: ClientId,
    pub app: App,
}

impl Execute for SetApp {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let Some(client) = ctx.tx.get::<Clients>(&self.client)? else {
            return Err(Rejection::new(Code::NotFound, format!("there is no client {}", self.client)).into());
        };
        if client.revoked_at.is_some() {
            return Err(Rejection::new(Code::Conflict, format!("client {} is revoked", self.client)).into());
        }
        if client.secret_hash.is_empty() && !self.app.is_public {
            let detail =
                "the client has no secret, so it must remain public: create a new client with a secret";
            return Err(Rejection::at(Code::Conflict, "/public", detail).into());
        }
        let before = ctx.tx.get::<Apps>(&self.client)?;
        // People of the other kind may have open grants, which would get other scopes.
        if before.as_ref().is_some_and(|before| before.audience != self.app.audience) {
            let detail =
                "an app's audience cannot change between customers and staff: create a new app instead";
            return Err(Rejection::at(Code::Conflict, "/audience", detail).into());
        }
        if before.as_ref() != Some(&self.app) {
            ctx.tx.put::<Apps>(&self.client, &self.app)?;
            ctx.emit(crate::Event::Grant(Event::AppChanged { client: self.client }));
        }
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::SetApp;
    use crate::ids::ClientId;
    use crate::oauth::commands::fixtures::{create_app, grant_bench, web_app};
    use crate::oauth::{App, Audience, registered};
    use crate::user::commands::fixtures::create_client;
    use crate::user::{RevokeClient, Scope, Scopes};

    #[test]
    fn a_client_becomes_an_app_and_changes_as_one() {
        let mut harness = grant_bench();
        let client = create_client(&mut harness, Scopes::of(&[Scope::OpenId, Scope::OrdersRead]));
        assert_eq!(registered(&harness.view(), client).unwrap(), None);
        harness.ok(SetApp { client, app: web_app() });
        let found = registered(&harness.view(), client).unwrap().unwrap();
        assert_eq!((found.scopes, found.app), (Scopes::of(&[Scope::OpenId]), web_app()));
        harness.ok(SetApp { client, app: web_app() });
        let for_staff = App { audience: Audience::Staff, ..web_app() };
        assert_eq!(harness.refused(SetApp { client, app: for_staff }).errors[0].pointer, "/audience");
        assert_eq!(harness.event_kinds(), ["shopnode.client.created.v1", "shopnode.app.changed.v1"]);

        harness.ok(RevokeClient { id: client });
        assert_eq!(registered(&harness.view(), client).unwrap(), None);
        let code = |refused: crate::Rejection| refused.code.as_str();
        assert_eq!(code(harness.refused(SetApp { client, app: web_app() })), "conflict");
        let nobody = ClientId([9; 16]);
        assert_eq!(code(harness.refused(SetApp { client: nobody, app: web_app() })), "not_found");
    }

    #[test]
    fn an_app_without_a_secret_stays_public() {
        let mut harness = grant_bench();
        let public = App { is_public: true, ..web_app() };
        let client = create_app(&mut harness, public.clone());
        harness.ok(SetApp { client, app: App { redirect_uris: Vec::new(), ..public } });
        assert_eq!(harness.refused(SetApp { client, app: web_app() }).code.as_str(), "conflict");
    }
}
