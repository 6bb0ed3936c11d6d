use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::{OrderId, WithdrawalId};
use crate::order::record::{Draft, erased};
use crate::withdrawal::{Event, Proof, goods, record};
use crate::{Code, Ctx, Halt, Outcome, Rejection, detail};

/// Matches a withdrawal to an order and to its units. Those that have shipped become an approved return, and the others
/// are held back. A withdrawal that was resolved without being accepted is open again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptWithdrawal {
    pub id: WithdrawalId,
    pub order: OrderId,
    /// The position and the units of each line. Empty: all that can be withdrawn.
    #[serde(with = "crate::order::position")]
    pub lines: Vec<(u16, u32)>,
}

impl Execute for AcceptWithdrawal {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut found = record::load(ctx, self.id)?;
        if found.is_accepted {
            return Err(Rejection::new(Code::Conflict, detail!("the withdrawal is already accepted")).into());
        }
        let order = Draft::load(ctx, self.order)?.order;
        if order.personal.is_none() {
            return Err(erased(&order).into());
        }
        let units = goods::choose(&*ctx.tx, self.order, &order, &self.lines)??;
        if found.matched() != Some(self.order) {
            found.order = Some((self.order, Proof::Staff));
        }
        found.resolved = None;
        let seq = record::emit(ctx, Event::Accepted, self.id, &found);
        if !found.is_acknowledged && found.declaration.is_some() {
            record::acknowledge(ctx, seq, self.id, &mut found)?;
        }
        goods::take(ctx, self.id, found, self.order, units)?;
        Ok(Outcome::Done)
    }
}
