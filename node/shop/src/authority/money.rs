//! The right to give money back. Many changes of an order can cause a refund, so apply looks at what a command did.

use storage::{Fault, ReadBytes};

use super::Authority;
use crate::actor::Caller;
use crate::codes::Code;
use crate::command::Command;
use crate::event::Event;
use crate::ids::OrderId;
use crate::rejection::{Halt, Rejection};
use crate::user::Scope;
use crate::{order, payment};

impl Authority {
    /// Rejects with `forbidden` if credentials that may only ship or change orders have given money back. `events` are those of
    /// the command, and `read` is the state after it.
    pub(crate) fn check_money(
        &self,
        read: &dyn ReadBytes,
        command: &Command,
        events: &[Event],
    ) -> Result<(), Halt> {
        let has = |scope| self.scopes.allows(scope);
        let handles_orders = has(Scope::OrdersShip) || has(Scope::OrdersEdit);
        let may_refund = has(Scope::OrdersWrite) || has(Scope::PaymentsWrite);
        if !handles_orders || may_refund || cancels_own_order(command) {
            return Ok(());
        }
        for event in events {
            if gives_money_back(read, event)? {
                let detail = "this change would refund or release a payment, which requires the scope payments:write: ask a manager";
                return Err(Rejection::new(Code::Forbidden, detail).into());
            }
        }
        Ok(())
    }
}

/// Returns whether a client cancels an order that it has placed, as `orders:place` allows.
fn cancels_own_order(command: &Command) -> bool {
    matches!(command, Command::Order(order::Command::CancelOrder(cancel)) if cancel.caller != Caller::Staff)
}

/// Returns whether the event gives money back, at once or through a worker.
fn gives_money_back(read: &dyn ReadBytes, event: &Event) -> Result<bool, Fault> {
    match event {
        // A requested cancellation refunds the payment in flight when that arrives.
        Event::Payment(payment::Event::RefundCreated { .. } | payment::Event::RefundWithheld { .. })
        | Event::Order(order::Event::CancelRequested(_)) => Ok(true),
        Event::Order(order::Event::Canceled(canceled)) => is_authorized(read, canceled.order_id),
        Event::Order(order::Event::UnitsCanceled(canceled)) => is_authorized(read, canceled.order_id),
        Event::Order(order::Event::Edited(edited)) => is_authorized(read, edited.order_id),
        _ => Ok(false),
    }
}

/// Returns whether a provider holds money for the order. It releases what the order no longer needs.
fn is_authorized(read: &dyn ReadBytes, id: OrderId) -> Result<bool, Fault> {
    let Some(order) = order::queries::get(read, id)? else { return Ok(false) };
    Ok(order.attempts.iter().any(|attempt| attempt.state == payment::State::Authorized))
}

#[cfg(test)]
mod tests {
    use crate::actor::Caller;
    use crate::authority::{Authority, Credential};
    use crate::command::Command;
    use crate::ids::{OrderId, PaymentId};
    use crate::order::CancelOrder;
    use crate::order::testing::{Desk, card, edit, lines};
    use crate::payment::{CaptureMode, Operation, PaymentStatus};
    use crate::user::commands::fixtures::create_key;

    /// Changes an order whose card payment is in flight, or has this status. Returns whether the scopes allow that change.
    fn allows(scopes: &str, status: Option<PaymentStatus>, change: fn(OrderId) -> Command) -> bool {
        let mut desk = Desk::new();
        desk.harness.active_version = 12;
        let scopes = scopes.parse().unwrap();
        let key = create_key(&mut desk.harness, None, scopes);
        let mut command = lines(&[("TEA-1", 3)]);
        if matches!(status, Some(PaymentStatus::Authorized)) {
            command.payment = Some(card(CaptureMode::Manual));
        }
        let order = desk.place(command);
        let payment = PaymentId::of(order, 1);
        desk.send(payment, Operation::Authorize, 1);
        if let Some(status) = status {
            desk.see(payment, status);
        }
        let before = desk.harness.events().len();
        desk.harness.ok(change(order));
        let events = desk.harness.events();
        let authority = Authority { credential: Credential::ApiKey(key), scopes };
        let view = desk.harness.view();
        authority.check_money(&view, &change(order), &events[before..]).is_ok()
    }

    #[test]
    fn a_cancellation_needs_the_right_to_refund_in_every_state_of_the_payment() {
        let cancel = |order| Command::from(CancelOrder { order, caller: Caller::Staff });
        for (scopes, expected) in
            [("orders:edit", false), ("orders:edit payments:write", true), ("orders:write", true)]
        {
            let states = [None, Some(PaymentStatus::Authorized), Some(PaymentStatus::Captured)];
            assert_eq!(states.map(|status| allows(scopes, status, cancel)), [expected; 3], "{scopes}");
        }
    }

    #[test]
    fn an_edit_needs_it_only_if_it_refunds() {
        let add = |order| Command::from(edit(order, &[("TEA-1", 1)], &[]));
        let remove = |order| Command::from(edit(order, &[], &[(0, 1)]));
        assert!(allows("orders:edit", Some(PaymentStatus::Captured), add));
        assert!(!allows("orders:edit", Some(PaymentStatus::Captured), remove));
    }
}
