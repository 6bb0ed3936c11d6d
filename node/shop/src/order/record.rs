//! Loads an order to change it, and stores it with its indexes.

use storage::Read;

use crate::actor::Caller;
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::invoice;
use crate::ledger;
use crate::order::model::MAX_HISTORY;
use crate::order::{
    Order, Orders, OrdersByStatus, Status, customer_units, gift_cards, guest_holds, guest_orders,
};
use crate::payment::by_state::{States, relist};
use crate::payment::{self, PaymentWork, failed_refunds, has_failed_refund, pay_later, receivable};
use crate::pricing::promotion::uses;
use crate::pricing::tax::transactions;
use crate::rejection::{Halt, Rejection};
use crate::tables::Present;
use crate::time::Timestamp;

/// An order that a command is changing.
#[derive(Debug)]
pub(crate) struct Draft {
    pub id: OrderId,
    pub order: Order,
    /// The number of events that the command had emitted when it loaded the order.
    events_before: usize,
    status_before: Status,
    share_before: customer_units::Share,
    in_work_before: bool,
    states_before: States,
    failed_refund_before: bool,
    pay_by_before: Option<Timestamp>,
    listed_under_before: Option<[u8; 32]>,
    gift_cards_before: gift_cards::Before,
}

impl Draft {
    /// Loads an order, or rejects with `not_found`.
    pub(crate) fn load(ctx: &Ctx<'_, '_>, id: OrderId) -> Result<Self, Halt> {
        Self::find(ctx, id)?.ok_or_else(|| not_found(id).into())
    }

    /// As [`Draft::load`], for a caller. A caller without a right to the order gets the same response as if
    /// it did not exist.
    pub(crate) fn load_for(ctx: &Ctx<'_, '_>, id: OrderId, caller: Caller) -> Result<Self, Halt> {
        let draft = Self::load(ctx, id)?;
        if caller.may_touch(draft.order.owner) { Ok(draft) } else { Err(not_found(id).into()) }
    }

    pub(crate) fn find(ctx: &Ctx<'_, '_>, id: OrderId) -> Result<Option<Self>, Halt> {
        let Some(mut order) = ctx.tx.get::<Orders>(&id)? else {
            return Ok(None);
        };
        ledger::open(ctx, id, &mut order)?;
        let (status_before, in_work_before) = (order.status, in_work(&order));
        let states_before = States::of(&order);
        let failed_refund_before = has_failed_refund(&order);
        let pay_by_before = order.pay_by();
        let listed_under_before = guest_orders::listed_under(&order);
        let gift_cards_before = gift_cards::Before::of(&order);
        Ok(Some(Self {
            id,
            share_before: customer_units::share(&order),
            order,
            events_before: ctx.events.len(),
            status_before,
            in_work_before,
            states_before,
            failed_refund_before,
            pay_by_before,
            listed_under_before,
            gift_cards_before,
        }))
    }

    /// Stores the order, updates its index entries, and adds the command's events to its history. Rejects a
    /// change that breaks a rule about the order's money. Returns the order without personal data, for the
    /// response.
    pub(crate) fn save(mut self, ctx: &mut Ctx<'_, '_>) -> Result<(OrderId, Order), Halt> {
        super::downloads::grant(ctx, &mut self)?;
        let ends_withdrawal = crate::withdrawal::settle(ctx, self.id, &mut self.order)?;
        guest_holds::release(ctx, &mut self.order)?;
        customer_units::count(ctx.tx, &self.share_before, &self.order)?;
        self.order.revision += 1;
        self.order.updated_at = ctx.now;
        gift_cards::reconcile(ctx, self.id, &self.order, self.gift_cards_before)?;
        payment::check_invariants(&self.order)?;
        ledger::record(ctx, &mut self.order, self.events_before);
        invoice::reconcile(ctx, self.id, &self.order)?;
        receivable::after_invoicing(ctx, self.id, &mut self.order)?;
        if ctx.first_seq() < ctx.next_seq() {
            note(&mut self.order, ctx.first_seq());
        }
        if self.order.status != self.status_before {
            uses::count(ctx.tx, &self.order.promotion_uses, Some(self.status_before), self.order.status)?;
            ctx.tx.delete::<OrdersByStatus>(&(self.status_before.key(), self.id))?;
            ctx.tx.insert::<OrdersByStatus>(&(self.order.status.key(), self.id), &Present)?;
            crate::meta::follow_order(ctx, &self.order)?;
        }
        match (self.in_work_before, in_work(&self.order)) {
            (false, true) => ctx.tx.insert::<PaymentWork>(&self.id, &Present)?,
            (true, false) => {
                ctx.tx.delete::<PaymentWork>(&self.id)?;
            }
            (false, false) | (true, true) => {}
        }
        relist(ctx, self.id, self.states_before, States::of(&self.order))?;
        failed_refunds::relist(ctx, self.id, self.failed_refund_before, has_failed_refund(&self.order))?;
        transactions::plan(ctx, self.id, &self.order)?;
        pay_later::relist(ctx, self.id, self.pay_by_before, self.order.pay_by())?;
        guest_orders::relist(
            ctx,
            self.id,
            self.listed_under_before,
            guest_orders::listed_under(&self.order),
        )?;
        ctx.tx.put::<Orders>(&self.id, &self.order)?;
        if ends_withdrawal && self.order.has_withdrawal {
            crate::withdrawal::refund_earlier_deliveries(ctx, &self.order)?;
        }
        Ok((self.id, self.order.into_response()))
    }

    /// Returns the unchanged order without personal data, for the response to a command that had nothing to
    /// change.
    pub(crate) fn unchanged(self) -> (OrderId, Order) {
        (self.id, self.order.into_response())
    }

    /// Stores that a call was made or answered. Use it only where there is no event, no new revision, and no
    /// failed refund.
    pub(crate) fn save_quietly(self, ctx: &mut Ctx<'_, '_>) -> Result<(), Halt> {
        payment::check_invariants(&self.order)?;
        relist(ctx, self.id, self.states_before, States::of(&self.order))?;
        ctx.tx.put::<Orders>(&self.id, &self.order)?;
        Ok(())
    }
}

impl Order {
    /// Responses are stored for a week, so they leave out what is personal or that they do not show.
    pub(super) fn into_response(mut self) -> Self {
        self.erase_label_texts();
        Self { personal: None, ledger: Vec::new(), ..self }
    }
}

/// Returns whether the order belongs in the payment work queue. Orders that are pending payment are in the
/// queue of their status instead.
fn in_work(order: &Order) -> bool {
    order.status != Status::PendingPayment && payment::has_work(order)
}

/// Adds the batch under `first_seq` to the order's history.
fn note(order: &mut Order, first_seq: u64) {
    if order.history.last() == Some(&first_seq) {
        return;
    }
    if order.history.len() >= MAX_HISTORY {
        order.history.remove(1);
    }
    order.history.push(first_seq);
}

pub(crate) fn erased(order: &Order) -> Rejection {
    Rejection::new(Code::Conflict, format!("the personal data of order {} is erased", order.number))
}

pub(crate) fn not_found(id: OrderId) -> Rejection {
    Rejection::new(Code::NotFound, format!("there is no order {id}"))
}
