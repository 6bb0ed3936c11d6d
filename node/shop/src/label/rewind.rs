//! What a rewind of the shop's time does to labels.

use storage::{Read, Span};

use super::record::{LabelWork, Record};
use crate::cluster::Rewind;
use crate::{Code, Ctx, Halt, Rejection};

/// Each label changes three keys, so a command that finds this many fails as a whole.
const MAX_LABELS: usize = 7_000;

/// Moves the polls of parcels back. Rejects while a purchase or a cancellation is open, because their safety rests on times.
pub(crate) fn rewind(ctx: &mut Ctx<'_, '_>, rewind: Rewind) -> Result<(), Halt> {
    let work = ctx.tx.scan::<LabelWork>(Span::all()).take(MAX_LABELS).collect::<Result<Vec<_>, _>>()?;
    for (((_, is_settled), mut due_at, id), _) in work {
        if !is_settled {
            let detail = format!("label {id} waits for a response of its carrier: try again in a minute");
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        let mut record = Record::load(ctx, id)?;
        let calls = &mut record.label_mut().calls;
        rewind.shift(&mut due_at);
        calls.due_at = Some(due_at);
        rewind.shift(&mut calls.scheduled_at);
        record.save(ctx)?;
    }
    Ok(())
}
