//! Events of payments and refunds. The key is the order's id, so a consumer gets all events about an order's
//! money in order.

use serde::{Deserialize, Serialize};

use crate::event::Describe;
use crate::ids::{OrderId, PaymentId, RefundId, UnmatchedId};
use crate::money::Money;
use crate::payment::{DisputeStatus, Mismatch, Operation, RefundCause, RefundClass};

/// Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    /// The worker is about to call the provider.
    Sending {
        order_id: OrderId,
        payment_id: PaymentId,
        operation: Operation,
        sequence: u16,
    },
    ActionRequired {
        order_id: OrderId,
        payment_id: PaymentId,
    },
    Authorized {
        order_id: OrderId,
        payment_id: PaymentId,
        amount: Money,
    },
    /// `amount` more was captured.
    Captured {
        order_id: OrderId,
        payment_id: PaymentId,
        amount: Money,
    },
    /// The provider rejected an operation.
    Failed {
        order_id: OrderId,
        payment_id: PaymentId,
        operation: Operation,
        code: String,
    },
    Voided {
        order_id: OrderId,
        payment_id: PaymentId,
    },
    Canceled {
        order_id: OrderId,
        payment_id: PaymentId,
    },
    /// The provider did not respond.
    Unknown {
        order_id: OrderId,
        payment_id: PaymentId,
    },
    RefundCreated {
        order_id: OrderId,
        payment_id: PaymentId,
        refund_id: RefundId,
        amount: Money,
        cause: RefundCause,
    },
    RefundSucceeded {
        order_id: OrderId,
        payment_id: PaymentId,
        refund_id: RefundId,
        amount: Money,
    },
    RefundFailed {
        order_id: OrderId,
        payment_id: PaymentId,
        refund_id: RefundId,
        amount: Money,
        code: String,
    },
    /// A provider's object belongs to no order.
    Unmatched {
        unmatched_id: UnmatchedId,
        why: Mismatch,
        amount: Money,
    },
    DisputeOpened(DisputeChanged),
    /// The dispute has another status, and is still open.
    DisputeUpdated(DisputeChanged),
    DisputeClosed(DisputeChanged),
    /// The customer has finished on the provider's page, and the money takes days to arrive.
    Clearing {
        order_id: OrderId,
        payment_id: PaymentId,
    },
    /// A hosted attempt was added to an existing order. The event wakes the worker, for which the customer waits.
    CheckoutRequested {
        order_id: OrderId,
        payment_id: PaymentId,
    },
    /// A hosted attempt was given up. It stays open until the provider confirms that.
    CancelRequested {
        order_id: OrderId,
        payment_id: PaymentId,
    },
    /// `amount` of a manual payment was recorded by mistake.
    Reversed {
        order_id: OrderId,
        payment_id: PaymentId,
        amount: Money,
    },
    /// A refund of `amount` is not sent, because its money went back in another way or has to wait.
    RefundCanceled {
        order_id: OrderId,
        payment_id: PaymentId,
        refund_id: RefundId,
        amount: Money,
    },
    /// `amount` of a credit does not go back now, because of a refund at the provider or a dispute.
    RefundWithheld {
        order_id: OrderId,
        amount: Money,
    },
    /// Staff have said what a refund at the provider was for.
    RefundClassified {
        order_id: OrderId,
        refund_id: RefundId,
        class: RefundClass,
    },
}

/// The new state of a dispute.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DisputeChanged {
    pub order_id: OrderId,
    pub payment_id: PaymentId,
    pub amount: Money,
    pub status: DisputeStatus,
}

impl Event {
    /// Returns the id of the event's order; an unmatched object has none.
    pub fn order(&self) -> Option<OrderId> {
        match self {
            Self::Sending { order_id, .. }
            | Self::ActionRequired { order_id, .. }
            | Self::Authorized { order_id, .. }
            | Self::Captured { order_id, .. }
            | Self::Failed { order_id, .. }
            | Self::Voided { order_id, .. }
            | Self::Canceled { order_id, .. }
            | Self::Unknown { order_id, .. }
            | Self::Clearing { order_id, .. }
            | Self::CheckoutRequested { order_id, .. }
            | Self::CancelRequested { order_id, .. }
            | Self::Reversed { order_id, .. }
            | Self::RefundCreated { order_id, .. }
            | Self::RefundSucceeded { order_id, .. }
            | Self::RefundCanceled { order_id, .. }
            | Self::RefundWithheld { order_id, .. }
            | Self::RefundClassified { order_id, .. }
            | Self::RefundFailed { order_id, .. } => Some(*order_id),
            Self::DisputeOpened(changed) | Self::DisputeUpdated(changed) | Self::DisputeClosed(changed) => {
                Some(changed.order_id)
            }
            Self::Unmatched { .. } => None,
        }
    }
}

impl Describe for Event {
    fn kind(&self) -> String {
        let kind = match self {
            Self::Sending { .. } => "shopnode.payment.sending.v1",
            Self::ActionRequired { .. } => "shopnode.payment.action_required.v1",
            Self::Authorized { .. } => "shopnode.payment.authorized.v1",
            Self::Captured { .. } => "shopnode.payment.captured.v1",
            Self::Failed { .. } => "shopnode.payment.failed.v1",
            Self::Voided { .. } => "shopnode.payment.voided.v1",
            Self::Canceled { .. } => "shopnode.payment.canceled.v1",
            Self::Unknown { .. } => "shopnode.payment.unknown.v1",
            Self::RefundCreated { .. } => "shopnode.refund.created.v1",
            Self::RefundSucceeded { .. } => "shopnode.refund.succeeded.v1",
            Self::RefundFailed { .. } => "shopnode.refund.failed.v1",
            Self::RefundCanceled { .. } => "shopnode.refund.canceled.v1",
            Self::RefundWithheld { .. } => "shopnode.refund.withheld.v1",
            Self::RefundClassified { .. } => "shopnode.refund.classified.v1",
            Self::Unmatched { .. } => "shopnode.payment.unmatched.v1",
            Self::DisputeOpened(_) => "shopnode.dispute.opened.v1",
            Self::DisputeUpdated(_) => "shopnode.dispute.updated.v1",
            Self::DisputeClosed(_) => "shopnode.dispute.closed.v1",
            Self::Clearing { .. } => "shopnode.payment.clearing.v1",
            Self::CheckoutRequested { .. } => "shopnode.payment.checkout_requested.v1",
            Self::CancelRequested { .. } => "shopnode.payment.cancel_requested.v1",
            Self::Reversed { .. } => "shopnode.payment.reversed.v1",
        };
        kind.to_owned()
    }

    fn topic(&self) -> &str {
        "payments"
    }

    fn key(&self) -> String {
        match self {
            Self::Unmatched { unmatched_id, .. } => unmatched_id.to_string(),
            _ => self.order().map(|order| order.to_string()).unwrap_or_default(),
        }
    }
}
