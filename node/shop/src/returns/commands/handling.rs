//! The three commands that can refund a return, for what they have in common: the preview and the refund limit.

use serde::{Deserialize, Serialize};

use super::{CloseReturn, CreateReturn, ReceiveReturn};
use crate::ids::{OrderId, ReturnId};
use crate::order::Order;
use crate::returns::lifecycle::{add, set_status};
use crate::returns::{Origin, Plan, ReturnRefund, Status};
use crate::{Command, Halt, Timestamp};

/// Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Handling {
    Create(CreateReturn),
    Receive(ReceiveReturn),
    Close(CloseReturn),
}

impl From<Handling> for Command {
    fn from(handling: Handling) -> Self {
        match handling {
            Handling::Create(command) => command.into(),
            Handling::Receive(command) => command.into(),
            Handling::Close(command) => command.into(),
        }
    }
}

impl Handling {
    pub fn order(&self) -> OrderId {
        match self {
            Self::Create(command) => command.order,
            Self::Receive(ReceiveReturn { id, .. }) | Self::Close(CloseReturn { id, .. }) => id.order(),
        }
    }

    pub fn refund(&self) -> Option<&ReturnRefund> {
        let (Self::Create(CreateReturn { refund, .. })
        | Self::Receive(ReceiveReturn { refund, .. })
        | Self::Close(CloseReturn { refund, .. })) = self;
        refund.as_ref()
    }

    pub fn refund_mut(&mut self) -> Option<&mut ReturnRefund> {
        let (Self::Create(CreateReturn { refund, .. })
        | Self::Receive(ReceiveReturn { refund, .. })
        | Self::Close(CloseReturn { refund, .. })) = self;
        refund.as_mut()
    }

    /// Changes a copy of the order as the command would before its refund. Returns the id of the return.
    pub fn receive(&self, order: &mut Order, now: Timestamp, active_version: u32) -> Result<ReturnId, Halt> {
        let id = match self {
            Self::Create(command) => {
                let id = add(command.order, order, &command.lines, Origin::Staff, now)?;
                if let Some(receipt) = command.receipt()? {
                    receipt
                        .record(order, id, now, active_version)
                        .map_err(|refused| refused.within("/receive"))?;
                }
                id
            }
            Self::Receive(command) => {
                command.receipt.record(order, command.id, now, active_version).map(|_| command.id)?
            }
            Self::Close(command) => command.id,
        };
        Ok(id)
    }

    /// Returns what the command would give back for this order. `exchange_total` is 0 without an exchange.
    pub fn plan(
        &self,
        order: &Order,
        exchange_total: i64,
        now: Timestamp,
        active_version: u32,
    ) -> Result<Plan, Halt> {
        let mut order = order.at_version(active_version).into_owned();
        let id = self.receive(&mut order, now, active_version)?;
        let Some(refund) = self.refund() else { return Ok(Plan::default()) };
        set_status(&mut order, id, Status::Closed, now)?;
        Ok(Plan::of(&order, id, refund, exchange_total, active_version)?)
    }
}
