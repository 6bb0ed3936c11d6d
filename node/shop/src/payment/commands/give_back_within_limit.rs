use serde::{Deserialize, Serialize};

use super::{IssueRefund, RefundOrder, RequestRefund};
use crate::codes::Code;
use crate::command::{Command, Execute};
use crate::ctx::Ctx;
use crate::event::Event;
use crate::order::{self, CancelOrder, CancelUnits, CancelWithOptions, EditOrder, Order};
use crate::outcome::Outcome;
use crate::payment;
use crate::rejection::{Halt, Rejection};
use crate::returns::{self, Handling};
use crate::staff::settings;

/// Issues a refund for a staff member whose sign-in is not recent. Rejected with `recent_sign_in_needed` if
/// the order has refunded more than the limit then. Apply decides, so several small refunds at once do not
/// pass the limit together.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GiveBackWithinLimit {
    pub change: LimitedCommand,
}

/// A command that gives money back. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum LimitedCommand {
    Refund(RequestRefund),
    Cancel(CancelOrder),
    CancelUnits(CancelUnits),
    RefundOrder(RefundOrder),
    CancelWithOptions(CancelWithOptions),
    IssueRefund(IssueRefund),
    Edit(EditOrder),
    Return(Box<Handling>),
    CancelWithdrawn(crate::withdrawal::CancelWithdrawn),
    /// Only with an amount, which requires active version 10.
    RecordPayment(order::RecordPayment),
    Adjust(order::AdjustOrder),
}

impl LimitedCommand {
    /// Returns the name of the command.
    pub fn name(&self) -> &'static str {
        Command::from(self.clone()).name()
    }
}

impl From<LimitedCommand> for Command {
    fn from(change: LimitedCommand) -> Self {
        match change {
            LimitedCommand::Refund(command) => command.into(),
            LimitedCommand::Cancel(command) => command.into(),
            LimitedCommand::CancelUnits(command) => command.into(),
            LimitedCommand::CancelWithOptions(command) => command.into(),
            LimitedCommand::RefundOrder(command) => command.into(),
            LimitedCommand::IssueRefund(command) => command.into(),
            LimitedCommand::Edit(command) => command.into(),
            LimitedCommand::RecordPayment(command) => command.into(),
            LimitedCommand::Return(handling) => (*handling).into(),
            LimitedCommand::CancelWithdrawn(command) => command.into(),
            LimitedCommand::Adjust(command) => command.into(),
        }
    }
}

impl Execute for GiveBackWithinLimit {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let outcome = match &self.change {
            LimitedCommand::Refund(command) => command.execute(ctx),
            LimitedCommand::Cancel(command) => command.execute(ctx),
            LimitedCommand::CancelUnits(command) => command.execute(ctx),
            LimitedCommand::CancelWithOptions(command) => command.execute(ctx),
            LimitedCommand::RefundOrder(command) => command.execute(ctx),
            LimitedCommand::IssueRefund(command) => command.execute(ctx),
            LimitedCommand::Edit(command) => command.execute(ctx),
            LimitedCommand::RecordPayment(command) => command.execute(ctx),
            LimitedCommand::Return(_) => Command::from(self.change.clone()).execute(ctx),
            LimitedCommand::CancelWithdrawn(command) => command.execute(ctx),
            LimitedCommand::Adjust(command) => command.execute(ctx),
        }?;
        // Money that waits goes back without a further request.
        let waiting = |order: &Order| if order.account.is_some() { order.balance().waiting } else { 0 };
        let promised = |order: &Order| order.refunding() + waiting(order);
        let has_withheld =
            ctx.events.iter().any(|it| matches!(it, Event::Payment(payment::Event::RefundWithheld { .. })));
        let given_back = match &outcome {
            Outcome::Payment(payment::Outcome::Refund(_, order) | payment::Outcome::Credited(_, order)) => {
                promised(order)
            }
            Outcome::Payment(payment::Outcome::Attempt(id, order))
                if order.refunds.iter().any(|refund| refund.payment == *id) =>
            {
                promised(order)
            }
            Outcome::Order(order::Outcome::Order(_, order))
                if matches!(self.change, LimitedCommand::Edit(_)) =>
            {
                order
                    .edits
                    .last()
                    .filter(|edit| has_withheld || !edit.refunds.is_empty())
                    .map_or(0, |_| promised(order))
            }
            // Money that the shop no longer asks for is as gone as money that it sends.
            Outcome::Order(order::Outcome::Order(_, order))
                if matches!(self.change, LimitedCommand::Adjust(_)) =>
            {
                promised(order) + order.credited() + order.bad_debt()
            }
            Outcome::Return(returns::Outcome::Return(id, order)) => {
                let settlement = order.find_return(*id)?.settlement.as_ref();
                settlement.filter(|it| has_withheld || !it.refunds.is_empty()).map_or(0, |_| promised(order))
            }
            // The shop refunds what was paid for a canceled order.
            Outcome::Order(order::Outcome::Order(_, order)) => order.captured(),
            _ => 0,
        };
        if given_back > settings(&*ctx.tx)?.refund_limit_minor {
            let detail = "the refunds for this order exceed the refund limit";
            return Err(Rejection::new(Code::RecentSignInNeeded, detail).into());
        }
        Ok(outcome)
    }
}

#[cfg(test)]
mod tests {
    use super::{GiveBackWithinLimit, LimitedCommand};
    use crate::actor::Caller;
    use crate::command::Dedupe;
    use crate::ids::PaymentId;
    use crate::order::CancelOrder;
    use crate::order::testing::{Desk, lines};
    use crate::payment::RequestRefund;
    use crate::staff::SetRefundLimit;

    #[test]
    fn small_refunds_do_not_pass_the_limit_together() {
        let mut desk = Desk::new();
        desk.harness.active_version = 8;
        let order = desk.place(lines(&[("TEA-1", 3)]));
        desk.pay(order);
        desk.harness.ok(SetRefundLimit { minor: 1_000 });
        let refund = |amount| RequestRefund { payment: PaymentId::of(order, 1), amount: Some(amount) };
        let limited = |change| GiveBackWithinLimit { change };
        desk.harness.ok(limited(LimitedCommand::Refund(refund(600))));
        let second = limited(LimitedCommand::Refund(refund(600)));
        assert_eq!(desk.harness.refused(second.clone()).code.as_str(), "recent_sign_in_needed");
        let cancel = CancelOrder { order, caller: Caller::Staff };
        let canceled = desk.harness.refused(limited(LimitedCommand::Cancel(cancel)));
        assert_eq!(canceled.code.as_str(), "recent_sign_in_needed");
        assert_eq!(desk.order(order).refunding(), 600);

        // With a recent sign-in there is no limit, and the repetition gets the same response later.
        let key = || Dedupe::Key { scope: [1; 32], fingerprint: [2; 32] };
        let first = desk.harness.reply(refund(600), key());
        let again = desk.harness.reply(second, key());
        assert!(first.result.is_ok() && again.replayed);
        assert_eq!((first.result, desk.order(order).refunding()), (again.result, 1_200));
    }
}
