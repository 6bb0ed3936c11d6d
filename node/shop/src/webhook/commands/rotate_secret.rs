use serde::{Deserialize, Serialize};

use super::find;
use crate::command::Execute;
use crate::ids::WebhookId;
use crate::webhook::Endpoints;
use crate::{Ctx, Halt, Outcome};

/// Replaces an endpoint's secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RotateWebhookSecret {
    pub id: WebhookId,
    pub sealed_secret: Vec<u8>,
    /// How long the current secret still signs.
    pub overlap_millis: u64,
}

impl Execute for RotateWebhookSecret {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut endpoint = find(ctx, self.id)?.0;
        let previous = std::mem::replace(&mut endpoint.sealed_secret, self.sealed_secret.clone());
        endpoint.previous_secret =
            (self.overlap_millis > 0).then(|| (previous, ctx.now.plus_millis(self.overlap_millis)));
        endpoint.revision += 1;
        ctx.tx.put::<Endpoints>(&self.id, &endpoint)?;
        Ok(Outcome::Done)
    }
}
