use serde::{Deserialize, Serialize};
use storage::Since;

use crate::command::Execute;
use crate::ids::WebhookId;
use crate::webhook::{Endpoint, Endpoints, Header, MAX_ENDPOINTS, Progress, Progresses, endpoints};
use crate::{Code, Ctx, Halt, Outcome, Rejection, broker};

/// Adds an endpoint, which gets the events from now on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateWebhook {
    pub url: String,
    pub events: Vec<String>,
    pub description: String,
    pub sealed_secret: Vec<u8>,
    #[serde(with = "Since::<10>")]
    pub header: Option<Header>,
}

impl Execute for CreateWebhook {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if endpoints(&*ctx.tx)?.len() >= MAX_ENDPOINTS {
            let detail =
                format!("a shop can have at most {MAX_ENDPOINTS} webhook endpoints: delete one first");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        let Self { url, events, description, sealed_secret, header } = self.clone();
        let endpoint = Endpoint {
            url,
            events,
            description,
            is_enabled: true,
            sealed_secret,
            previous_secret: None,
            revision: 1,
            header,
        };
        let id = WebhookId::fresh(&mut ctx.ids);
        let after = ctx.next_seq() - 1;
        ctx.tx.insert::<Endpoints>(&id, &endpoint)?;
        ctx.tx.insert::<Progresses>(&id, &Progress { after, ..Progress::default() })?;
        Ok(broker::Outcome::Webhook { id }.into())
    }
}
