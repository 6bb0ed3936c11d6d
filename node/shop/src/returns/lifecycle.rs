//! Opens a return, and moves it from one status to the next. The caller stores the order.

use crate::actor::Caller;
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::ids::{OrderId, ReturnId};
use crate::order::Order;
use crate::order::record::Draft;
use crate::rejection::{Halt, Rejection};
use crate::returns::model::not_found;
use crate::returns::queries::relist;
use crate::returns::texts::{self, Texts};
use crate::returns::{Changed, Event, Line, MAX_RETURNS, Origin, Return, Status, WantedLine, number};
use crate::time::Timestamp;
use crate::{Detail, detail};

/// Loads the order of a return that exists for this caller.
pub(crate) fn load(ctx: &Ctx<'_, '_>, id: ReturnId, caller: Caller) -> Result<Draft, Halt> {
    let is_visible =
        |draft: &Draft| caller.may_touch(draft.order.owner) && draft.order.find_return(id).is_ok();
    Draft::find(ctx, id.order())?.filter(is_visible).ok_or_else(|| not_found(id).into())
}

/// Adds a return of units that [`Order::returnable_units`] allows. Only a customer's request waits for approval.
/// `is_passing` is that of the event.
pub(crate) fn open(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    lines: &[WantedLine],
    origin: Origin,
    is_passing: bool,
) -> Result<ReturnId, Halt> {
    let id = add(draft.id, &mut draft.order, lines, origin, ctx.now)?;
    let notes = lines.iter().filter_map(|line| Some((line.line, line.note.clone()?))).collect();
    texts::add(ctx.tx, &draft.order, id, Texts { notes, ..Texts::default() })?;
    announce(ctx, &draft.order, id, None, is_passing)?;
    Ok(id)
}

/// Gives a return another status, if it can follow the current one. `is_passing` is that of the event.
pub(crate) fn advance(
    ctx: &mut Ctx<'_, '_>,
    draft: &mut Draft,
    id: ReturnId,
    status: Status,
    is_passing: bool,
) -> Result<(), Halt> {
    let before = set_status(&mut draft.order, id, status, ctx.now)?;
    announce(ctx, &draft.order, id, Some(before), is_passing)
}

/// The part of [`open`] that changes the order's record.
pub(super) fn add(
    id: OrderId,
    order: &mut Order,
    wanted: &[WantedLine],
    origin: Origin,
    now: Timestamp,
) -> Result<ReturnId, Rejection> {
    if order.returns.len() >= MAX_RETURNS {
        return Err(Rejection::new(
            Code::LimitReached,
            format!("an order can have at most {MAX_RETURNS} returns"),
        ));
    }
    if wanted.is_empty() {
        return Err(Rejection::at(
            Code::InvalidValue,
            "/lines",
            detail!("choose at least one item to return"),
        ));
    }
    let mut lines: Vec<Line> = Vec::with_capacity(wanted.len());
    for (at, &WantedLine { line, quantity, reason, .. }) in wanted.iter().enumerate() {
        let invalid = |field, detail: Detail| {
            Err(Rejection::at(Code::InvalidValue, format!("/lines/{at}/{field}"), detail))
        };
        let Some(sold) = order.lines.get(usize::from(line)) else {
            return invalid("line", detail!("the order has no line {line}", line));
        };
        if sold.is_gift_card() {
            return invalid("line", detail!("a gift card cannot be returned: refund it on the order").into());
        }
        if lines.iter().any(|earlier| earlier.line == line) {
            return invalid("line", detail!("line {line} appears more than once", line));
        }
        let left = order.returnable_units(line);
        if quantity == 0 {
            return invalid("quantity", detail!("the quantity must be at least 1").into());
        }
        if quantity > left {
            let detail = detail!(
                "only {left} can be returned: units must have shipped, and be neither refunded nor in another return",
                left
            );
            return invalid("quantity", detail);
        }
        lines.push(Line { line, quantity, reason, received: 0, restocked: 0 });
    }
    order.returns.push(Return {
        status: if origin == Origin::Customer { Status::Requested } else { Status::Approved },
        origin,
        lines,
        withdrawn_at: (origin == Origin::Withdrawal).then_some(now),
        created_at: now,
        updated_at: now,
        received_at: None,
        earlier_refunds: order.refunds.len() as u8,
        settlement: None,
    });
    Ok(ReturnId::of(id, order.returns.len() as u8))
}

/// The part of [`advance`] that changes the order's record. Returns the status before.
pub(super) fn set_status(
    order: &mut Order,
    id: ReturnId,
    status: Status,
    now: Timestamp,
) -> Result<Status, Rejection> {
    let name = number(order.number, id);
    let one = order.returns.get_mut(id.position()).ok_or_else(|| not_found(id))?;
    let follows = match status {
        Status::Requested => false,
        Status::Approved => one.status == Status::Requested,
        // A parcel may arrive before anyone has approved it.
        Status::Received | Status::Rejected | Status::Canceled => one.status.is_awaited(),
        Status::Closed => one.status == Status::Received,
    };
    if !follows {
        let detail = format!("return {name} is {}, so it cannot be {}", one.status.as_str(), status.as_str());
        return Err(Rejection::new(Code::Conflict, detail));
    }
    if status == Status::Rejected && one.withdrawn_at.is_some() {
        let detail =
            detail!("a withdrawal cannot be rejected: receive the items, and deduct any loss of value");
        return Err(Rejection::new(Code::Conflict, detail));
    }
    one.updated_at = now;
    Ok(std::mem::replace(&mut one.status, status))
}

/// Lists a return under its new status, and emits its event.
pub(super) fn announce(
    ctx: &mut Ctx<'_, '_>,
    order: &Order,
    id: ReturnId,
    before: Option<Status>,
    is_passing: bool,
) -> Result<(), Halt> {
    let one = order.find_return(id)?;
    relist(ctx.tx, (one.created_at, id), before, one.status)?;
    ctx.emit(crate::Event::Return(Event::Changed(Changed {
        return_id: id,
        order_number: order.number,
        status: one.status,
        is_withdrawal: one.withdrawn_at.is_some(),
        is_passing,
    })));
    Ok(())
}
