//! `shopctl withdrawal`: shows declarations of withdrawal, and decides on them.

use shop::ids::{OrderId, WithdrawalId};
use shop::withdrawal::Resolution;
use shopnode_api_types::Reference;
use shopnode_api_types::withdrawal::WithdrawnLine;
use shopnode_operations as op;

use super::input::word;
use crate::paging::PAGING;
use crate::verb::{Arguments, Layout, Verb};

const WITHDRAWAL: Arguments = arguments! {
    /// Withdrawal id
    id: WithdrawalId => path,
};

pub const NOUN: Verb = noun! {
    /// Handle customers' withdrawals from their contracts
    "withdrawal":

    /// List withdrawals, newest first
    "list"(
        /// Only those that are not resolved, oldest first
        --open: bool [Sends("open")] => "status",
        ..PAGING,
    ) => list(op::ListWithdrawals, &LIST);
    /// Show one withdrawal
    "get"(..WITHDRAWAL) => read(op::GetWithdrawal).shows(&[ONE]);
    /// Match a withdrawal to an order: shipped units become a return, and the others are held back
    "accept"(
        ..WITHDRAWAL,
        /// Order number or id (default: the order that it names)
        --order: Option<Reference<OrderId>> => "order",
        /// Withdrawn units, by the line's index from 0; repeatable (default: as declared)
        --line "LINE=QUANTITY": Vec<WithdrawnLine> = units => "lines",
    ) => change(op::AcceptWithdrawal).says("accepted withdrawal {$id}");
    /// Cancel and refund the withdrawn units that have not shipped
    "cancel-items"(..WITHDRAWAL) => change(op::CancelWithdrawnItems)
        .with_empty_body()
        .says("canceled the unshipped units of {$id}");
    /// Record that the withdrawn units had already left, and open a return for them
    "ship-items"(..WITHDRAWAL) => change(op::ShipWithdrawnItems)
        .with_empty_body()
        .says("opened a return for {$id}");
    /// End a withdrawal by hand, so that its order can ship again
    "resolve"(
        ..WITHDRAWAL,
        /// settled, declined (no right to withdraw) or dismissed (a duplicate or spam)
        resolution: Resolution = word => "resolution",
        /// The reason, for colleagues; required to decline
        --note: Option<String> => "note",
    ) => change(op::ResolveWithdrawal).says("resolved withdrawal {$id}");
};

const LIST: Layout = table! {
    "ID": text("id"),
    "STATUS": word("status"),
    "ORDER": text("order_number") | dash(),
    "NAME": text("declaration.name") | dash(),
    "DECLARED": time("declared_at"),
    "REFUND BY": time("refund_by"),
};

const ONE: Layout = details! {
    "id": text("id"),
    "status": word("status"),
    "declared": time("declared_at"),
    "refund by": time("refund_by"),
    "name": text("declaration.name") | omit(),
    "email": text("declaration.email") | omit(),
    "contract": text("declaration.contract") | omit(),
    "items": text("declaration.items")
        | list("declaration.lines").optional().item("{line}={quantity}").joined_by(" ")
        | present("declaration", "the whole order")
        | omit(),
    "order": text("order_number") | dash(),
    "proof": word("proof") | omit(),
    "period": flag("seems_late", "seems over") | omit(),
    "buyer": flag("seems_business", "may be a business").optional() | omit(),
    "goods": flag("seems_personalized", "may be personalized").optional() | omit(),
    "to cancel": list("to_cancel").item("{line}={quantity}").joined_by(" ") | omit(),
    "would refund": money("cancel_refund") | omit(),
    "would wait": money("cancel_payout.waiting") | omit(),
    "return": each("return_ids"),
    "resolution": word("resolution") | omit(),
    "note": text("note") | omit(),
};

fn units(text: &str) -> Result<WithdrawnLine, &'static str> {
    let read = |(line, quantity): (&str, &str)| {
        Some(WithdrawnLine { line: line.parse().ok()?, quantity: quantity.parse().ok()? })
    };
    text.split_once('=').and_then(read).ok_or("expected a line's index and a quantity, such as 0=2")
}
