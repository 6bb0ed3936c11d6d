//! Keeps a large order small enough for the rest of its life.
//!
//! A record and a batch of events have at most 1 MiB each, and a command changes a limited number of keys. An order that only just fits
//! could be placed, but never paid or canceled. So its lines may use half, and the rest is for payments, shipments and returns.

use crate::order::{Order, max_lines};
use crate::version::MORE_LINES_SINCE;
use crate::{Code, Halt, Rejection, detail};

const MAX_BYTES: usize = 512 * 1024;
/// The movement and the alert of one stock row, without their SKUs. This also keeps an order below 4,096 rows.
const EVENT_BYTES: usize = 128;

/// Rejects an order that has grown too large by its new lines.
pub(crate) fn check(order: &Order) -> Result<(), Halt> {
    if order.lines.len() <= max_lines(MORE_LINES_SINCE - 1) {
        return Ok(());
    }
    let events =
        order.lines.iter().map(|line| line.allocations.len() * (EVENT_BYTES + 2 * line.sku.as_str().len()));
    if storage::encode(order)?.len() + events.sum::<usize>() > MAX_BYTES {
        let detail = detail!("the order is too large to be stored: split it into two");
        return Err(Rejection::at(Code::LimitReached, "/lines", detail).into());
    }
    Ok(())
}
