use serde::{Deserialize, Serialize};

use super::report_no_answer::leave_open;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::lease::Fence;
use crate::outcome::Outcome;
use crate::payment::{Answer, Call};
use crate::rejection::Halt;

/// Reports that a provider responded to a call with an internal error, and keeps that response under the
/// call's key. The provider may have executed the call, and repeating it does not show that. So the worker
/// looks the object up. Once it is certain that nothing was done, the call is made again under another key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportKeptError {
    pub fence: Fence,
    pub call: Call,
}

impl Execute for ReportKeptError {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        leave_open(ctx, &self.fence, self.call, Answer::KeptError)
    }
}
