//! Payments, refunds, lost disputes and gift cards.

use rusqlite::types::Value;
use shop::Timestamp;
use shop::ids::{GiftCardId, OrderId, PaymentId, RefundId};
use shop::order::Order;
use shop::payment::gift_card::{GiftCard, GiftCards};
use shop::payment::gift_card_history::{GiftCardHistory, Validity};
use shop::payment::{
    Attempt, Destination, DisputeLosses, Loss, Losses, Provider, Refund, RefundState, queries,
};
use shop::user::Scope;

use super::candidates::{GIFT_CARD_KEYS, add_gift_card_key};
use crate::record::Projected;
use crate::schema::{Cell, Kind, Rows, Table, json, table};

pub(super) fn add_all(rows: &mut Rows, id: OrderId, order: &Order) {
    for (ordinal, attempt) in (1..=u8::MAX).zip(&order.attempts) {
        add_payment(rows, PaymentId::of(id, ordinal), order, attempt);
    }
    for (ordinal, refund) in (1..=u8::MAX).zip(&order.refunds) {
        add_refund(rows, RefundId::of(id, ordinal), order, refund, queries::attempt(order, refund.payment));
    }
}

table! {
    /// Each attempt to pay an order.
    PAYMENTS {
        name: "payments",
        kind: Kind::Public(Scope::PaymentsRead),
        owner: &["order_id"],
        key: &["order_id", "id"],
        indexes: &["(gift_card_id) WHERE gift_card_id IS NOT NULL"],
    }
    fn add_payment(id: PaymentId, order: &Order, attempt: &Attempt) {
        id TEXT = id,
        order_id TEXT = id.order(),
        /// `stripe`, `sandbox`, `manual`, `gift_card`, or the name of a connection, such as `paypal`
        provider TEXT = attempt.provider_name(),
        /// As in the API, such as `authorized`, `captured` or `declined`
        status TEXT = attempt.state.as_str(),
        currency TEXT = order.currency,
        amount INTEGER = attempt.amount,
        authorized INTEGER = attempt.authorized,
        captured INTEGER = attempt.captured,
        /// The provider's id of the payment
        provider_id TEXT = attempt.object.as_ref(),
        gift_card_id TEXT = (attempt.provider == Provider::GiftCard).then_some(&attempt.method),
        failure_code TEXT = attempt.failure.as_ref(),
        created_at TEXT = attempt.created_at,
        updated_at TEXT = attempt.updated_at,
        /// When the shop learned of the capture, or a time on the day that staff gave as `received_on`
        captured_at TEXT = (attempt.captured > 0).then_some(attempt.received_at.unwrap_or(attempt.updated_at)),
        /// The return whose value paid for an exchange. The provider is `manual`, but no money moved
        return_id TEXT = attempt.of_return(),
    }
}

table! {
    /// Refunds of payments.
    REFUNDS {
        name: "refunds",
        kind: Kind::Public(Scope::PaymentsRead),
        owner: &["order_id"],
        key: &["order_id", "id"],
        indexes: &["(gift_card_id) WHERE gift_card_id IS NOT NULL"],
    }
    fn add_refund(id: RefundId, order: &Order, refund: &Refund, payment: Option<&Attempt>) {
        id TEXT = id,
        order_id TEXT = id.order(),
        payment_id TEXT = refund.payment,
        /// `created`, `sending`, `pending`, `succeeded`, `failed`, `canceled` or `unknown`
        status TEXT = json(&refund.state),
        /// As in the API, such as `requested` or `order_canceled`
        cause TEXT = json(&refund.cause),
        /// The reason that staff gave, such as `returned` or `damaged`
        reason TEXT = json(&refund.purpose.as_ref().and_then(|purpose| purpose.reason)),
        currency TEXT = order.currency,
        amount INTEGER = refund.amount,
        /// The provider's id of the refund
        provider_id TEXT = refund.object.as_ref(),
        failure_code TEXT = refund.failure.as_ref(),
        created_at TEXT = refund.created_at,
        updated_at TEXT = refund.updated_at,
        /// `payment`, or where the value went instead: a new `gift_card`, an `exchange`, or a `transfer` by staff
        destination TEXT = match refund.destination {
            None => "payment",
            Some(Destination::GiftCard(_)) => "gift_card",
            Some(Destination::Order(_)) => "exchange",
            Some(Destination::Transfer) => "transfer",
        },
        /// The card that got the refund: a new one, or the one that had paid
        gift_card_id TEXT = match refund.destination {
            None => payment.filter(|it| it.provider == Provider::GiftCard).map(|it| it.method.clone()),
            Some(_) => refund.to_gift_card().map(|card| card.to_string()),
        },
        /// When the value left the shop: `created_at`, also if it failed later. For a manual refund, when staff sent it
        paid_at TEXT = match payment.map(|payment| payment.provider) {
            _ if refund.state == RefundState::Canceled => None,
            Some(Provider::Manual) => (refund.state == RefundState::Succeeded).then_some(refund.updated_at),
            _ => Some(refund.created_at),
        },
    }
}

impl Projected for DisputeLosses {
    const TABLES: &'static [&'static Table] = &[&DISPUTE_LOSSES];

    fn owner(id: &OrderId) -> Vec<Value> {
        vec![id.cell()]
    }

    fn rows(id: &OrderId, losses: &Losses, rows: &mut Rows) {
        for (position, loss) in losses.0.iter().enumerate() {
            add_loss(rows, *id, position, loss);
        }
    }
}

table! {
    /// Money that lost disputes have returned to cardholders.
    DISPUTE_LOSSES {
        name: "dispute_losses",
        kind: Kind::Public(Scope::PaymentsRead),
        owner: &["order_id"],
        key: &["order_id", "position"],
    }
    fn add_loss(id: OrderId, position: usize, loss: &Loss) {
        order_id TEXT = id,
        /// Tells the rows of an order apart
        position INTEGER = position,
        payment_id TEXT = loss.payment,
        /// The provider's id of the dispute
        provider_id TEXT = &loss.object,
        currency TEXT = loss.amount.currency,
        /// Negative if a lost dispute was won after all
        amount INTEGER = loss.amount.amount,
        /// When the shop learned of the decision
        decided_at TEXT = loss.at,
    }
}

impl Projected for GiftCards {
    const TABLES: &'static [&'static Table] = &[&GIFT_CARDS, &GIFT_CARD_KEYS];

    fn owner(id: &GiftCardId) -> Vec<Value> {
        vec![id.cell()]
    }

    fn rows(id: &GiftCardId, card: &GiftCard, rows: &mut Rows) {
        add_gift_card(rows, *id, card);
        add_gift_card_key(rows, *id, card);
    }
}

table! {
    /// Gift cards, without their codes. Their movements are the `payments` and `refunds` with their `gift_card_id`.
    GIFT_CARDS { name: "gift_cards", kind: Kind::Public(Scope::PaymentsRead), owner: &["id"], key: &["id"] }
    fn add_gift_card(id: GiftCardId, card: &GiftCard) {
        id TEXT = id,
        /// The last four characters of the code
        code_ending TEXT = &card.code.ending,
        currency TEXT = card.amount.currency,
        /// The amount that was issued
        amount INTEGER = card.amount.amount,
        balance INTEGER = card.balance.amount,
        /// 1 or 0
        disabled INTEGER = card.is_disabled,
        expires_at TEXT = card.expires_at,
        created_at TEXT = id.created_at(),
        /// The order that bought the card. Null if staff gave it, or if it is the `gift_card_id` of a return
        order_id TEXT = card.purchase.map(|purchase| purchase.order),
        /// The position of the line in that order
        line INTEGER = card.purchase.map(|purchase| purchase.line),
        /// What was taken off the balance because the card's price was refunded or lost in a dispute, or because a restore has discarded the orders that it paid for
        revoked INTEGER = card.taken_back(),
    }
}

impl Projected for GiftCardHistory {
    const TABLES: &'static [&'static Table] = &[&GIFT_CARD_HISTORY];

    fn owner((id, at): &(GiftCardId, Timestamp)) -> Vec<Value> {
        vec![id.cell(), at.cell()]
    }

    fn rows(&(id, at): &(GiftCardId, Timestamp), validity: &Validity, rows: &mut Rows) {
        add_validity(rows, id, at, validity);
    }
}

table! {
    /// One row for each time that a gift card was disabled, renewed or revoked, with what applied until then.
    GIFT_CARD_HISTORY {
        name: "gift_card_history",
        kind: Kind::Public(Scope::PaymentsRead),
        owner: &["gift_card_id", "changed_at"],
        key: &["gift_card_id", "changed_at"],
    }
    fn add_validity(id: GiftCardId, at: Timestamp, validity: &Validity) {
        gift_card_id TEXT = id,
        changed_at TEXT = at,
        /// 1 or 0, before the change
        disabled INTEGER = validity.is_disabled,
        /// Before the change
        expires_at TEXT = validity.expires_at,
        /// In the card's currency, before the change
        revoked INTEGER = validity.revoked,
    }
}
