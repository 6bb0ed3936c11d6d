//! The indexes of orders. Their entries follow from the order's record whenever it is stored, so no command maintains them.

use storage::{Fault, Table, Txn};

use crate::ctx::Ctx;
use crate::ids::{ClientId, CustomerId, OrderId};
use crate::order::{GuestOrders, Order, OrdersByCustomer, OrdersByStatus, Status, guest_orders};
use crate::payment::by_state::States;
use crate::payment::{
    self, FailedRefunds, PaymentDeadlines, PaymentWork, PaymentsByState, RefundsToSend, WaitingBalances,
};
use crate::tables::Present;
use crate::time::Timestamp;
use crate::version::{FAILED_REFUNDS_SINCE, GUEST_ORDERS_SINCE};

/// An order's key in each index. The default is that of an order that is not stored yet.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct IndexEntries {
    status: Option<(u8, OrderId)>,
    customer: Option<(Option<ClientId>, Option<CustomerId>, OrderId)>,
    guest: Option<([u8; 32], OrderId)>,
    payment_work: Option<OrderId>,
    deadline: Option<(Timestamp, OrderId)>,
    failed_refund: Option<OrderId>,
    refund_to_send: Option<OrderId>,
    waiting_balance: Option<OrderId>,
    payment_states: States,
}

impl IndexEntries {
    pub fn of(ctx: &Ctx<'_, '_>, id: OrderId, order: &Order) -> Self {
        let guest = guest_orders::listed_under(order).filter(|_| ctx.active_version >= GUEST_ORDERS_SINCE);
        // Workers find orders that are pending payment by their status.
        let has_work = order.status != Status::PendingPayment && payment::has_work(order);
        let has_failed_refund =
            ctx.active_version >= FAILED_REFUNDS_SINCE && payment::has_failed_refund(order);
        Self {
            status: Some((order.status.key(), id)),
            customer: (order.owner.is_some() || order.customer.is_some()).then_some((
                order.owner,
                order.customer,
                id,
            )),
            guest: guest.map(|address| (address, id)),
            payment_work: has_work.then_some(id),
            deadline: order.pay_by().map(|at| (at, id)),
            failed_refund: has_failed_refund.then_some(id),
            refund_to_send: order
                .refunds
                .iter()
                .any(|refund| payment::is_to_send(order, refund))
                .then_some(id),
            waiting_balance: (order.account.is_some() && order.balance().is_waiting()).then_some(id),
            payment_states: States::of(order),
        }
    }

    /// Returns the entries after a change of nothing but the states of payments.
    pub fn with_payment_states(self, order: &Order) -> Self {
        Self { payment_states: States::of(order), ..self }
    }

    /// Writes the entries that differ from the stored ones.
    pub fn replace(self, tx: &mut Txn<'_>, id: OrderId, stored: Self) -> Result<(), Fault> {
        let Self {
            status,
            customer,
            guest,
            payment_work,
            deadline,
            failed_refund,
            refund_to_send,
            waiting_balance,
            payment_states,
        } = self;
        relist::<OrdersByStatus>(tx, stored.status, status)?;
        relist::<OrdersByCustomer>(tx, stored.customer, customer)?;
        relist::<GuestOrders>(tx, stored.guest, guest)?;
        relist::<PaymentWork>(tx, stored.payment_work, payment_work)?;
        relist::<PaymentDeadlines>(tx, stored.deadline, deadline)?;
        relist::<RefundsToSend>(tx, stored.refund_to_send, refund_to_send)?;
        relist::<WaitingBalances>(tx, stored.waiting_balance, waiting_balance)?;
        match (stored.failed_refund, failed_refund) {
            // The key may exist, because earlier releases counted the refunds that cover a failed one differently.
            (None, Some(key)) => tx.put::<FailedRefunds>(&key, &Present)?,
            (before, after) => relist::<FailedRefunds>(tx, before, after)?,
        }
        for state in stored.payment_states.without(payment_states).keys() {
            tx.delete::<PaymentsByState>(&(state, id))?;
        }
        for state in payment_states.without(stored.payment_states).keys() {
            tx.insert::<PaymentsByState>(&(state, id), &Present)?;
        }
        Ok(())
    }
}

fn relist<T>(tx: &mut Txn<'_>, before: Option<T::Key>, after: Option<T::Key>) -> Result<(), Fault>
where
    T: Table<Key: PartialEq, Value = Present>,
{
    if before == after {
        return Ok(());
    }
    if let Some(key) = before {
        tx.delete::<T>(&key)?;
    }
    // Unlike `put`, `insert` does not read the disk.
    after.map_or(Ok(()), |key| tx.insert::<T>(&key, &Present))
}
