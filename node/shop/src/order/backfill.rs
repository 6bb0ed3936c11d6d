//! Walks through all orders once, in bounded steps, to give older ones what a new active version keeps.

use storage::{Fault, Read, Span, Table};

use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::order::{Order, Orders};
use crate::payment::IndexProgress;

/// The maximum number of orders of one step.
const MAX_ORDERS: usize = 150;

/// Returns the next orders, and notes in the table `P` that they are done. After the last order, it changes nothing.
pub(crate) fn next_orders<P>(ctx: &mut Ctx<'_, '_>, count: u32) -> Result<Vec<(OrderId, Order)>, Fault>
where
    P: Table<Key = (), Value = IndexProgress>,
{
    let span = match ctx.tx.get::<P>(&())? {
        None => Span::<Orders>::all(),
        Some(IndexProgress::UpTo(last)) => Span::after(&last),
        Some(IndexProgress::Complete) => return Ok(Vec::new()),
    };
    let most = (count as usize).clamp(1, MAX_ORDERS);
    let step = ctx.tx.scan(span).take(most).collect::<Result<Vec<_>, _>>()?;
    let progress = match step.last() {
        Some((last, _)) if step.len() == most => IndexProgress::UpTo(*last),
        _ => IndexProgress::Complete,
    };
    ctx.tx.put::<P>(&(), &progress)?;
    Ok(step)
}
