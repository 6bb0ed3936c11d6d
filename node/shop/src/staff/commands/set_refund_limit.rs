use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::rejection::Halt;
use crate::staff::{Settings, SettingsTable};

/// Sets how much a member refunds without having signed in recently.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetRefundLimit {
    /// In minor units of an order's currency.
    pub minor: i64,
}

impl Execute for SetRefundLimit {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        ctx.tx.put::<SettingsTable>(&(), &Settings { refund_limit_minor: self.minor })?;
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::SetRefundLimit;
    use crate::staff::commands::fixtures::harness;
    use crate::staff::settings;

    #[test]
    fn the_limit_is_what_was_set_last() {
        let mut harness = harness();
        assert_eq!(settings(&harness.view()).unwrap().refund_limit_minor, 20_000);
        harness.ok(SetRefundLimit { minor: 0 });
        assert_eq!(settings(&harness.view()).unwrap().refund_limit_minor, 0);
    }
}
