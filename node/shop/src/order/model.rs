//! The record of an order: its lines, its money and its history.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use storage::Since;

use crate::catalog::{Sku, Slug};
use crate::extended::extended;
use crate::ids::{
    CartId, ClientId, CustomerId, GiftCardId, OrderId, PaymentId, ProductId, ReturnId, VariantId,
};
use crate::inventory::Allocation;
use crate::ledger;
use crate::money::{Currency, Money};
use crate::order::{Adjustment, OrderFields};
use crate::order::{Edit, Recipient, Totals};
use crate::payment::{Account, Attempt, Refund, RefundState, State};
use crate::pricing::Breakdown;
use crate::pricing::promotion::uses::Counter;
use crate::private::Private;
use crate::returns::Return;
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;
use crate::user::{Address, BuyerDetails, InternalDetails};

/// The maximum number of lines of an order.
pub const MAX_LINES: usize = 500;
/// The maximum number of units of a line.
pub const MAX_QUANTITY: u32 = 10_000;
/// The maximum number of fulfilments of an order.
pub const MAX_FULFILMENTS: usize = 100;
/// The maximum number of steps that an order's history keeps: the placing, and the latest ones.
pub const MAX_HISTORY: usize = 500;

/// Returns the maximum number of lines of an order, and of items of a cart.
pub const fn max_lines(active_version: u32) -> usize {
    if active_version >= crate::version::MORE_LINES_SINCE { MAX_LINES } else { 100 }
}

table!(
    /// Orders.
    Orders: OrderId => Order,
    audit: Compared(|id| id.to_string(), crate::audit::fields::of_order, |order| {
        order.personal = None;
        order.erase_labels();
        order.history.clear();
        order.promotion_uses.clear();
        for attempt in &mut order.attempts {
            attempt.next_action.take_if(|action| matches!(action, crate::payment::NextAction::Redirect { .. }));
        }
    }),
    secrets: None, files: None, personal: OfCustomer + OfAddress;

    /// Orders by status, oldest first. The admin API lists them, and the payment worker reads those that are
    /// pending payment.
    OrdersByStatus: (u8, OrderId) => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// Orders by the client that placed them and by customer. Guests' orders without a customer are not in
    /// it.
    OrdersByCustomer: (Option<ClientId>, Option<CustomerId>, OrderId) => Present,
    audit: None, secrets: None, files: None, personal: None;
);

/// The status of an order. Append-only: its position is part of keys.
///
/// `pending_payment → open → completed`, `pending_payment → expired | canceled`, `open → canceled` while
/// nothing has shipped, `completed → open` when a label is canceled. A payment that arrives for a canceled or expired order reopens it, if its stock can
/// be reserved again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = OrderStatus)]
pub enum Status {
    PendingPayment,
    Open,
    Completed,
    Canceled,
    Expired,
}

impl Status {
    pub const ALL: [Self; 5] =
        [Self::PendingPayment, Self::Open, Self::Completed, Self::Canceled, Self::Expired];

    /// Returns the status as it stands in keys.
    pub const fn key(self) -> u8 {
        match self {
            Self::PendingPayment => 0,
            Self::Open => 1,
            Self::Completed => 2,
            Self::Canceled => 3,
            Self::Expired => 4,
        }
    }

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::PendingPayment => "pending_payment",
            Self::Open => "open",
            Self::Completed => "completed",
            Self::Canceled => "canceled",
            Self::Expired => "expired",
        }
    }
}

/// The payment status, derived from the order's payments.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PaymentStatus {
    None,
    Processing,
    Authorized,
    PartiallyPaid,
    Paid,
    PartiallyRefunded,
    Refunded,
    Disputed,
}

/// The fulfilment status, derived from the order's fulfilments.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum FulfilmentStatus {
    Unfulfilled,
    Partial,
    Fulfilled,
    Delivered,
}

/// The status of the order's return that is least advanced. Canceled returns do not count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReturnStatus {
    None,
    Requested,
    Approved,
    Received,
    Closed,
    Rejected,
}

/// The order's claim on stock. Append-only.
///
/// `active → committed | released | expired`. An active hold is *pinned* while a payment is in flight
/// ([`Order::is_pinned`]): then it does not expire.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Hold {
    Active { expires_at: Timestamp },
    Committed,
    Released,
    Expired,
}

/// Why staff canceled an order. Customers never see it. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CancelReason {
    Customer,
    Inventory,
    Fraud,
    Unpaid,
    Mistake,
    Other,
}

/// An order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Order {
    /// The order's number for people: gapless, in the order of placing.
    pub number: u64,
    pub status: Status,
    /// Counts the changes from 1.
    pub revision: u64,
    /// The client that placed the order; `None`: a guest.
    pub owner: Option<ClientId>,
    pub customer: Option<CustomerId>,
    pub cart: Option<CartId>,
    pub currency: Currency,
    pub lines: Vec<Line>,
    pub totals: Totals,
    pub hold: Hold,
    /// Whether a cancellation was requested while a payment was in flight. The order is canceled when the
    /// payment has ended, and the money is refunded.
    pub cancel_wanted: bool,
    pub attempts: Vec<Attempt>,
    pub refunds: Vec<Refund>,
    pub fulfilments: Vec<Fulfilment>,
    /// The feed's batches with events of this order, by their first sequence number: the placing, and the
    /// latest ones.
    pub history: Vec<u64>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// All personal data: `None` after an erasure, and in stored responses.
    pub personal: Option<Private<Personal>>,
    /// How the totals came about; `None` if they are the sums of base prices.
    pub pricing: Option<Box<Breakdown>>,
    /// The counters of promotions in which the order counts.
    pub promotion_uses: Vec<Counter>,
    pub cancel_reason: Option<CancelReason>,
    /// The changes of its items since it was placed, oldest first.
    pub edits: Vec<Edit>,
    /// Oldest first.
    pub returns: Vec<Return>,
    /// The return for which this order is the exchange.
    pub exchange_of: Option<ReturnId>,
    /// Whether it has an accepted withdrawal that staff have neither declined nor dismissed.
    pub has_withdrawal: bool,
    /// What staff have taken off the price or written off, oldest first.
    pub adjustments: Vec<Adjustment>,
    /// Empty in stored responses, and for an older order until it changes: read it with [`ledger::entries`].
    pub ledger: Vec<ledger::Entry>,
    /// Whether it is a free exchange of a test order, which has no payment to mark it as a test.
    pub is_test_exchange: bool,
    /// Counts the links that have ended. The order's token depends on it.
    pub link_generation: u32,
    /// Whether its customer has added it to their account after it was placed.
    pub is_claimed: bool,
    /// The units that count against the [limit for guests](super::guest_holds).
    pub guest_holds: Vec<(VariantId, u32)>,
    /// The products that had a [limit per customer](super::customer_units) when they were ordered.
    pub limited_products: BTreeSet<ProductId>,
    /// The number of lines that it had when it was last paid in full. Only orders that can have [files](super::downloads) set it.
    pub paid_lines: u16,
    /// When the buyer agreed to lose the right of withdrawal for its downloads.
    pub withdrawal_waived_at: Option<Timestamp>,
    /// Only an order with services has it. It outlasts an erasure, as the tax does.
    pub location_evidence: Option<Box<LocationEvidence>>,
    /// Oldest first.
    pub labels: Vec<crate::label::Label>,
    /// Set while the order has a [note that holds it](super::notes::Note::is_hold).
    pub restore_hold: Option<Box<super::notes::RestoreHold>>,
    /// Whether the event of its confirmation waits for a prepayment.
    pub is_confirmation_due: bool,
    /// `None` until its first change at active version 12. Its refunds then say what they were for.
    pub account: Option<Box<Account>>,
}

extended!(Order: number status revision owner customer [cart: pricing promotion_uses] currency lines totals
    hold cancel_wanted attempts refunds fulfilments history created_at updated_at personal; cancel_reason since 9, edits since 9,
    returns since 9, exchange_of since 9, has_withdrawal since 10, adjustments since 10, ledger since 10,
    is_test_exchange since 10, link_generation since 10, is_claimed since 10, guest_holds since 10,
    limited_products since 10, paid_lines since 10, withdrawal_waived_at since 10, location_evidence since 10,
    labels since 10, restore_hold since 12, is_confirmation_due since 12, account since 12);

storage::versioned!(Order, 1);

/// What shows where the buyer of a service lives (Implementing Regulation (EU) 282/2011, Article 24f).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct LocationEvidence {
    /// The country of the billing address, or else of the shipping address, when the service was ordered.
    pub billing_country: Option<String>,
    /// The country in which the card was issued, if the payment provider has reported it.
    pub card_country: Option<String>,
}

/// The customer's email address, and the addresses of the order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Personal {
    pub email: String,
    pub shipping_address: Option<Address>,
    pub billing_address: Option<Address>,
    pub phone: Option<String>,
    pub details: BuyerDetails,
    pub internal: InternalDetails,
    /// Who gets the gift cards of a line, by its position. Placing the order sets it.
    pub recipients: BTreeMap<u16, Recipient>,
    pub fields: Option<Box<OrderFields>>,
    /// Where the parcel goes instead of `shipping_address`.
    pub pickup_point: Option<Box<super::PickupPoint>>,
}

extended!(Personal: email shipping_address [billing_address: phone details]; internal since 9, recipients since 9, fields since 10,
    pickup_point since 10);

/// A line, as it was when it was ordered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    pub sku: Sku,
    pub product: ProductId,
    pub variant: VariantId,
    pub title: String,
    /// The variant's option values; empty if it has none.
    pub options: String,
    pub quantity: u32,
    /// The price of one unit, in minor units of the order's currency, like all amounts of a line. The other
    /// amounts leave out units that were canceled separately.
    pub unit_price: i64,
    pub subtotal: i64,
    pub discount: i64,
    pub tax: i64,
    pub total: i64,
    /// The stock rows from which the line's units come; empty once the stock is released.
    pub allocations: Vec<Allocation>,
    /// The cards that were issued so far, if the line buys gift cards.
    #[serde(with = "Since::<9>")]
    pub gift_cards: Option<Vec<GiftCardId>>,
    /// For a pre-order, the date that the buyer was promised.
    #[serde(with = "Since::<10>")]
    pub ships_from: Option<crate::calendar::Date>,
    /// Whether it needed no shipping, and so was taxed as a service. A gift card is neither goods nor a service.
    #[serde(with = "Since::<10>")]
    pub is_service: bool,
    /// The keys of the variant's files.
    #[serde(with = "Since::<10>")]
    pub downloads: Vec<Slug>,
}

impl Line {
    /// Returns the SKU that the line's variant has today. Use it to look up the catalog and the stock.
    pub fn current_sku(&self, read: &dyn storage::ReadBytes) -> Result<Sku, storage::Fault> {
        crate::catalog::sku_history::current(read, &self.sku, self.variant)
    }

    /// Returns the number of units that were shipped.
    pub fn shipped(&self) -> u32 {
        self.allocations.iter().map(|allocation| allocation.shipped).sum()
    }

    /// Returns the number of units that are still to be shipped.
    pub fn outstanding(&self) -> u32 {
        self.allocations.iter().map(Allocation::outstanding).sum()
    }
}

/// A shipment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fulfilment {
    /// The position of each line in the order, and its units.
    pub lines: Vec<(u16, u32)>,
    pub tracking: Option<Tracking>,
    pub shipped_at: Timestamp,
    pub delivered_at: Option<Timestamp>,
}

/// The carrier's tracking information for a shipment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Tracking {
    /// 1 to 64 characters.
    #[schema(min_length = 1, max_length = 64, example = "DHL")]
    pub carrier: String,
    /// 1 to 128 characters.
    #[schema(min_length = 1, max_length = 128, example = "00340434161094015902")]
    pub number: String,
    #[schema(max_length = 512)]
    pub url: Option<String>,
}

impl Order {
    pub fn total(&self) -> Money {
        Money::new(self.totals.total, self.currency)
    }

    /// Returns the captured minor units.
    pub fn captured(&self) -> i64 {
        self.attempts.iter().map(|attempt| attempt.captured).sum()
    }

    /// Returns the minor units that are still to be paid; below 0 if more was paid than the total.
    pub fn due(&self) -> i64 {
        self.unpaid() - self.bad_debt()
    }

    /// Returns whether the order is canceled or has expired.
    pub fn is_ended(&self) -> bool {
        matches!(self.status, Status::Canceled | Status::Expired)
    }

    /// Returns the minor units that were or will be refunded.
    pub fn refunding(&self) -> i64 {
        let counted = self.refunds.iter().filter(|refund| refund.state != RefundState::Failed);
        counted.map(|refund| refund.amount).sum()
    }

    /// Returns the attempt that is not final: there is at most one.
    pub fn open_attempt(&self) -> Option<(PaymentOrdinal, &Attempt)> {
        self.attempts.iter().enumerate().find(|(_, attempt)| !attempt.state.is_final())
    }

    /// Returns whether a payment is in flight, so that the hold does not expire.
    pub fn is_pinned(&self) -> bool {
        self.open_attempt().is_some_and(|(_, attempt)| attempt.state != State::Created)
    }

    /// Returns whether all units were shipped, except those that were canceled.
    pub fn all_shipped(&self) -> bool {
        self.lines.iter().all(|line| line.outstanding() == 0)
    }

    /// Returns the number of canceled units of a line. Either the whole order is canceled, or some units were
    /// canceled separately. While the order has a claim on stock, the claim covers all other units.
    pub fn canceled_units(&self, line: &Line) -> u32 {
        let claimed = || line.allocations.iter().map(|allocation| allocation.quantity).sum();
        match self.hold {
            Hold::Active { .. } | Hold::Committed => line.quantity.saturating_sub(claimed()),
            Hold::Released => line.quantity,
            Hold::Expired => 0,
        }
    }

    /// Returns the number of units that the line's amounts cover: all except those that were canceled
    /// separately.
    pub fn priced_units(&self, line: &Line) -> u32 {
        match self.hold {
            Hold::Active { .. } | Hold::Committed => line.quantity - self.canceled_units(line),
            // The claim on stock is gone, so the price tells the number. For a free line it does not matter.
            Hold::Released | Hold::Expired => {
                let units = line.subtotal.checked_div(line.unit_price);
                units.and_then(|units| u32::try_from(units).ok()).unwrap_or(line.quantity)
            }
        }
    }

    pub fn any_shipped(&self) -> bool {
        self.lines.iter().any(|line| line.shipped() > 0)
    }
}

/// The position of an attempt in its order, from 0: its [`PaymentId`]'s ordinal less one.
pub type PaymentOrdinal = usize;

/// Returns the id of the attempt at a position.
pub fn payment_id(order: OrderId, position: PaymentOrdinal) -> PaymentId {
    PaymentId::of(order, u8::try_from(position + 1).unwrap_or(u8::MAX))
}
