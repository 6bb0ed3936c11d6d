//! Events of orders: ids, amounts and states.

use serde::{Deserialize, Serialize};

use crate::event::Describe;
use crate::ids::{CustomerId, FulfilmentId, GiftCardId, OrderId};
use crate::ledger::Reason;
use crate::money::Money;
use crate::order::CancelReason;

/// Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    Placed(Placed),
    /// The order is paid, needs no payment, or is paid later. It can be shipped. Before active version 12, it may await a prepayment.
    Confirmed(OrderChanged),
    /// The order is to be canceled, but a payment is in flight.
    CancelRequested(OrderChanged),
    Canceled(OrderChanged),
    Expired(OrderChanged),
    Completed(OrderChanged),
    /// Money arrived for a canceled or expired order, and its stock could be reserved again.
    Reopened(OrderChanged),
    Shipped(Shipped),
    Delivered(Delivered),
    /// The personal data of the order was erased.
    Erased(OrderChanged),
    /// Units that had not shipped were canceled; the rest of the order stays.
    UnitsCanceled(UnitsCanceled),
    /// Staff have sent the buyer a link to pay the order.
    PaymentRequested(OrderChanged),
    /// What staff chose for the cancellation in the same command.
    CancelOptions(CancelOptions),
    Corrected(Corrected),
    TrackingChanged(TrackingChanged),
    EmailResent(EmailResent),
    /// Staff have added, swapped or removed items.
    Edited(Edited),
    /// The gift cards that the order has bought were issued.
    GiftCardsIssued(GiftCardsChanged),
    /// A refund, a cancellation or a lost dispute has taken money off the order's gift cards.
    GiftCardsRevoked(GiftCardsChanged),
    /// Staff have emailed one of the order's gift cards again, with a new code.
    GiftCardResent(GiftCardsChanged),
    /// Staff have reduced a price, corrected the tax, or written off what is unpaid.
    Adjusted(Adjusted),
    Label(crate::label::Change, crate::label::Changed),
    /// The label of a shipment was canceled, so its units are to be shipped again.
    FulfilmentCanceled(Shipped),
    /// The order is accepted, and cannot be shipped until the buyer has paid. It takes the place of `Confirmed`.
    PrepaymentRequested(OrderChanged),
    /// Such an order can now be shipped. Outside the shop, this is its confirmation.
    Prepaid(OrderChanged),
}

/// An order was placed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Placed {
    pub order_id: OrderId,
    pub number: u64,
    pub total: Money,
    pub lines: u32,
    pub customer_id: Option<CustomerId>,
}

/// An order's state has changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderChanged {
    pub order_id: OrderId,
    pub number: u64,
}

/// Units of an order were shipped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shipped {
    pub order_id: OrderId,
    pub number: u64,
    pub fulfilment_id: FulfilmentId,
    pub units: u64,
}

/// Units of an order were canceled.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitsCanceled {
    pub order_id: OrderId,
    pub number: u64,
    pub units: u64,
}

/// The items of an order were changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edited {
    pub order_id: OrderId,
    pub number: u64,
    /// Counts the order's edits from 1.
    pub edit: u8,
    pub added_units: u32,
    pub removed_units: u32,
    pub total: Money,
    /// What the customer has yet to pay.
    pub due: Money,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Adjusted {
    pub order_id: OrderId,
    pub number: u64,
    pub reason: Reason,
    pub amount: Money,
}

/// A shipment arrived.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delivered {
    pub order_id: OrderId,
    pub number: u64,
    pub fulfilment_id: FulfilmentId,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CancelOptions {
    pub order_id: OrderId,
    pub number: u64,
    pub reason: Option<CancelReason>,
    pub notify: bool,
    pub restock: bool,
}

/// Staff have corrected an address, the email address, the phone number, or the values of fields.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Corrected {
    pub order_id: OrderId,
    pub number: u64,
    /// The names of the changed fields.
    pub fields: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrackingChanged {
    pub order_id: OrderId,
    pub number: u64,
    pub fulfilment_id: FulfilmentId,
    pub notify: bool,
}

/// An email is queued again, under the number of this event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EmailResent {
    pub order_id: OrderId,
    pub number: u64,
    /// The event that caused the first email.
    pub original_seq: Option<u64>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GiftCardsChanged {
    pub order_id: OrderId,
    pub number: u64,
    pub gift_card_ids: Vec<GiftCardId>,
    /// What was issued, revoked or sent, of all these cards together.
    pub amount: Money,
}

impl Event {
    /// Returns the id of the event's order.
    pub fn order(&self) -> OrderId {
        match self {
            Self::Placed(placed) => placed.order_id,
            Self::Shipped(shipped) | Self::FulfilmentCanceled(shipped) => shipped.order_id,
            Self::Label(_, changed) => changed.order_id,
            Self::Delivered(delivered) => delivered.order_id,
            Self::UnitsCanceled(canceled) => canceled.order_id,
            Self::CancelOptions(options) => options.order_id,
            Self::Corrected(corrected) => corrected.order_id,
            Self::TrackingChanged(changed) => changed.order_id,
            Self::EmailResent(resent) => resent.order_id,
            Self::Edited(edited) => edited.order_id,
            Self::Adjusted(adjusted) => adjusted.order_id,
            Self::GiftCardsIssued(cards) | Self::GiftCardsRevoked(cards) | Self::GiftCardResent(cards) => {
                cards.order_id
            }
            Self::Confirmed(changed)
            | Self::CancelRequested(changed)
            | Self::Canceled(changed)
            | Self::Expired(changed)
            | Self::Completed(changed)
            | Self::PaymentRequested(changed)
            | Self::PrepaymentRequested(changed)
            | Self::Prepaid(changed)
            | Self::Reopened(changed)
            | Self::Erased(changed) => changed.order_id,
        }
    }
}

impl Describe for Event {
    fn kind(&self) -> String {
        let kind = match self {
            Self::Placed(_) => "shopnode.order.placed.v1",
            Self::Confirmed(_) | Self::Prepaid(_) => "shopnode.order.confirmed.v1",
            Self::PrepaymentRequested(_) => "shopnode.order.prepayment_requested.v1",
            Self::CancelRequested(_) => "shopnode.order.cancel_requested.v1",
            Self::Canceled(_) => "shopnode.order.canceled.v1",
            Self::Expired(_) => "shopnode.order.expired.v1",
            Self::Completed(_) => "shopnode.order.completed.v1",
            Self::Reopened(_) => "shopnode.order.reopened.v1",
            Self::Shipped(_) => "shopnode.fulfilment.shipped.v1",
            Self::FulfilmentCanceled(_) => "shopnode.fulfilment.canceled.v1",
            Self::Label(change, _) => change.kind(),
            Self::Delivered(_) => "shopnode.fulfilment.delivered.v1",
            Self::TrackingChanged(_) => "shopnode.fulfilment.tracking_changed.v1",
            Self::CancelOptions(_) => "shopnode.order.cancel_options.v1",
            Self::Corrected(_) => "shopnode.order.corrected.v1",
            Self::EmailResent(_) => "shopnode.order.email_resent.v1",
            Self::Erased(_) => "shopnode.order.erased.v1",
            Self::UnitsCanceled(_) => "shopnode.order.units_canceled.v1",
            Self::PaymentRequested(_) => "shopnode.order.payment_requested.v1",
            Self::Edited(_) => "shopnode.order.edited.v1",
            Self::Adjusted(_) => "shopnode.order.adjusted.v1",
            Self::GiftCardsIssued(_) => "shopnode.order.gift_cards_issued.v1",
            Self::GiftCardsRevoked(_) => "shopnode.order.gift_cards_revoked.v1",
            Self::GiftCardResent(_) => "shopnode.order.gift_card_resent.v1",
        };
        kind.to_owned()
    }

    fn topic(&self) -> &str {
        match self {
            Self::Shipped(_)
            | Self::Delivered(_)
            | Self::TrackingChanged(_)
            | Self::FulfilmentCanceled(_)
            | Self::Label(..) => "fulfilments",
            _ => "orders",
        }
    }

    fn key(&self) -> String {
        self.order().to_string()
    }
}
