use serde::{Deserialize, Serialize};
use shop::actor::Caller;
use shop::ids::OrderId;
use shop::order::{CancelOrder, CancelUnits};
use shop::payment::LimitedCommand;
use shop::rejection::Rejection;
use utoipa::ToSchema;

use super::fulfil::{FulfilmentLineInput, check_lines, positions};
use crate::Checks;

/// The body of `POST /admin/v1/orders/{id}/cancel`. If the body is omitted or empty, the whole order is
/// canceled. Such a request is rejected if part of the order has shipped.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CancelInput {
    /// Cancels only these units. They must not have shipped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 100)]
    pub lines: Option<Vec<FulfilmentLineInput>>,
    /// Cancels all units that have not shipped.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub rest: bool,
}

impl CancelInput {
    /// Returns the command for the cancellation by staff.
    pub fn command(self, order: OrderId) -> Result<LimitedCommand, Rejection> {
        let mut checks = Checks::new();
        if let Some(lines) = &self.lines {
            check_lines(&mut checks, lines);
            if self.rest {
                checks.fail("/rest", "specify either `lines` or `rest`, not both");
            }
        }
        checks.finish()?;
        Ok(match self.lines {
            None if !self.rest => LimitedCommand::Cancel(CancelOrder { order, caller: Caller::Staff }),
            lines => LimitedCommand::CancelUnits(CancelUnits { order, lines: positions(lines) }),
        })
    }
}
