//! Payments, refunds and gift cards.

use rusqlite::types::Value;
use shop::ids::{GiftCardId, OrderId, PaymentId, RefundId};
use shop::order::Order;
use shop::payment::gift_card::{GiftCard, GiftCards};
use shop::payment::{Attempt, Provider, Refund};
use shop::user::Scope;

use crate::record::Projected;
use crate::schema::{Cell, Kind, Rows, Table, json, table};

pub(super) fn add_all(rows: &mut Rows, id: OrderId, order: &Order) {
    for (ordinal, attempt) in (1..=u8::MAX).zip(&order.attempts) {
        add_payment(rows, PaymentId::of(id, ordinal), order, attempt);
    }
    for (ordinal, refund) in (1..=u8::MAX).zip(&order.refunds) {
        add_refund(rows, RefundId::of(id, ordinal), order, refund);
    }
}

table! {
    /// Each attempt to pay an order.
    PAYMENTS { name: "payments", kind: Kind::Public(Scope::PaymentsRead), owner: &["order_id"], key: &["order_id", "id"] }
    fn add_payment(id: PaymentId, order: &Order, attempt: &Attempt) {
        id TEXT = id,
        order_id TEXT = id.order(),
        /// `stripe`, `sandbox`, `manual` or `gift_card`
        provider TEXT = attempt.provider.as_str(),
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
    }
}

table! {
    /// Refunds of payments.
    REFUNDS { name: "refunds", kind: Kind::Public(Scope::PaymentsRead), owner: &["order_id"], key: &["order_id", "id"] }
    fn add_refund(id: RefundId, order: &Order, refund: &Refund) {
        id TEXT = id,
        order_id TEXT = id.order(),
        payment_id TEXT = refund.payment,
        /// `created`, `sending`, `pending`, `succeeded`, `failed` or `unknown`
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
    }
}

impl Projected for GiftCards {
    const TABLES: &'static [&'static Table] = &[&GIFT_CARDS];

    fn owner(id: &GiftCardId) -> Vec<Value> {
        vec![id.cell()]
    }

    fn rows(id: &GiftCardId, card: &GiftCard, rows: &mut Rows) {
        add_gift_card(rows, *id, card);
    }
}

table! {
    /// Gift cards, without their codes.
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
    }
}
