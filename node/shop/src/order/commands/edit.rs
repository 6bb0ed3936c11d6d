use serde::{Deserialize, Serialize};
use storage::{Read, ReadBytes};

use super::cancel_units::take_out;
use super::place::{LineRequest, line};
use crate::catalog::{Backorder, SkuRecord, Skus, release};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::email::pre_orders;
use crate::event::Event;
use crate::ids::OrderId;
use crate::inventory::{self, Claim, Demand, Held, Outstanding, Reason};
use crate::money::Money;
use crate::order::fields::FilledLines;
use crate::order::lifecycle::complete_if_done;
use crate::order::quantities::Buyer;
use crate::order::record::Draft;
use crate::order::{self, Edit, Edited, MAX_EDITS, MAX_QUANTITY, Order, Status, customer_units};
use crate::outcome::Outcome;
use crate::payment::{self, Payout, Provider, Purpose, RefundCause, State};
use crate::pricing::{self, Change, KeptPrice, Occasion, Replaced, Rules};
use crate::rejection::{Halt, Rejection};
use crate::replay::refunds as old;
use crate::version::KEPT_PRICES_SINCE;
use crate::{Detail, detail};

/// Adds items to a confirmed order, and removes units that have not shipped. It does all of this or nothing.
///
/// What was paid for the removed units pays for the added ones. The rest is refunded, or is due. Shipping and the other
/// lines keep their prices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EditOrder {
    pub order: OrderId,
    pub add: Vec<LineRequest>,
    /// The position of each line, and its units to cancel.
    #[serde(with = "crate::order::position")]
    pub remove: Vec<(u16, u32)>,
    /// The new total that staff were shown.
    pub expected_total: Option<Money>,
    pub if_revision: Option<u64>,
}

/// What an edit would do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EditPlan {
    /// The edited order. Its new lines have no stock yet, and its refunds are not opened.
    pub order: Order,
    /// The provider and the minor units of each refund.
    pub refunds: Vec<(Provider, i64)>,
    /// The minor units that do not go back, because the buyer has had them, or may have.
    pub withheld: i64,
    /// The part of `withheld` that waits for an answer or for a dispute.
    pub waiting: i64,
    /// `None` below active version 12.
    payout: Option<Payout>,
    released: Outstanding,
    removed: Purpose,
    added: Vec<LineRequest>,
    records: Vec<SkuRecord>,
}

impl Execute for EditOrder {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.order)?;
        order::check_revision(&draft.order, self.if_revision)?;
        let occasion = Occasion { now: ctx.now, active_version: ctx.active_version, actor: ctx.actor };
        let rules = ctx.rules.get(&*ctx.tx)?;
        let EditPlan { order, payout, released, removed, added, records, .. } =
            self.plan(&*ctx.tx, &rules, occasion, &draft.order)?;
        if let Some(expected) = self.expected_total.filter(|expected| *expected != order.total()) {
            let detail = detail!("the total is {total}, not {expected}", total = order.total(), expected);
            return Err(Rejection::at(Code::TotalChanged, "/expected_total", detail).into());
        }
        let first = draft.order.lines.len();
        draft.order = order;
        inventory::release(ctx, self.order, released, Claim::Commit, Reason::Released)?;
        let demands = Vec::from_iter(added.iter().zip(&records).map(|(wanted, record)| Demand {
            sku: &wanted.sku,
            quantity: wanted.quantity,
            backorder: record.backorder,
        }));
        inventory::put_back_taken(ctx, self.order, &demands)?;
        let Held::All(allocations) = inventory::claim(ctx, self.order, &demands, Claim::Commit)? else {
            return Err(Rejection::at(
                Code::OutOfStock,
                "/add",
                "the added items exceed the available stock",
            )
            .into());
        };
        for (line, allocations) in draft.order.lines.iter_mut().skip(first).zip(allocations) {
            line.allocations = allocations;
        }
        ctx.emit(Event::Order(order::Event::Edited(Edited {
            order_id: self.order,
            number: draft.order.number,
            edit: draft.order.edits.len() as u8,
            added_units: self.add.iter().map(|wanted| wanted.quantity).sum(),
            removed_units: self.remove.iter().map(|(_, units)| units).sum(),
            total: draft.order.total(),
            due: Money::new(draft.order.due().max(0), draft.order.currency),
        })));
        match payout {
            Some(payout) => payout.send(ctx, &mut draft, RefundCause::UnitsCanceled, removed)?,
            None => old::settle::settle_lower_total(ctx, &mut draft, removed)?,
        }
        payment::ask_for_less(ctx, &mut draft);
        if !self.add.is_empty() {
            order::size::check(&draft.order)?;
        }
        pre_orders::list(ctx, self.order, &draft.order)?;
        complete_if_done(ctx, &mut draft);
        Ok(order::Outcome::of(draft.save(ctx)?))
    }
}

impl EditOrder {
    /// Rejects an order whose items cannot be changed now.
    pub fn check(id: OrderId, order: &Order) -> Result<(), Rejection> {
        let is_refunded = (0..=u16::MAX)
            .zip(&order.lines)
            .any(|(position, line)| order.refunded_units(position) > line.shipped());
        let obstacle = match order.status {
            Status::PendingPayment => detail!("the order is not confirmed yet: edit it once it is paid"),
            Status::Canceled | Status::Expired => detail!("the order is canceled or has expired"),
            _ if order.cancel_wanted => detail!("the order is canceled or has expired"),
            _ if order.all_shipped() => {
                detail!("all of the order has shipped: refund items, or place a new order")
            }
            // Otherwise these units could be refunded twice.
            _ if is_refunded => {
                detail!("the unshipped items are refunded already: cancel them, and place a new order")
            }
            _ if order.edits.len() >= MAX_EDITS => "the order has reached its limit of edits",
            Status::Open | Status::Completed => return payment::check_at_rest(id, order),
        };
        Err(Rejection::new(Code::Conflict, obstacle))
    }

    /// Returns what the command would do to this order.
    pub fn plan(
        &self,
        read: &dyn ReadBytes,
        rules: &Rules,
        occasion: Occasion,
        before: &Order,
    ) -> Result<EditPlan, Halt> {
        let before = &*before.at_version(occasion.active_version);
        Self::check(self.order, before)?;
        if self.add.is_empty() && self.remove.is_empty() {
            return Err(Rejection::at(
                Code::InvalidValue,
                "/add",
                detail!("add or remove at least one item"),
            )
            .into());
        }
        let mut added = self.add.clone();
        let replaced = self.replaced(before, occasion.active_version);
        let Occasion { now, active_version, .. } = occasion;
        let change = Change { order: before, rules, now, active_version, is_exchange: false };
        let kept = KeptPrice::find(read, change, replaced, &mut added, |line| {
            Some((&line.sku, &line.fields, &mut line.quantity))
        })
        .map_err(|halt| match halt {
            Halt::Rejected(refused) => refused.of_lines_in("/add").into(),
            fault => fault,
        })?;
        let most = order::max_lines(occasion.active_version);
        if before.lines.len() + added.len() > most {
            let detail = format!("an order can have at most {most} lines");
            return Err(Rejection::at(Code::LimitReached, "/add", detail).into());
        }
        let mut order = before.clone();
        let (released, mut removed) =
            take_out(&mut order, &self.remove).map_err(|refused| refused.of_lines_in("/remove"))?;
        if self.add.is_empty() && order.all_shipped() && !order.any_shipped() {
            let detail = detail!("no item would be left: cancel the order instead");
            return Err(Rejection::at(Code::InvalidValue, "/remove", detail).into());
        }
        let mut freed = inventory::taken_by_restore(read, self.order)?.0;
        freed.extend_from_slice(&released);
        let mut records = Self::records(&added, read, &order, &freed, occasion.now)?;
        let filled = FilledLines::read(read, &added, records.iter_mut().map(Some), |_| Some(order.currency))?;
        if let Some(personal) = &mut order.personal {
            filled
                .store(&mut personal.0, before.lines.len())
                .map_err(|refused| refused.of_lines_in("/add"))?;
        }
        if !self.add.is_empty() {
            let wanted = Vec::from_iter(added.iter().zip(&records));
            self.check_limits(read, before, &wanted)?;
            customer_units::mark(&mut order, records.iter());
            let rules = Rules { kept, ..rules.clone() };
            let priced = pricing::add_lines(read, &rules, occasion, &mut order, &wanted)?;
            order.lines.extend(wanted.into_iter().zip(&priced).map(line));
            release::drop_past_dates(read, &mut order.lines[before.lines.len()..], occasion.now)?;
            order.mark_services(before.lines.len(), records.iter(), occasion.active_version);
        }
        pricing::check_parcel(rules, now, before, &order)?;
        let mut edit = Edit::of(before, occasion.now, &removed);
        edit.added.end = order.lines.len() as u16;
        let (refunds, payout) = if order.account.is_some() {
            // The new lines have no stock yet, so they do not count as units to ship.
            let adds_goods = order.lines[before.lines.len()..].iter().any(order::Line::needs_fulfilment);
            order.credit_canceled(
                &mut removed,
                !adds_goods && !storage::planted!("edit-keeps-unused-shipping"),
            );
            if order.sale() > before.sale() && before.has_disputed_credit() {
                let detail = detail!(
                    "the money for this order's earlier reductions is disputed, so its total cannot rise: swap items at the same price, or place a new order"
                );
                return Err(Rejection::at(Code::InvalidValue, "/add", detail).into());
            }
            let payout = Payout::since(&before.balance(), &order);
            let refunds = payout.refunds(&order);
            edit.refunds.end = (order.refunds.len() + refunds.len()) as u8;
            order.edits.push(edit);
            (refunds, Some(payout))
        } else {
            order.edits.push(Edit { written_off: (-before.due()).max(0), ..edit });
            (old::settle::plan_edit(&mut order, &mut removed, occasion), None)
        };
        ask_for_due(&mut order)?;
        let (withheld, waiting) = payout.as_ref().map_or((0, 0), |payout| (payout.withheld, payout.waiting));
        Ok(EditPlan { order, refunds, withheld, waiting, payout, released, removed, added, records })
    }

    fn check_limits(
        &self,
        read: &dyn ReadBytes,
        before: &Order,
        added: &[(&LineRequest, &SkuRecord)],
    ) -> Result<(), Halt> {
        let removed = Vec::from_iter(
            self.remove
                .iter()
                .filter_map(|&(line, units)| Some((before.lines.get(usize::from(line))?.product, units))),
        );
        let buyer = Buyer { customer: before.customer, group: None, replaced: Some(&removed) };
        let obstacle = buyer.obstacles(read, added)?.into_iter().next();
        obstacle.map_or(Ok(()), |obstacle| Err(obstacle.of_lines_in("/add").into()))
    }

    /// Returns the removed units, whose prices added variants take over.
    fn replaced(&self, before: &Order, active_version: u32) -> Vec<Replaced> {
        if active_version < KEPT_PRICES_SINCE {
            return Vec::new();
        }
        let mut order = before.clone();
        Vec::from_iter(self.remove.iter().filter_map(|&(line, units)| {
            let sold = order.lines.get(usize::from(line)).filter(|sold| units <= sold.outstanding())?;
            let value = order.adjusted_value(line, units, order.canceled_units(sold));
            take_out(&mut order, &[(line, units)]).ok()?;
            Some(Replaced { line, units, value })
        }))
    }

    /// Reads the added SKUs, and rejects those that cannot be sold in these quantities.
    fn records(
        added: &[LineRequest],
        read: &dyn ReadBytes,
        order: &Order,
        released: &Outstanding,
        now: crate::Timestamp,
    ) -> Result<Vec<SkuRecord>, Halt> {
        let released = inventory::current_rows(read, released)?;
        let mut records = Vec::with_capacity(added.len());
        for (position, LineRequest { sku, quantity, recipient, .. }) in added.iter().enumerate() {
            let refuse =
                |code, detail: Detail| Err(Rejection::at(code, format!("/add/{position}"), detail).into());
            if !(1..=MAX_QUANTITY).contains(quantity) {
                return refuse(
                    Code::InvalidValue,
                    detail!("a line's quantity must be 1 to {most}", most = MAX_QUANTITY),
                );
            }
            let Some(record) = read.get::<Skus>(sku)?.filter(|record| record.sellable) else {
                return refuse(Code::SkuNotSellable, detail!("\"{sku}\" is not for sale", sku));
            };
            if !record.is_on_sale(now) {
                return refuse(Code::SkuNotSellable, release::not_released(sku));
            }
            // An order that was paid with a gift card could otherwise buy one.
            if record.is_gift_card || recipient.is_some() {
                return refuse(
                    Code::InvalidValue,
                    detail!("a gift card cannot be added: place a separate order").into(),
                );
            }
            if record.price_in(order.currency).is_none() {
                return refuse(Code::SkuNotSellable, detail!("\"{sku}\" has no price in this currency", sku));
            }
            let of_sku = added.iter().filter(|other| other.sku == *sku);
            let wanted: i64 = of_sku.map(|other| i64::from(other.quantity)).sum();
            let freed: i64 = released.iter().filter(|((row, _), _)| row == sku).map(|(_, units)| units).sum();
            let rows = inventory::queries::stock_of(read, sku)?;
            let available = freed + rows.iter().map(|level| level.row.available().max(0)).sum::<i64>();
            if available < wanted && record.backorder == Backorder::Refuse {
                return refuse(
                    Code::OutOfStock,
                    detail!("only {available} of \"{sku}\" are available", available, sku),
                );
            }
            records.push(record);
        }
        Ok(records)
    }
}

/// Makes the open payment cover the new total. The customer cannot start another while it is open.
fn ask_for_due(order: &mut Order) -> Result<(), Rejection> {
    let due = order.due().max(0);
    let currency = order.currency;
    match order.attempts.iter_mut().find(|attempt| !attempt.state.is_final()) {
        Some(attempt) if attempt.state == State::Created => attempt.amount = due,
        Some(attempt) if due > attempt.authorized + attempt.waived => {
            let authorized = Money::new(attempt.authorized, currency);
            let detail = detail!(
                "only {authorized} is authorized: capture the payment before you raise the total",
                authorized
            );
            return Err(Rejection::at(Code::AmountExceeded, "/add", detail));
        }
        _ => {}
    }
    Ok(())
}
