use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::OrderId;
use crate::order::notes::{OrderNotes, notes};
use crate::order::record::Draft;
use crate::{Code, Ctx, Halt, Outcome, Rejection};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteNote {
    pub order: OrderId,
    pub note: u32,
}

impl Execute for DeleteNote {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut all = notes(&*ctx.tx, self.order)?;
        let Some(position) = all.notes.iter().position(|note| note.id == self.note) else {
            return Err(Rejection::new(Code::NotFound, format!("the order has no note {}", self.note)).into());
        };
        let note = all.notes.remove(position);
        if note.receipt.is_some() {
            let detail = "this note records a payment, so it cannot be deleted";
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        ctx.tx.put::<OrderNotes>(&self.order, &all)?;
        if note.is_hold && !all.notes.iter().any(|other| other.is_hold) {
            let mut draft = Draft::load(ctx, self.order)?;
            draft.order.restore_hold = None;
            draft.save(ctx)?;
        }
        Ok(Outcome::Done)
    }
}
