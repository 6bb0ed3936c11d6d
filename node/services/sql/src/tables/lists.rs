//! What the lists for staff find orders, customers and products by.

use std::collections::BTreeSet;

use shop::catalog::Product;
use shop::ids::OrderId;
use shop::order::{Order, Status};
use shop::payment::{Attempt, Warning, has_failed_refund, is_to_send};
use shop::user::{self, Address};
use shopnode_api_types::order::RefundFilter;

use crate::lists::held::HELD_BY_RESTORE;
use crate::lists::tokens::{INDEX, Tokens};
use crate::schema::{Rows, table};
use crate::words::compact;

pub(super) const VOCABULARIES: &str = "
    CREATE VIRTUAL TABLE order_terms USING fts5vocab(order_words, instance);
    CREATE VIRTUAL TABLE customer_terms USING fts5vocab(customer_words, instance);
    CREATE VIRTUAL TABLE admin_product_terms USING fts5vocab(admin_product_words, instance);";

table! {
    /// What stays the same in an order's life. Changing a row with personal words is slow.
    ORDER_WORDS { name: "order_words", kind: INDEX }
    fn add_order_words(tokens: &Tokens) {
        words TEXT [CustomersRead] = tokens.finish(),
    }
}

table! {
    /// What an order gets later, if at all: tracking numbers, providers' ids, recipients of gift cards, and payments that need attention.
    ORDER_MARKS { name: "order_marks", owner: &["order_id"], key: &["order_id", "mark"], indexes: &["(mark, number)"] }
    fn add_mark(id: OrderId, order: &Order, mark: String) {
        order_id TEXT = id,
        mark TEXT = mark,
        number INTEGER = order.number,
    }
}

table! {
    CUSTOMER_WORDS { name: "customer_words", kind: INDEX }
    fn add_customer_words(tokens: &Tokens) {
        words TEXT [CustomersRead] = tokens.finish(),
    }
}

table! {
    /// Products of every status.
    ADMIN_PRODUCT_WORDS { name: "admin_product_words", kind: INDEX }
    fn add_product_words(tokens: &Tokens) {
        words TEXT = tokens.finish(),
    }
}

/// The mark of an open order that cannot be shipped yet.
pub(crate) const ON_HOLD: &str = "on hold";
/// The mark of an open order that is paid with test money.
pub(crate) const OPEN_TEST: &str = "open test";
/// The mark of an order with a lost dispute, whose return has paid for an exchange.
pub(crate) const LOST_AFTER_EXCHANGE: &str = "lost after exchange";
pub(crate) const PAYMENT_PROBLEM: &str = "payment problem";

pub(crate) fn refund_mark(refund: RefundFilter) -> &'static str {
    match refund {
        RefundFilter::Failed => "refund failed",
        RefundFilter::ToSend => "refund to send",
        RefundFilter::Waiting => "refund waiting",
    }
}

pub(crate) fn tracking_mark(number: &str) -> Option<String> {
    Some(compact(number)).filter(|number| !number.is_empty()).map(|number| format!("tracking {number}"))
}

/// The mark of an order with a payment, a refund or a dispute that has this id at its provider.
pub(crate) fn provider_mark(id: &str) -> String {
    format!("provider {}", id.to_ascii_lowercase())
}

/// The mark of an order with a gift card for this address. It is a hash, because the table is not purged of personal data.
pub(crate) fn recipient_mark(email: &str) -> String {
    format!("recipient {:016x}", xxhash_rust::xxh3::xxh3_64(user::ascii_email(email).as_bytes()))
}

pub(super) fn index_order(rows: &mut Rows, id: OrderId, order: &Order) {
    let mut tokens = Tokens::default();
    order.lines.iter().for_each(|line| tokens.code(line.sku.as_str()));
    if let Some(personal) = order.personal.as_ref().map(|personal| personal.reveal()) {
        tokens.email(&personal.email);
        let home = personal.billing_address.as_ref().or(personal.shipping_address.as_ref());
        // Reading a phone number is slow, and an order often has the same one three times.
        let is_other = |phone: &&str| home.is_none_or(|home| home.phone.as_deref() != Some(*phone));
        add_phone(&mut tokens, personal.phone.as_deref().filter(is_other), home);
        personal.details.company.iter().for_each(|company| tokens.text(company));
        let billing = personal
            .billing_address
            .as_ref()
            .filter(|_| personal.billing_address != personal.shipping_address);
        for address in personal.shipping_address.iter().chain(billing) {
            add_address(&mut tokens, address);
        }
    }
    add_order_words(rows, &tokens);

    let tracked = order.fulfilments.iter().filter_map(|fulfilment| fulfilment.tracking.as_ref());
    let mut marks: BTreeSet<_> = tracked.filter_map(|tracking| tracking_mark(&tracking.number)).collect();
    let recipients = order.personal.iter().flat_map(|personal| personal.reveal().recipients.values());
    marks.extend(recipients.filter_map(|recipient| recipient.email.as_deref()).map(recipient_mark));
    for attempt in &order.attempts {
        // Most pages that were not paid are abandoned, and nobody asks for them.
        marks.extend(
            attempt
                .object
                .as_deref()
                .filter(|_| attempt.authorized > 0 || attempt.is_clearing())
                .map(provider_mark),
        );
        marks.extend(attempt.transaction().map(|transaction| provider_mark(&transaction.id)));
        marks.extend(attempt.disputes.iter().map(|dispute| provider_mark(&dispute.object)));
    }
    marks.extend(order.refunds.iter().filter_map(|refund| refund.object.as_deref()).map(provider_mark));
    let failed = has_failed_refund(order);
    let to_send = order.refunds.iter().any(|refund| is_to_send(order, refund));
    let waits = order.account.is_some() && order.open_balance().is_some_and(|balance| balance.is_waiting());
    let is_problem = |warning: &Warning| match warning {
        Warning::Disputed { dispute, .. } => dispute.status.is_open(),
        Warning::AuthorizationEnded { .. } => true,
        Warning::NotCaptured { .. } | Warning::BalanceDue { .. } | Warning::Refunded { .. } => false,
    };
    let awaits_only_gift_cards = order.all_goods_shipped() && !order.all_shipped();
    let is_held = order.cancel_wanted
        || order.restore_hold.is_some()
        || order.awaits_prepayment()
        || order.lacks_payment(id)
        || awaits_only_gift_cards
        || order.has_refunded_goods_left();
    let is_lost = order.disputes().any(|dispute| dispute.status.is_lost());
    let has_exchange =
        order.returns.iter().filter_map(|one| one.settlement.as_ref()).any(|it| it.exchange.is_some());
    let states = [
        (LOST_AFTER_EXCHANGE, is_lost && has_exchange),
        (HELD_BY_RESTORE, order.restore_hold.is_some()),
        (refund_mark(RefundFilter::Failed), failed),
        (refund_mark(RefundFilter::ToSend), to_send),
        (refund_mark(RefundFilter::Waiting), waits),
        (PAYMENT_PROBLEM, failed || to_send || waits || Warning::all(id, order).iter().any(is_problem)),
        (PAYMENT_PROBLEM, order.attempts.iter().any(Attempt::awaits_merchant)),
        (ON_HOLD, order.status == Status::Open && is_held),
        (OPEN_TEST, order.status == Status::Open && order.is_test()),
    ];
    marks.extend(states.into_iter().filter(|(_, applies)| *applies).map(|(mark, _)| mark.to_owned()));
    marks.into_iter().for_each(|mark| add_mark(rows, id, order, mark));
}

/// An erased customer keeps a row without tokens.
pub(super) fn index_customer(rows: &mut Rows, personal: Option<&user::Personal>) {
    let mut tokens = Tokens::default();
    if let Some(personal) = personal {
        tokens.email(&personal.email);
        add_phone(&mut tokens, personal.phone.as_deref(), personal.addresses.first());
        personal.name.iter().chain(&personal.details.company).for_each(|name| tokens.text(name));
        personal.addresses.iter().for_each(|address| add_address(&mut tokens, address));
    }
    add_customer_words(rows, &tokens);
}

pub(super) fn index_product(rows: &mut Rows, product: &Product) {
    let mut tokens = Tokens::default();
    tokens.text(&product.title);
    for variant in &product.variants {
        tokens.code(variant.sku.as_str());
        variant.details.barcode.iter().for_each(|barcode| tokens.code(barcode));
    }
    add_product_words(rows, &tokens);
}

fn add_address(tokens: &mut Tokens, address: &Address) {
    tokens.text(&address.name);
    address.company.iter().for_each(|company| tokens.text(company));
    address.postal_code.iter().for_each(|code| tokens.code(code));
    add_phone(tokens, address.phone.as_deref(), Some(address));
}

fn add_phone(tokens: &mut Tokens, phone: Option<&str>, home: Option<&Address>) {
    if let Some(phone) = phone {
        tokens.phone(phone, home.map(|address| address.country.as_str()));
    }
}
