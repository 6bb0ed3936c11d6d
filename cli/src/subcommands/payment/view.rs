//! Payments and refunds as tables.

use shop::payment::RefundReason;
use shopnode_api_types::payment::{
    AttemptView, NextActionView, OverdueView, PurposeView, RefundView, UnmatchedView,
};

use crate::table::{Cell, Table, format_money, format_time};

/// Makes a table with one line for each attempt.
pub fn attempts(attempts: &[AttemptView]) -> Table {
    let header = ["PAYMENT", "STATUS", "PROVIDER", "AMOUNT", "CAPTURED", "REFUNDED", "FAILURE", "CHANGED"];
    let mut table = Table::new(&header);
    for attempt in attempts {
        table.row(vec![
            Cell::of(attempt.id),
            Cell::word(&attempt.status),
            provider(attempt),
            Cell::money(attempt.amount),
            Cell::money(attempt.captured),
            Cell::money(attempt.refunded),
            Cell::maybe(attempt.failure.as_ref()),
            Cell::time(attempt.updated_at),
        ]);
    }
    table
}

/// Makes a table with one line for each refund.
pub fn refunds(refunds: &[RefundView]) -> Table {
    let mut table = Table::new(&[
        "REFUND", "STATUS", "AMOUNT", "REASON", "PAYMENT", "FAILURE", "CHANGED", "ORIGIN", "FOR",
    ]);
    for refund in refunds {
        table.row(vec![
            Cell::of(refund.id),
            Cell::word(&refund.status),
            Cell::money(refund.amount),
            Cell::word(&refund.reason),
            Cell::of(refund.payment_id),
            Cell::maybe(refund.failure.as_ref()),
            Cell::time(refund.updated_at),
            Cell::word(&refund.origin),
            Cell::maybe(refund.purpose.as_ref().map(purpose)),
        ]);
    }
    table
}

fn purpose(purpose: &PurposeView) -> String {
    let lines = purpose.lines.iter().map(|line| format!("{} × line {}", line.quantity, line.line));
    let rest = match purpose.reason {
        Some(RefundReason::PriceReduction) => "price reduction",
        Some(RefundReason::TaxCorrection) => "tax correction",
        _ => "goodwill",
    };
    let others = [("shipping", purpose.shipping), (rest, purpose.goodwill)];
    let others = others.iter().filter(|(_, part)| part.amount > 0);
    lines
        .chain(others.map(|(name, part)| format!("{name} {}", format_money(*part))))
        .collect::<Vec<_>>()
        .join(", ")
}

fn disputes(attempt: &AttemptView) -> Table {
    let mut table = Table::new(&["DISPUTE", "STATUS", "AMOUNT", "REASON", "RESPOND BY"]);
    for dispute in &attempt.disputes {
        table.row(vec![
            Cell::text(&dispute.provider_object),
            Cell::word(&dispute.status),
            Cell::money(dispute.amount),
            Cell::text(&dispute.reason),
            Cell::maybe(dispute.respond_by.map(format_time)),
        ]);
    }
    table
}

/// Makes a table with one line for each object that belongs to no order.
pub fn unmatched(objects: &[UnmatchedView]) -> Table {
    let header =
        ["ID", "PROVIDER", "PROVIDER'S ID", "WHY", "STATUS", "AMOUNT", "PAYMENT", "SEEN", "LAST SEEN"];
    let mut table = Table::new(&header);
    for object in objects {
        table.row(vec![
            Cell::of(object.id),
            object
                .connection
                .as_ref()
                .map_or_else(|| Cell::word(&object.provider), |name| Cell::text(name.as_str())),
            Cell::text(&object.provider_object),
            Cell::word(&object.why),
            Cell::state(&object.status),
            Cell::money(object.amount),
            Cell::maybe(object.payment_id),
            Cell::number(object.seen),
            Cell::time(object.last_seen_at),
        ]);
    }
    table
}

/// Makes a table with one line for each overdue order.
pub fn overdue(orders: &[OverdueView]) -> Table {
    let mut table = Table::new(&["ORDER", "AMOUNT", "DUE", "DAYS", "REMINDERS", "LAST REMINDER"]);
    for order in orders {
        table.row(vec![
            Cell::number(order.order_number),
            Cell::money(order.amount),
            Cell::time(order.due_at),
            Cell::number(order.days_overdue),
            Cell::number(order.reminders),
            Cell::maybe(order.reminded_at.map(format_time)),
        ]);
    }
    table
}

/// Makes the table of one attempt in full.
pub fn one(attempt: &AttemptView) -> Vec<Table> {
    let next_action = attempt.next_action.as_ref().map(|action| match action {
        NextActionView::Redirect { url } => format!("the customer opens {}", url.reveal()),
        NextActionView::ProviderLibrary { .. } => "the customer continues with the provider's library".into(),
    });
    let details = Table::details([
        ("id", Cell::of(attempt.id)),
        ("order", Cell::of(attempt.order_id)),
        ("status", Cell::word(&attempt.status)),
        ("provider", provider(attempt)),
        ("method", Cell::maybe(attempt.method.as_ref())),
        ("capture", Cell::word(&attempt.capture)),
        ("amount", Cell::money(attempt.amount)),
        ("authorized", Cell::money(attempt.authorized)),
        ("capture before", Cell::maybe(attempt.capture_before.map(format_time))),
        ("captured", Cell::money(attempt.captured)),
        ("refunded", Cell::money(attempt.refunded)),
        ("failure", Cell::maybe(attempt.failure.as_ref())),
        ("next action", Cell::maybe(next_action)),
        ("act until", Cell::maybe(attempt.act_until.map(format_time))),
        ("provider's id", Cell::maybe(attempt.provider_object.as_ref())),
        ("transaction", Cell::maybe(attempt.transaction_id.as_ref())),
        ("created", Cell::time(attempt.created_at)),
        ("changed", Cell::time(attempt.updated_at)),
    ]);
    [details, disputes(attempt)].into_iter().filter(|table| !table.is_empty()).collect()
}

fn provider(attempt: &AttemptView) -> Cell {
    attempt
        .provider_title
        .as_ref()
        .map_or_else(|| Cell::word(&attempt.provider), |title| Cell::text(title.as_str()))
}
