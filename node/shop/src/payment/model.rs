//! Payment attempts and refunds, which are parts of their order's record.

use serde::{Deserialize, Serialize};
use storage::Since;

use crate::ctx::Ctx;
use crate::ids::{GiftCardId, OrderId, PaymentId, UnmatchedId};
use crate::money::Money;
use crate::order::Order;
use crate::payment::offline::OfflineTerms;
use crate::payment::receivable::Receivable;
use crate::payment::{Classification, Connected, Dispute, Hosted, Operation, Purpose, queries};
use crate::private::Private;
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;
use crate::version::REPEATED_REFUNDS_SINCE;

/// The maximum number of attempts to pay one order.
pub const MAX_ATTEMPTS: usize = 20;
/// The maximum number of refunds of one order.
pub const MAX_REFUNDS: usize = 100;
/// How long an authorization is valid if the provider has not said. Source:
/// <https://docs.stripe.com/payments/place-a-hold-on-a-payment-method>.
const AUTHORIZATION_MILLIS: u64 = 7 * 24 * 60 * 60 * 1_000;

table!(
    /// Orders with outstanding calls to a provider, except those that are pending payment: capture, void,
    /// refund, look-up.
    PaymentWork: OrderId => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// Provider objects that belong to no order, or that contradict the stored state of their payment.
    UnmatchedObjects: UnmatchedId => Unmatched,
    audit: Whole(|id| id.to_string()), secrets: None, files: None, personal: None;

    /// The unmatched objects that staff have resolved, as they were then.
    ResolvedObjects: UnmatchedId => Unmatched,
    audit: None, secrets: None, files: None, personal: None;
);

/// The payment provider. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Provider {
    /// The sandbox provider of `shopnode dev`.
    Sandbox,
    Stripe,
    /// A manual payment recorded by staff, such as payment by invoice or cash on delivery.
    Manual,
    /// A gift card of this shop.
    GiftCard,
    /// A provider that staff have connected, such as PayPal or an extension. The `method` is the connection's name.
    Connected,
}

impl Provider {
    /// Returns the provider's name in orders and in the configuration.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Sandbox => "sandbox",
            Self::Stripe => "stripe",
            Self::Manual => "manual",
            Self::GiftCard => "gift_card",
            Self::Connected => "connected",
        }
    }
}

/// When an authorized payment is captured. Append-only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CaptureMode {
    /// Immediately.
    #[default]
    Automatic,
    /// When staff request it.
    Manual,
}

/// The state of an attempt. Append-only: its position is part of keys.
///
/// `created → sending → requires_action | authorized | captured | declined | unknown`;
/// `authorized → capturing → captured`, `authorized → voiding → voided`; `unknown →` any reported state;
/// `requires_action → canceling → canceled`, or `captured` if the provider reports that.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum State {
    Created,
    Sending,
    RequiresAction,
    Authorized,
    Capturing,
    Captured,
    Voiding,
    Voided,
    Canceling,
    Canceled,
    Declined,
    Unknown,
}

impl State {
    /// The states that are not final.
    pub const OPEN: [Self; 8] = [
        Self::Created,
        Self::Sending,
        Self::RequiresAction,
        Self::Authorized,
        Self::Capturing,
        Self::Voiding,
        Self::Canceling,
        Self::Unknown,
    ];

    /// Returns whether no further change is expected. Money that arrives nevertheless is still recorded.
    pub const fn is_final(self) -> bool {
        matches!(self, Self::Captured | Self::Voided | Self::Canceled | Self::Declined)
    }

    /// Returns the state as it stands in keys.
    pub const fn key(self) -> u8 {
        match self {
            Self::Created => 0,
            Self::Sending => 1,
            Self::RequiresAction => 2,
            Self::Authorized => 3,
            Self::Capturing => 4,
            Self::Captured => 5,
            Self::Voiding => 6,
            Self::Voided => 7,
            Self::Canceling => 8,
            Self::Canceled => 9,
            Self::Declined => 10,
            Self::Unknown => 11,
        }
    }

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Created => "created",
            Self::Sending => "sending",
            Self::RequiresAction => "requires_action",
            Self::Authorized => "authorized",
            Self::Capturing => "capturing",
            Self::Captured => "captured",
            Self::Voiding => "voiding",
            Self::Voided => "voided",
            Self::Canceling => "canceling",
            Self::Canceled => "canceled",
            Self::Declined => "declined",
            Self::Unknown => "unknown",
        }
    }
}

/// The step that the customer must take. Its address belongs to the customer's payment, so `Debug` hides it.
/// Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum NextAction {
    /// Open this page.
    Redirect { url: Private<String> },
    /// A step that only the provider's own library in the browser can show.
    ProviderLibrary,
}

/// The staff's decision about an authorised attempt. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Intent {
    /// Capture this amount, in minor units.
    Capture(i64),
    Void,
}

/// The response to a call, as far as it is known. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    /// No response yet: the call is in progress, or its worker has crashed.
    Awaited,
    /// The provider did not respond in time, and may have executed the call.
    Missing,
    /// The provider rejected the call. The worker has to look up the object's state.
    Refused,
    /// The provider accepted the call, and reports the result later.
    Pending,
    /// The provider had an internal error, which it keeps under the call's key: a repeated call gets the same
    /// response. The worker has to look up whether the call was executed.
    KeptError,
}

/// The last call for an attempt or a refund. It is committed before the call is made.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sent {
    pub operation: Operation,
    pub sequence: u16,
    /// Minor units.
    pub amount: i64,
    pub first_at: Timestamp,
    /// When the call was last sent.
    pub sent_at: Timestamp,
    /// When the call was last sent, answered or looked up.
    pub touched_at: Timestamp,
    /// The number of sendings and look-ups since the last progress.
    pub tries: u16,
    pub answer: Answer,
}

impl Sent {
    /// Records a try without a result, so that the next one waits longer.
    pub(crate) fn note_try(&mut self, now: Timestamp) {
        self.touched_at = now;
        self.tries = self.tries.saturating_add(1);
        if self.answer == Answer::Awaited {
            self.answer = Answer::Missing;
        }
    }
}

/// An attempt to pay an order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    pub provider: Provider,
    /// The provider's name of the payment method, the id of the gift card, or the name of the connection.
    pub method: String,
    pub capture: CaptureMode,
    pub state: State,
    /// The amount, in minor units of the order's currency. The next two fields are the amounts that the
    /// provider has authorised and captured.
    pub amount: i64,
    pub authorized: i64,
    pub captured: i64,
    /// The provider's id of the payment.
    pub object: Option<String>,
    pub next_action: Option<NextAction>,
    /// The deadline for the customer's step. Then the worker cancels the payment at the provider. With the provider
    /// `manual` it is the deadline for paying, and the worker cancels the order.
    pub act_until: Option<Timestamp>,
    /// The provider's code for the last failure.
    pub failure: Option<String>,
    pub intent: Option<Intent>,
    pub sent: Option<Sent>,
    /// The sequence of the last call that was not a repetition; 0 before the first.
    pub sequence: u16,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// When the authorization expires, if the provider has said.
    #[serde(with = "Since::<9>")]
    pub capture_before: Option<Timestamp>,
    /// Minor units that were due beyond the amount, and are too few for the provider to charge.
    #[serde(with = "Since::<9>")]
    pub waived: i64,
    #[serde(with = "Since::<9>")]
    pub disputes: Vec<Dispute>,
    /// The terms of the offline method that `method` names.
    #[serde(with = "Since::<9>")]
    pub offline: Option<Box<OfflineTerms>>,
    /// Set if the customer pays on the provider's page.
    #[serde(with = "Since::<9>")]
    pub hosted: Option<Hosted>,
    /// Whether it is in its provider's test mode, or uses a gift card or a return of a test order.
    #[serde(with = "Since::<9>")]
    pub is_test: bool,
    /// A time within the day on which a manual payment arrived, if staff have named that day.
    #[serde(with = "Since::<10>")]
    pub received_at: Option<Timestamp>,
    /// Whether it asks for what a part payment or a reversal has left. Its deadline then cancels nothing.
    #[serde(with = "Since::<10>")]
    pub is_rest: bool,
    #[serde(with = "Since::<10>")]
    pub receivable: Receivable,
    #[serde(with = "Since::<10>")]
    pub connected: Option<Box<Connected>>,
}

impl Attempt {
    /// Returns the minor units of the order's total that this attempt has settled.
    pub fn settled(&self) -> i64 {
        if self.captured > 0 { self.captured + self.waived } else { 0 }
    }

    /// Returns when the provider releases authorized money that is not captured.
    pub fn authorization_expires_at(&self) -> Timestamp {
        self.capture_before.unwrap_or(self.created_at.plus_millis(AUTHORIZATION_MILLIS))
    }

    /// Makes an attempt that was not sent yet.
    pub(crate) fn new(
        now: Timestamp,
        provider: Provider,
        method: String,
        capture: CaptureMode,
        amount: i64,
    ) -> Self {
        Self {
            provider,
            method,
            capture,
            state: State::Created,
            amount,
            authorized: 0,
            captured: 0,
            object: None,
            next_action: None,
            act_until: None,
            failure: None,
            intent: None,
            sent: None,
            sequence: 0,
            created_at: now,
            updated_at: now,
            capture_before: None,
            waived: 0,
            disputes: Vec::new(),
            offline: None,
            hosted: None,
            is_test: false,
            received_at: None,
            is_rest: false,
            receivable: Receivable::default(),
            connected: None,
        }
    }
}

/// The state of a refund. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RefundState {
    Created,
    Sending,
    Pending,
    Succeeded,
    Failed,
    Unknown,
    /// It was not sent, because its money went back in another way or has to wait. Its amount is 0.
    Canceled,
}

impl RefundState {
    pub const fn is_final(self) -> bool {
        matches!(self, Self::Succeeded | Self::Failed | Self::Canceled)
    }
}

/// The reason for a refund. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RefundCause {
    /// Staff requested the refund.
    Requested,
    /// The order was canceled.
    OrderCanceled,
    /// The payment arrived after the order was canceled or expired, and its stock was no longer available.
    LateMoney,
    /// The order was already paid.
    PaidTwice,
    /// Units that had not shipped were canceled.
    UnitsCanceled,
    /// The order expired after a gift card had paid part of it.
    OrderExpired,
}

/// Money that goes back from one attempt. The order's [credits](super::Credit) say why.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refund {
    pub payment: PaymentId,
    /// Minor units of the order's currency.
    pub amount: i64,
    pub cause: RefundCause,
    pub state: RefundState,
    pub object: Option<String>,
    pub failure: Option<String>,
    pub sent: Option<Sent>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// What it was opened for, as a label. `None` for money that never paid for the order (see the cause), and for refunds from
    /// before active version 9.
    #[serde(with = "Since::<9>")]
    pub purpose: Option<Purpose>,
    /// Set if the value goes elsewhere. The payment has that much less to refund, but its provider is never called.
    #[serde(with = "Since::<9>")]
    pub destination: Option<Destination>,
    #[serde(with = "Since::<10>")]
    pub origin: RefundOrigin,
    /// The position of each failed refund that it repeats, and the part that it covers. `None` before active version 10.
    #[serde(with = "Since::<10>")]
    pub repeats: Option<Vec<(u8, Purpose)>>,
    /// This field and the next two are set only at active version 11.
    #[serde(with = "Since::<11>")]
    pub classification: Option<Classification>,
    /// The tax in an adopted refund without items, if the order's tax was corrected later. The correction has sent that much
    /// less, so only the rest can pay for items.
    #[serde(with = "Since::<11>")]
    pub corrected_tax: i64,
    /// Whether it was adopted and has failed, and staff have retried it by amount. It then waits for its items again.
    #[serde(with = "Since::<11>")]
    pub is_retried: bool,
}

/// Who made a refund. New releases may add values.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RefundOrigin {
    #[default]
    Shop,
    /// It was made in the provider's dashboard, or a restore had lost it.
    Provider,
    /// Only from before version 0.6: it names the items of refunds from the provider. No further money was sent.
    Assigned,
    /// Its amount had paid for an exchange, whose new order was refunded.
    Exchange,
}

/// Where a refund goes instead of to its payment. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Destination {
    /// A gift card that was issued for it.
    GiftCard(GiftCardId),
    /// The new order of an exchange, or the first order if the value goes back to its payments.
    Order(OrderId),
    /// Staff have sent the money outside the shop, because a refund had failed.
    Transfer,
}

impl Refund {
    pub(crate) fn new(
        ctx: &Ctx<'_, '_>,
        payment: PaymentId,
        amount: i64,
        cause: RefundCause,
        state: RefundState,
    ) -> Self {
        let repeats = (ctx.active_version >= REPEATED_REFUNDS_SINCE).then(Vec::new);
        Self { repeats, ..Self::at(ctx.now, payment, amount, cause, state) }
    }

    pub(super) fn at(
        now: Timestamp,
        payment: PaymentId,
        amount: i64,
        cause: RefundCause,
        state: RefundState,
    ) -> Self {
        Self {
            payment,
            amount,
            cause,
            state,
            object: None,
            failure: None,
            sent: None,
            created_at: now,
            updated_at: now,
            purpose: None,
            destination: None,
            origin: RefundOrigin::Shop,
            repeats: None,
            classification: None,
            corrected_tax: 0,
            is_retried: false,
        }
    }

    /// Returns whether the value stayed in the shop, on a gift card or in an exchange, so that no money moved.
    pub fn is_store_credit(&self, order: &Order) -> bool {
        match self.destination {
            Some(Destination::GiftCard(_) | Destination::Order(_)) => true,
            Some(Destination::Transfer) => false,
            None => queries::attempt(order, self.payment)
                .is_some_and(|attempt| attempt.provider == Provider::GiftCard),
        }
    }

    pub fn is_by_transfer(&self) -> bool {
        self.destination == Some(Destination::Transfer)
    }

    /// Returns the new gift card that got this refund. A refund of a gift card's own payment has none.
    pub fn to_gift_card(&self) -> Option<GiftCardId> {
        let Some(Destination::GiftCard(id)) = self.destination else { return None };
        Some(id)
    }

    /// Returns the other order of an exchange, which got this refund.
    pub fn to_order(&self) -> Option<OrderId> {
        let Some(Destination::Order(id)) = self.destination else { return None };
        Some(id)
    }
}

/// Returns the position of a refund's attempt.
pub(crate) fn payment_of(refund: &Refund) -> usize {
    usize::from(refund.payment.ordinal()).saturating_sub(1)
}

/// A provider's object that belongs to no order, as it was reported.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unmatched {
    pub provider: Provider,
    /// The provider's id of the object.
    pub object: String,
    pub why: Mismatch,
    /// The payment that the object names.
    pub payment: Option<PaymentId>,
    /// The status that the provider reports, like `captured`.
    pub status: String,
    pub amount: Money,
    pub first_seen_at: Timestamp,
    pub last_seen_at: Timestamp,
    /// The number of reports about it.
    pub seen: u32,
    /// The name of the connection that has reported it.
    #[serde(with = "Since::<10>")]
    pub connection: Option<String>,
}

storage::versioned!(Unmatched, 1);

/// Why a provider's object could not be matched to a payment. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Mismatch {
    /// The object does not reference a payment attempt or refund of this shop.
    Unclaimed,
    /// The object references a payment attempt or refund that does not exist.
    NoSuchPayment,
    /// The payment attempt belongs to another provider, or is already linked to another object.
    OtherObject,
    /// The object's amount or currency does not match the payment attempt.
    OtherAmount,
    /// The payment attempt was already final, and another attempt is in progress.
    Contradiction,
}
