//! Records which units of a return have arrived, and puts them back into stock.

use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::ctx::Ctx;
use crate::detail;
use crate::ids::{LocationId, ReturnId};
use crate::inventory::{self, Outstanding};
use crate::order::Order;
use crate::order::record::Draft;
use crate::rejection::{Halt, Rejection};
use crate::returns::Status;
use crate::returns::lifecycle::{announce, set_status};
use crate::time::Timestamp;

/// What has arrived.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receipt {
    /// Empty: all that was announced. Otherwise nothing has arrived of the lines that are left out.
    pub lines: Vec<ReceivedLine>,
    /// Whether the units are for sale again, unless their line says otherwise.
    pub restock: bool,
    /// Where they are stocked; `None`: at the location that shipped them.
    pub location: Option<LocationId>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceivedLine {
    /// The line's position in the order.
    #[serde(with = "crate::order::position")]
    pub line: u16,
    pub quantity: u32,
    /// How many of them are for sale again.
    pub restock: Option<u32>,
}

impl Receipt {
    /// `requested | approved → received`. `is_passing` is that of the event.
    pub(crate) fn apply(
        &self,
        ctx: &mut Ctx<'_, '_>,
        draft: &mut Draft,
        id: ReturnId,
        is_passing: bool,
    ) -> Result<(), Halt> {
        if let Some(wanted) = self.location
            && !inventory::queries::locations(&*ctx.tx)?.locations.iter().any(|known| known.id == wanted)
        {
            let detail = format!("there is no location {wanted}");
            return Err(Rejection::at(Code::InvalidValue, "/location_id", detail).into());
        }
        let (before, rows) = self.record(&mut draft.order, id, ctx.now, ctx.active_version)?;
        announce(ctx, &draft.order, id, Some(before), is_passing)?;
        inventory::adjust_for_refund(ctx, draft.id, rows)
    }

    /// Changes the order's record. Returns the status before, and the units that go to each stock row.
    pub(super) fn record(
        &self,
        order: &mut Order,
        id: ReturnId,
        now: Timestamp,
        active_version: u32,
    ) -> Result<(Status, Outstanding), Rejection> {
        let mut lines = order.find_return(id)?.lines.clone();
        let elsewhere = Vec::from_iter(lines.iter().map(|line| order.elsewhere(line.line)[id.position()]));
        let before = set_status(order, id, Status::Received, now)?;
        let all =
            lines.iter().map(|line| ReceivedLine { line: line.line, quantity: line.quantity, restock: None });
        let arrived = if self.lines.is_empty() { all.collect() } else { self.lines.clone() };
        let mut rows = Outstanding::new();
        for (at, &ReceivedLine { line: position, quantity, restock }) in arrived.iter().enumerate() {
            let invalid = |field, detail| {
                Err(Rejection::at(Code::InvalidValue, format!("/lines/{at}/{field}"), detail))
            };
            let mut known = lines.iter_mut().zip(&elsewhere);
            let Some((line, elsewhere)) = known.find(|(line, _)| line.line == position) else {
                return invalid("line", detail!("line {line} is not in this return", line = position));
            };
            if arrived[..at].iter().any(|earlier| earlier.line == position) {
                return invalid("line", detail!("line {line} appears more than once", line = position));
            }
            if quantity > line.quantity {
                let detail = detail!(
                    "only {count} were announced: enter another return for the rest",
                    count = line.quantity
                );
                return invalid("quantity", detail);
            }
            let restock = restock.unwrap_or(if self.restock { quantity } else { 0 });
            if restock > quantity {
                return invalid(
                    "restock",
                    detail!("only the {quantity} that have arrived can be restocked", quantity),
                );
            }
            line.received = quantity;
            line.restocked = restock.saturating_sub(elsewhere.restocked);
            let sold = &order.lines[usize::from(position)];
            if line.restocked > 0 && !sold.is_custom() {
                match self.location {
                    Some(chosen) => {
                        inventory::add_to(&mut rows, &sold.sku, sold.variant, chosen, line.restocked)
                    }
                    None => order.add_to_sources(&mut rows, position, line.restocked, active_version),
                }
            }
        }
        if lines.iter().all(|line| line.received == 0) {
            let detail = "at least one item must have arrived: cancel the return if nothing comes back";
            return Err(Rejection::at(Code::InvalidValue, "/lines", detail));
        }
        let one = &mut order.returns[id.position()];
        one.lines = lines;
        one.received_at = Some(now);
        Ok((before, rows))
    }
}
