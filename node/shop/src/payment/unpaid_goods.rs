//! Whether goods would leave without their money, and without the merchant having given credit for them.

use storage::{Fault, ReadBytes};

use crate::ids::OrderId;
use crate::order::{Order, Status};
use crate::payment::offline::OfflineKind;
use crate::payment::{Attempt, Provider, State, Warning};
use crate::settings::settings;

impl Order {
    /// Returns the latest payment, if it lets the order ship before its money arrives.
    fn payment_on_credit(&self) -> Option<&Attempt> {
        let latest = self.attempts.iter().rfind(|attempt| {
            attempt.provider != Provider::GiftCard
                && !matches!(attempt.state, State::Declined | State::Canceled)
        })?;
        let is_credit = match &latest.offline {
            Some(terms) => terms.kind != OfflineKind::Prepayment,
            None => latest.provider == Provider::Manual && !latest.state.is_final(),
        };
        is_credit.then_some(latest)
    }

    /// Returns whether the carrier has to collect money. An edit can add to an order that was marked as paid.
    pub fn has_cash_due(&self) -> bool {
        let terms = self.payment_on_credit().and_then(|attempt| attempt.offline.as_ref());
        terms.is_some_and(|terms| terms.kind == OfflineKind::CashOnDelivery) && self.due() > 0
    }

    /// Returns whether an edit is unpaid or the authorization has ended, and the order has no credit.
    pub fn lacks_payment(&self, id: OrderId) -> bool {
        let is_unpaid = |warning: &Warning| {
            matches!(warning, Warning::AuthorizationEnded { .. } | Warning::BalanceDue { .. })
        };
        self.payment_on_credit().is_none() && Warning::all(id, self).iter().any(is_unpaid)
    }

    /// Returns whether staff have to confirm that the goods leave unpaid. Nobody can confirm that for a prepayment.
    pub fn would_ship_unpaid(&self, read: &dyn ReadBytes, id: OrderId) -> Result<bool, Fault> {
        if self.status != Status::Open
            || self.is_paid()
            || self.all_goods_shipped()
            || self.awaits_prepayment()
        {
            return Ok(false);
        }
        Ok(self.lacks_payment(id) || self.exceeds_credit(read)?)
    }

    /// Returns whether added items have taken the order past the highest total of its offline method.
    fn exceeds_credit(&self, read: &dyn ReadBytes) -> Result<bool, Fault> {
        let has_grown = self.edits.iter().any(|edit| !edit.added.is_empty());
        let Some(credit) = self.payment_on_credit().filter(|_| has_grown) else { return Ok(false) };
        let methods = settings(read)?.offline_methods;
        let method = methods.iter().find(|method| method.id.as_str() == credit.method);
        let most = method.and_then(|method| method.max_total);
        Ok(most.is_some_and(|most| most.amount < self.total().amount))
    }
}
