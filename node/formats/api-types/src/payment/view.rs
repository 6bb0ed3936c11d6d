use serde::{Deserialize, Serialize};
use shop::ids::{OrderId, PaymentId, RefundId, UnmatchedId};
use shop::money::{Currency, Money};
use shop::order::{Order, payment_id};
use shop::payment::offline::{BankAccount, OfflineKind, OfflineTerms};
use shop::payment::{
    CaptureMode, Dispute, DisputeStatus, Mismatch, NextAction, Provider, Purpose, RefundCause, RefundClass,
    RefundOrigin, RefundReason, RefundState, RefundedLine, State, Unmatched, Warning,
};
use shop::private::Private;
use shop::time::Timestamp;
use utoipa::ToSchema;

/// A payment attempt for an order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AttemptView {
    pub id: PaymentId,
    pub order_id: OrderId,
    pub provider: Provider,
    pub method: Option<String>,
    pub capture: CaptureMode,
    pub status: State,
    /// The action that the customer must take, while the status is `requires_action`.
    pub next_action: Option<NextActionView>,
    /// The deadline for `next_action`.
    pub act_until: Option<Timestamp>,
    pub amount: Money,
    pub authorized: Money,
    pub captured: Money,
    /// The total of all refunds that have succeeded or are in progress.
    pub refunded: Money,
    /// The amount of failed refunds that no later refund covers, or null if there is none.
    pub refund_failed: Option<Money>,
    /// The provider's code for the last failure.
    pub failure: Option<String>,
    /// The provider's id of the payment, or of the Checkout Session until the customer has completed it.
    pub provider_object: Option<String>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// When the authorization expires, while the status is `authorized`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub capture_before: Option<Timestamp>,
    /// The amount that was due in addition to `amount` but is not charged, because the provider charges this
    /// currency in larger increments.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waived: Option<Money>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub disputes: Vec<DisputeView>,
    /// The offline method that `method` names, as it was when it was chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offline: Option<OfflineView>,
    /// Whether the customer has finished on the provider's page with a method that takes days, such as SEPA Direct
    /// Debit. The status is `sending` meanwhile.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub clearing: bool,
    /// The title of a connected provider, such as `PayPal`. `method` is the name of its connection.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provider_title: Option<String>,
    /// Whether the payment was given up, but money may still arrive. The shop keeps looking it up.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub watched: bool,
    /// The id that the provider shows to the merchant and the buyer, if that is not `provider_object`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub transaction_id: Option<String>,
    /// The provider's code for why the payment is `clearing`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pending_reason: Option<String>,
    /// Whether the payment is `clearing` until the merchant acts at the provider.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub awaits_merchant: bool,
}

/// The offline method of a payment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OfflineView {
    pub kind: OfflineKind,
    pub title: String,
    pub instructions: Option<String>,
    pub account: Option<BankAccount>,
}

impl From<&OfflineTerms> for OfflineView {
    fn from(terms: &OfflineTerms) -> Self {
        let OfflineTerms { kind, title, instructions, account } = terms.clone();
        Self { kind, title, instructions, account }
    }
}

/// A dispute of a payment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DisputeView {
    /// The provider's id of the dispute.
    pub provider_object: String,
    pub status: DisputeStatus,
    pub amount: Money,
    #[schema(example = "fraudulent")]
    pub reason: String,
    /// The deadline for submitting evidence.
    pub respond_by: Option<Timestamp>,
}

impl From<Dispute> for DisputeView {
    fn from(Dispute { object, status, amount, reason, respond_by }: Dispute) -> Self {
        Self { provider_object: object, status, amount, reason, respond_by }
    }
}

/// A reason why the shop might not receive or keep the payment for an order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WarningView {
    /// `payment_disputed`, `payment_not_captured`, `authorization_ended`, `balance_due` or `items_refunded`.
    /// Staff also get `refund_not_assigned` and `money_waits`, and `nothing_sent` in the response to a refund. More may be added.
    #[schema(example = "payment_disputed")]
    pub code: String,
    pub detail: String,
}

impl WarningView {
    pub fn all(id: OrderId, order: &Order) -> Vec<Self> {
        Warning::all(id, order).iter().map(Self::of).collect()
    }

    pub fn of(warning: &Warning) -> Self {
        Self { code: warning.code().to_owned(), detail: warning.to_string() }
    }
}

/// The action that the customer must take.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum NextActionView {
    /// Redirect the customer to this URL.
    Redirect {
        #[schema(value_type = String)]
        url: Private<String>,
    },
    /// Continue in the browser with the provider's client library. For Stripe.js:
    /// `stripe.handleNextAction({clientSecret})`.
    ProviderLibrary {
        /// The client secret for the library. Returned only to the client that placed the order, when it
        /// retrieves the order by id. Omitted if the provider did not respond in time: in that case, retrieve
        /// the order again.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<String>)]
        client_secret: Option<Private<String>>,
        /// The publishable key for initializing the library, if one is configured.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        publishable_key: Option<String>,
    },
}

impl From<&NextAction> for NextActionView {
    fn from(action: &NextAction) -> Self {
        match action {
            NextAction::Redirect { url } => Self::Redirect { url: url.clone() },
            NextAction::ProviderLibrary => {
                Self::ProviderLibrary { client_secret: None, publishable_key: None }
            }
        }
    }
}

impl AttemptView {
    /// Makes the view of an order's attempt; `None` if the order has no such attempt.
    pub fn of(id: PaymentId, order: &Order) -> Option<Self> {
        let attempt = shop::payment::queries::attempt(order, id)?;
        let money = |amount| Money::new(amount, order.currency);
        let refunds = order.refunds.iter();
        let refunded = refunds
            .filter(|refund| refund.payment == id && refund.state != RefundState::Failed)
            .map(|refund| refund.amount)
            .sum();
        let not_given_back = shop::payment::not_given_back(order, usize::from(id.ordinal()) - 1);
        Some(Self {
            id,
            order_id: id.order(),
            provider: attempt.provider,
            method: (!attempt.method.is_empty()).then(|| attempt.method.clone()),
            capture: attempt.capture,
            status: attempt.state,
            next_action: attempt.next_action.as_ref().map(NextActionView::from),
            act_until: attempt.next_action.as_ref().and(attempt.act_until),
            amount: money(attempt.amount),
            authorized: money(attempt.authorized),
            captured: money(attempt.captured),
            refunded: money(refunded),
            refund_failed: (not_given_back > 0).then(|| money(not_given_back)),
            failure: attempt.failure.clone(),
            provider_object: attempt.object.clone(),
            created_at: attempt.created_at,
            updated_at: attempt.updated_at,
            capture_before: (attempt.state == State::Authorized).then(|| attempt.authorization_expires_at()),
            waived: (attempt.waived > 0).then(|| money(attempt.waived)),
            disputes: attempt.disputes.iter().cloned().map(DisputeView::from).collect(),
            offline: attempt.offline.as_deref().map(OfflineView::from),
            clearing: attempt.is_clearing(),
            provider_title: attempt.provider_title().map(str::to_owned),
            watched: attempt.is_watched(),
            transaction_id: attempt.transaction().map(|transaction| transaction.id.clone()),
            pending_reason: attempt
                .transaction()
                .filter(|_| attempt.is_clearing())
                .and_then(|transaction| transaction.pending_reason.clone()),
            awaits_merchant: attempt.awaits_merchant(),
        })
    }

    /// Returns all attempts of an order, oldest first.
    pub fn all(id: OrderId, order: &Order) -> Vec<Self> {
        (0..order.attempts.len()).filter_map(|position| Self::of(payment_id(id, position), order)).collect()
    }
}

/// A refund.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RefundView {
    pub id: RefundId,
    pub order_id: OrderId,
    pub payment_id: PaymentId,
    pub amount: Money,
    pub reason: RefundCause,
    /// Omitted for `shop`.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub origin: RefundOrigin,
    pub status: RefundState,
    /// True while staff still have to send the money, because the payment was manual. Omitted otherwise.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub to_send: bool,
    /// What the customer is still owed because this refund has failed. Omitted if nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owed: Option<Money>,
    /// True if staff have sent the money outside the shop, in place of a failed refund. Omitted otherwise.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub by_transfer: bool,
    /// True if it was made at the payment provider, and staff have yet to say what it is for. Omitted otherwise.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub unassigned: bool,
    /// What staff have said that it was for. Omitted until then, and once the whole sale is credited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<RefundClass>,
    /// What goes back at once if staff classify it as `goodwill`. Returned only in an order, and to staff. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub goodwill_sends: Option<Money>,
    /// What the next returns, cancellations and price reductions refund less because of it: 0 for goodwill. Omitted unless
    /// staff have classified it, and once all of it is deducted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deductible: Option<Money>,
    pub failure: Option<String>,
    pub provider_object: Option<String>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// What the refund is for. Omitted for money that was never applied to the order (see `reason`), and for
    /// refunds from before the upgrade to 0.3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub purpose: Option<PurposeView>,
    /// The new gift card that got the refund instead of the payment. Omitted otherwise.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gift_card_id: Option<shop::ids::GiftCardId>,
    /// The new order of an exchange that the refund paid for instead. Omitted otherwise.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exchange_order_id: Option<OrderId>,
    /// For a refund of an exchange: the first order, which sends the money to its own payments. Omitted otherwise.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub original_order_id: Option<OrderId>,
    /// The order's warnings. Returned only when the refund is created.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<WarningView>,
}

/// The breakdown of a refund, including tax. The parts add up to the refund's amount.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PurposeView {
    pub lines: Vec<RefundedLineView>,
    pub shipping: Money,
    /// The part that is not attributed to lines or shipping. Negative if earlier refunds have paid for them.
    pub goodwill: Money,
    /// The reason that staff gave.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<RefundReason>,
    /// The number of shipped units that went back into stock.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub restocked: u32,
}

/// Refunded units of a line.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RefundedLineView {
    /// The zero-based index of the line in the order.
    pub line: u16,
    /// The number of units. 0 if a refund from another payment counts these units, and this refund covers the
    /// rest of their price.
    pub quantity: u32,
    pub amount: Money,
}

impl PurposeView {
    fn of(purpose: &Purpose, currency: Currency) -> Self {
        let money = |amount| Money::new(amount, currency);
        let line = |line: &RefundedLine| RefundedLineView {
            line: line.line,
            quantity: line.quantity,
            amount: money(line.amount),
        };
        Self {
            lines: purpose.lines.iter().map(line).collect(),
            shipping: money(purpose.shipping),
            goodwill: money(purpose.goodwill),
            reason: purpose.reason,
            restocked: purpose.restocked.iter().map(|(_, units)| units).sum(),
        }
    }
}

impl RefundView {
    /// Makes the view of an order's refund; `None` if the order has no such refund.
    pub fn of(id: RefundId, order: &Order) -> Option<Self> {
        let refund = shop::payment::queries::refund(order, id)?;
        let position = usize::from(id.ordinal()) - 1;
        let owed = match refund.state {
            RefundState::Failed => shop::payment::still_owed(order).get(position)?.total(),
            _ => 0,
        };
        let outside = order.outside_refund(position);
        let deductible = outside.and_then(|outside| match outside.answer? {
            RefundClass::Items => Some(outside.unused()).filter(|unused| *unused > 0),
            RefundClass::Goodwill => Some(0),
        });
        Some(Self {
            id,
            order_id: id.order(),
            payment_id: refund.payment,
            amount: Money::new(refund.amount, order.currency),
            reason: refund.cause,
            origin: refund.origin,
            status: refund.state,
            to_send: shop::payment::is_to_send(order, refund),
            owed: (owed > 0).then(|| Money::new(owed, order.currency)),
            by_transfer: refund.is_by_transfer(),
            unassigned: outside.is_some_and(|outside| outside.answer.is_none()),
            class: outside.and_then(|outside| outside.answer),
            goodwill_sends: None,
            deductible: deductible.map(|amount| Money::new(amount, order.currency)),
            failure: refund.failure.clone(),
            provider_object: refund.object.clone(),
            created_at: refund.created_at,
            updated_at: refund.updated_at,
            gift_card_id: refund.to_gift_card(),
            exchange_order_id: refund.to_order().filter(|_| !order.has_passed_back(refund)),
            original_order_id: refund.to_order().filter(|_| order.has_passed_back(refund)),
            purpose: refund.purpose.as_ref().map(|purpose| PurposeView::of(purpose, order.currency)),
            warnings: Vec::new(),
        })
    }

    /// Returns the newest refund at the provider that may have been for what staff have just asked for.
    pub fn covering(id: OrderId, order: &Order) -> Option<Self> {
        Self::all(id, order).into_iter().rfind(|refund| {
            refund.origin == RefundOrigin::Provider
                && refund.status != RefundState::Failed
                && refund.class != Some(RefundClass::Goodwill)
        })
    }

    /// Returns all refunds of an order, oldest first.
    pub fn all(id: OrderId, order: &Order) -> Vec<Self> {
        let ids = (1..=order.refunds.len()).filter_map(|ordinal| u8::try_from(ordinal).ok());
        ids.filter_map(|ordinal| Self::of(RefundId::of(id, ordinal), order)).collect()
    }
}

/// An object at the payment provider that matches no order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UnmatchedView {
    pub id: UnmatchedId,
    pub provider: Provider,
    pub provider_object: String,
    pub why: Mismatch,
    /// The payment that the object refers to.
    pub payment_id: Option<PaymentId>,
    /// The last status that the provider reported.
    pub status: String,
    pub amount: Money,
    pub first_seen_at: Timestamp,
    pub last_seen_at: Timestamp,
    pub seen: u32,
    /// The name of the connection, if the provider is `connected`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub connection: Option<String>,
}

impl UnmatchedView {
    pub fn of(id: UnmatchedId, unmatched: &Unmatched) -> Self {
        Self {
            id,
            provider: unmatched.provider,
            provider_object: unmatched.object.clone(),
            why: unmatched.why,
            payment_id: unmatched.payment,
            status: unmatched.status.clone(),
            amount: unmatched.amount,
            first_seen_at: unmatched.first_seen_at,
            last_seen_at: unmatched.last_seen_at,
            seen: unmatched.seen,
            connection: unmatched.connection.clone(),
        }
    }
}

/// The response to a webhook.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Received {
    /// Always true.
    pub received: bool,
}
