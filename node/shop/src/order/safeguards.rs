//! What keeps goods from leaving without real money, unless staff allow it.

use serde::{Deserialize, Serialize};
use storage::{Fault, ReadBytes};

use super::{Order, Status};
use crate::ids::OrderId;
use crate::payment::Warning;
use crate::{Code, Halt, Rejection, detail};

/// The orders that a shipment or a label refuses. Commands carry them, because the order may change before the commit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Safeguards {
    /// Everybody knows the numbers of test cards.
    pub refuses_test_order: bool,
    pub refuses_unpaid: bool,
}

impl Safeguards {
    /// A test label is not billed, and no parcel leaves with it.
    #[must_use]
    pub fn for_label(self, is_test: bool) -> Self {
        Self { refuses_test_order: self.refuses_test_order && !is_test, ..self }
    }

    /// Rejects with `invalid_value`, at the field of the request that would allow it.
    pub fn check(self, read: &dyn ReadBytes, id: OrderId, order: &Order) -> Result<(), Halt> {
        if self.refuses_test_order && order.is_test() {
            let detail = detail!(
                "this is a test order, so no money has arrived: cancel it, or confirm that you want to ship it anyway, which a batch cannot do"
            );
            return Err(Rejection::at(Code::InvalidValue, "/allow_test_order", detail).into());
        }
        if self.refuses_unpaid && order.would_ship_unpaid(read, id)? {
            let detail = detail!(
                "the order is not fully paid, because items were added or its authorization has ended: collect the money, or confirm that you want to ship it anyway, which a batch cannot do"
            );
            return Err(Rejection::at(Code::InvalidValue, "/allow_unpaid", detail).into());
        }
        if self.refuses_unpaid && order.would_ship_charged_back(read, id)? {
            let detail = detail!(
                "a lost dispute has taken the money for this order: cancel it, or confirm that you want to ship it anyway, which a batch cannot do"
            );
            return Err(Rejection::at(Code::InvalidValue, "/allow_unpaid", detail).into());
        }
        Ok(())
    }
}

impl Order {
    /// Returns whether it has units left to ship, and a dispute is lost: its own, or that of an order whose return has paid for it.
    pub fn would_ship_charged_back(&self, read: &dyn ReadBytes, id: OrderId) -> Result<bool, Fault> {
        let may_be_disputed = self.exchange_of.is_some() || self.disputes().next().is_some();
        if !may_be_disputed || self.status != Status::Open || self.all_shipped() {
            return Ok(false);
        }
        let is_lost = |warning: &Warning| matches!(warning, Warning::Disputed { dispute, .. } if dispute.status.is_lost());
        Ok(Warning::disputes(read, id)?.iter().any(is_lost))
    }
}
