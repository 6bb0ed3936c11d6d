//! Stores new and changed orders, with all that follows from their records.

use storage::Read;

use crate::actor::Caller;
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::invoice;
use crate::label::Calls;
use crate::ledger;
use crate::metadata::{self, Holder};
use crate::order::indexes::IndexEntries;
use crate::order::model::MAX_HISTORY;
use crate::order::{Order, Orders, Status, customer_units, gift_cards, guest_holds, tax_point};
use crate::payment::{self, receivable};
use crate::pricing::promotion::uses;
use crate::pricing::tax::transactions;
use crate::rejection::{Halt, Rejection};
use crate::replay::refunds as old;
use crate::time::Timestamp;
use crate::version::{BALANCE_SINCE, PAYMENT_CORRECTIONS_SINCE, QUIET_UPDATES_SINCE};

/// Stores a new order.
pub(super) fn insert(ctx: &mut Ctx<'_, '_>, id: OrderId, order: &mut Order) -> Result<(), Halt> {
    ledger::record(ctx, order, 0);
    super::size::check(order)?;
    crate::email::pre_orders::list(ctx, id, order)?;
    IndexEntries::of(ctx, id, order).replace(ctx.tx, id, IndexEntries::default())?;
    uses::count(ctx.tx, &order.promotion_uses, None, order.status)?;
    customer_units::count(ctx.tx, &customer_units::Share::new(), order)?;
    let metadata = order.personal.as_ref().map(|personal| &personal.reveal().details.metadata);
    metadata::relist(ctx.tx, Holder::Order, id.0, None, metadata)?;
    super::by_number::note_new(ctx, id, order.number)?;
    Ok(ctx.tx.insert::<Orders>(&id, order)?)
}

/// An order that a command is changing.
#[derive(Debug)]
pub(crate) struct Draft {
    pub id: OrderId,
    pub order: Order,
    before: Loaded,
}

/// What was true when the order was loaded.
#[derive(Debug)]
struct Loaded {
    /// Whether the stored order has no account yet.
    opens_account: bool,
    /// The number of events that the command had emitted.
    events: usize,
    status: Status,
    is_past_tax_point: bool,
    refunds: usize,
    share: customer_units::Share,
    entries: IndexEntries,
    gift_cards: gift_cards::Before,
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
        let entries = IndexEntries::of(ctx, id, &order);
        let opens_account = ctx.active_version >= BALANCE_SINCE && order.account.is_none();
        if opens_account {
            order.account = Some(Box::new(old::opening::account(&order)));
        }
        let before = Loaded {
            opens_account,
            events: ctx.events.len(),
            status: order.status,
            is_past_tax_point: tax_point::reached_at(&order).is_some(),
            refunds: order.refunds.len(),
            share: customer_units::share(&order),
            entries,
            gift_cards: gift_cards::Before::of(&order),
        };
        Ok(Some(Self { id, order, before }))
    }

    /// Stores the order, updates its index entries, and adds the command's events to its history. Rejects a
    /// change that breaks a rule about the order's money. Returns the order without personal data, for the
    /// response.
    pub(crate) fn save(mut self, ctx: &mut Ctx<'_, '_>) -> Result<(OrderId, Order), Halt> {
        super::lifecycle::confirm_if_prepaid(ctx, &mut self);
        super::downloads::grant(ctx, &mut self)?;
        let ends_withdrawal = crate::withdrawal::settle(ctx, self.id, &mut self.order)?;
        if ctx.active_version >= PAYMENT_CORRECTIONS_SINCE && self.order.account.is_none() {
            old::repetition::repeat_unexplained(&mut self.order, self.before.refunds);
        }
        guest_holds::release(ctx, &mut self.order)?;
        customer_units::count(ctx.tx, &self.before.share, &self.order)?;
        self.order.revision += 1;
        self.order.updated_at = ctx.now;
        gift_cards::reconcile(ctx, self.id, &self.order, self.before.gift_cards)?;
        payment::check_invariants(&self.order)?;
        ledger::record(ctx, &mut self.order, self.before.events);
        // Downloads that wait for their payment are invoiced at once.
        let invoiced_at = self.order.awaits_payment_to_deliver().then_some(ctx.now);
        if let Some(at) = tax_point::reached_at(&self.order).or(invoiced_at) {
            self.reach_tax_point(ctx, at)?;
        }
        invoice::reconcile(ctx, self.id, &self.order)?;
        receivable::after_invoicing(ctx, self.id, &mut self.order)?;
        if ctx.first_seq() < ctx.next_seq() {
            note(&mut self.order, ctx.first_seq());
        }
        if self.order.status != self.before.status {
            uses::count(ctx.tx, &self.order.promotion_uses, Some(self.before.status), self.order.status)?;
            crate::meta::follow_order(ctx, &self.order)?;
        }
        transactions::plan(ctx, self.id, &self.order)?;
        IndexEntries::of(ctx, self.id, &self.order).replace(ctx.tx, self.id, self.before.entries)?;
        ctx.tx.put::<Orders>(&self.id, &self.order)?;
        if ends_withdrawal && self.order.has_withdrawal {
            crate::withdrawal::refund_earlier_deliveries(ctx, &self.order)?;
        }
        Ok((self.id, self.order.into_response()))
    }

    /// Gives the order the tax rates of a time, unless it was paid, shipped or invoiced before this command.
    pub(crate) fn reach_tax_point(&mut self, ctx: &Ctx<'_, '_>, at: Timestamp) -> Result<(), Halt> {
        if !self.before.is_past_tax_point {
            tax_point::apply_rates(ctx, self.id, &mut self.order, at)?;
        }
        Ok(())
    }

    /// Returns the unchanged order without personal data, for the response to a command that had nothing to
    /// change.
    pub(crate) fn unchanged(self) -> (OrderId, Order) {
        (self.id, self.order.into_response())
    }

    /// Stores that a call was made or answered. Use it only where there is no event, no new revision, and no
    /// failed refund.
    pub(crate) fn save_quietly(mut self, ctx: &mut Ctx<'_, '_>) -> Result<(), Halt> {
        // The indexes stay as they are, and an account may change them.
        self.order.account.take_if(|_| self.before.opens_account);
        if ctx.active_version >= QUIET_UPDATES_SINCE
            && ctx.tx.get::<Orders>(&self.id)?.is_some_and(|stored| differs_beyond_calls(stored, &self.order))
        {
            self.order.updated_at = ctx.now;
        }
        payment::check_invariants(&self.order)?;
        self.before.entries.with_payment_states(&self.order).replace(ctx.tx, self.id, self.before.entries)?;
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

/// Returns whether more has changed than the record of calls to providers. Programs that list orders by `updated_at`
/// must see such a change, but not each poll.
fn differs_beyond_calls(mut stored: Order, changed: &Order) -> bool {
    for (stored, changed) in stored.attempts.iter_mut().zip(&changed.attempts) {
        stored.sent = changed.sent;
    }
    for (stored, changed) in stored.refunds.iter_mut().zip(&changed.refunds) {
        stored.sent = changed.sent;
    }
    for (stored, changed) in stored.labels.iter_mut().zip(&changed.labels) {
        stored.calls = Calls { error: stored.calls.error.take(), ..changed.calls.clone() };
    }
    stored != *changed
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
