//! Payments and refunds as tables.

use shop::payment::{RefundClass, RefundReason};
use shopnode_api_types::payment::{NextActionView, RefundView};

use crate::table::{Cell, format_money};
use crate::verb::{Layout, View};

pub const ATTEMPTS: Layout = table! {
    "PAYMENT": text("id"),
    "STATUS": word("status"),
    "PROVIDER": text("provider_title") | word("provider"),
    "AMOUNT": money("amount"),
    "CAPTURED": money("captured"),
    "REFUNDED": money("refunded"),
    "FAILURE": text("failure") | dash(),
    "CHANGED": time("updated_at"),
};

pub const REFUNDS: Layout = table! {
    "REFUND": text("id"),
    "STATUS": word("status"),
    "AMOUNT": money("amount"),
    "REASON": word("reason"),
    "PAYMENT": text("payment_id"),
    "FAILURE": text("failure") | dash(),
    "CHANGED": time("updated_at"),
    "ORIGIN": word("origin") | fixed("shop"),
    "FOR": with("", typed!(purpose)),
};

pub const UNMATCHED: Layout = table! {
    "ID": text("id"),
    "PROVIDER": text("connection") | word("provider"),
    "PROVIDER'S ID": text("provider_object"),
    "WHY": word("why"),
    "STATUS": word("status"),
    "AMOUNT": money("amount"),
    "PAYMENT": text("payment_id") | dash(),
    "SEEN": number("seen"),
    "LAST SEEN": time("last_seen_at"),
};

pub const OVERDUE: Layout = table! {
    "ORDER": number("order_number"),
    "AMOUNT": money("amount"),
    "DUE": time("due_at"),
    "DAYS": number("days_overdue"),
    "REMINDERS": number("reminders"),
    "LAST REMINDER": time("reminded_at") | dash(),
};

pub const ONE: View = &[ABOUT, DISPUTES.of("disputes").optional()];

const ABOUT: Layout = details! {
    "id": text("id"),
    "order": text("order_id"),
    "status": word("status"),
    "provider": text("provider_title") | word("provider"),
    "method": text("method") | dash(),
    "capture": word("capture"),
    "amount": money("amount"),
    "authorized": money("authorized"),
    "capture before": time("capture_before") | dash(),
    "captured": money("captured"),
    "refunded": money("refunded"),
    "failure": text("failure") | dash(),
    "next action": with("next_action", typed!(next_action)) | dash(),
    "act until": time("act_until") | dash(),
    "provider's id": text("provider_object") | dash(),
    "transaction": text("transaction_id") | dash(),
    "created": time("created_at"),
    "changed": time("updated_at"),
};

const DISPUTES: Layout = table! {
    "DISPUTE": text("provider_object"),
    "STATUS": word("status"),
    "AMOUNT": money("amount"),
    "REASON": text("reason"),
    "RESPOND BY": time("respond_by") | dash(),
};

fn next_action(action: &NextActionView) -> Cell {
    match action {
        NextActionView::Redirect { url } => Cell::text(format!("the customer opens {}", url.reveal())),
        NextActionView::ProviderLibrary { .. } => {
            Cell::text("the customer continues with the provider's library")
        }
    }
}

fn purpose(refund: &RefundView) -> Cell {
    let purpose = match &refund.purpose {
        _ if refund.unassigned => return Cell::text("unexplained"),
        _ if refund.class == Some(RefundClass::Items) => return Cell::text("items"),
        Some(purpose) => purpose,
        None => return Cell::text("-"),
    };
    let lines = purpose.lines.iter().map(|line| format!("{} × line {}", line.quantity, line.line));
    let rest = match purpose.reason {
        Some(RefundReason::PriceReduction) => "price reduction",
        Some(RefundReason::TaxCorrection) => "tax correction",
        _ => "goodwill",
    };
    let others = [("shipping", purpose.shipping), (rest, purpose.goodwill)];
    let others = others.iter().filter(|(_, part)| part.amount > 0);
    let others = others.map(|(name, part)| format!("{name} {}", format_money(*part)));
    Cell::text(Vec::from_iter(lines.chain(others)).join(", "))
}
