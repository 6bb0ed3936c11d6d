use serde::{Deserialize, Serialize};

use super::observe::Observer;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::lease::Fence;
use crate::outcome::Outcome;
use crate::payment::{PaymentReport, Provider, Source};
use crate::rejection::Halt;

/// Reports the state of a Checkout Session. As with [`Observe`](super::Observe), repeated, late and misordered reports
/// change nothing wrongly.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObserveSession {
    /// The fence of a worker; webhooks have none.
    pub fence: Option<Fence>,
    pub provider: Provider,
    pub source: Source,
    /// The provider's id of the session, at most 255 bytes.
    pub session: String,
    /// An open session is `RequiresAction` and an expired one `Canceled`, each with the session as its object. A
    /// complete session is reported as its payment.
    pub report: PaymentReport,
}

impl Execute for ObserveSession {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        if let Some(fence) = &self.fence {
            fence.check(&*ctx.tx)?;
        }
        let observer = Observer { account: self.provider.into(), source: self.source };
        observer.observe_payment(ctx, Some(&self.session), &self.report)
    }
}
