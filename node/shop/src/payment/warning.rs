//! What staff should know about an order's money before they ship or refund.

use std::fmt;

use storage::{Fault, Read, ReadBytes};

use crate::detail;
use crate::ids::{OrderId, PaymentId};
use crate::money::Money;
use crate::order::{Order, Orders, Status, payment_id};
use crate::payment::{Dispute, DisputeStatus, Intent, Provider, State, is_wanted};
use crate::time::Timestamp;

/// A reason why the shop may not get, or not keep, the money of an order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Warning {
    /// A dispute is open or lost.
    Disputed { payment: PaymentId, dispute: Dispute },
    /// The payment is authorized, and nobody has asked to capture it.
    NotCaptured { payment: PaymentId, expires_at: Timestamp },
    /// The order is confirmed, but its authorization has expired or was voided.
    AuthorizationEnded { payment: PaymentId, at: Timestamp },
    /// An edit has raised the total, and the difference is not paid.
    BalanceDue { order: OrderId, amount: Money },
    /// Goods that have not shipped are refunded, and not canceled.
    Refunded { order: OrderId },
}

impl Warning {
    pub const DISPUTED: &'static str = "payment_disputed";
    pub const REFUNDED: &'static str = "items_refunded";

    /// Returns the warnings of an order.
    pub fn all(id: OrderId, order: &Order) -> Vec<Self> {
        let attempts =
            || order.attempts.iter().enumerate().map(|(at, attempt)| (payment_id(id, at), attempt));
        let mut warnings = Vec::new();
        for (payment, attempt) in attempts() {
            let adverse = attempt.disputes.iter().filter(|dispute| dispute.status.is_adverse());
            warnings.extend(adverse.map(|dispute| Self::Disputed { payment, dispute: dispute.clone() }));
        }
        // Gift cards pay only a part, and an attempt that has failed since changes nothing.
        let latest = attempts().rfind(|(_, attempt)| {
            attempt.provider != Provider::GiftCard
                && !matches!(attempt.state, State::Declined | State::Canceled)
        });
        if let Some((payment, attempt)) = latest.filter(|_| order.status == Status::Open && is_wanted(order))
        {
            match (attempt.state, attempt.intent) {
                (State::Authorized, None) if attempt.capabilities().reserves_money => {
                    warnings
                        .push(Self::NotCaptured { payment, expires_at: attempt.authorization_expires_at() });
                }
                (State::Authorized, Some(Intent::Void)) | (State::Voiding | State::Voided, _) => {
                    warnings.push(Self::AuthorizationEnded { payment, at: attempt.updated_at });
                }
                _ => {}
            }
        }
        let balance =
            order.balance_due().filter(|_| warnings.iter().all(|other| other.code() == Self::DISPUTED));
        warnings.extend(balance.map(|amount| Self::BalanceDue { order: id, amount }));
        warnings.extend(order.has_refunded_goods_left().then_some(Self::Refunded { order: id }));
        warnings
    }

    /// Returns the open and lost disputes of an order, and of the orders whose returns have paid for it.
    pub fn disputes(read: &dyn ReadBytes, id: OrderId) -> Result<Vec<Self>, Fault> {
        let mut found = Vec::new();
        let mut next = Some(id);
        while let Some(id) = next
            && let Some(order) = read.get::<Orders>(&id)?
        {
            found.extend(Self::all(id, &order).into_iter().filter(|it| it.code() == Self::DISPUTED));
            next = order.exchange_of.map(|from| from.order());
        }
        Ok(found)
    }

    pub const fn code(&self) -> &'static str {
        match self {
            Self::Disputed { .. } => Self::DISPUTED,
            Self::NotCaptured { .. } => "payment_not_captured",
            Self::AuthorizationEnded { .. } => "authorization_ended",
            Self::BalanceDue { .. } => "balance_due",
            Self::Refunded { .. } => Self::REFUNDED,
        }
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Disputed { payment, dispute: Dispute { status, amount, reason, respond_by, .. } } => {
                write!(f, "the customer has disputed {amount} of payment {payment} ({reason})")?;
                match (status, respond_by) {
                    (DisputeStatus::Lost, _) => f.write_str(", and got the money back"),
                    (
                        DisputeStatus::NeedsResponse
                        | DisputeStatus::AppealNeedsResponse
                        | DisputeStatus::WarningNeedsResponse,
                        Some(at),
                    ) => {
                        write!(f, "; a response is due by {at}")
                    }
                    _ => f.write_str("; the dispute is not decided yet"),
                }
            }
            Self::Refunded { .. } => f.write_str(detail!(
                "items that have not shipped are refunded: cancel them, or the whole order"
            )),
            Self::BalanceDue { amount, .. } => {
                write!(f, "the order was edited, and {amount} is not paid yet")
            }
            Self::NotCaptured { payment, expires_at } => {
                write!(f, "payment {payment} is not captured, and its authorization expires at {expires_at}")
            }
            Self::AuthorizationEnded { payment, .. } => {
                write!(
                    f,
                    "the authorization of payment {payment} has ended without a capture, so the order is not paid"
                )
            }
        }
    }
}
