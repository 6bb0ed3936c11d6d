//! Returns, without what customers and staff wrote on them.

use shop::ids::{OrderId, ReturnId};
use shop::order::Order;
use shop::payment::{Refund, RefundState};
use shop::returns::{Line, Return, Settlement, number};
use shop::user::Scope;

use crate::schema::{Kind, Rows, json, table};

pub(super) fn add_all(rows: &mut Rows, id: OrderId, order: &Order) {
    for (id, one) in order.returns_with_ids(id) {
        add_return(rows, id, order, one, one.settlement.as_ref());
        for line in &one.lines {
            add_line(rows, id, order, line);
        }
    }
}

fn refunded(order: &Order, settlement: &Settlement) -> i64 {
    let refunds = settlement.refunds.clone().filter_map(|position| order.refunds.get(usize::from(position)));
    let counts = |refund: &&Refund| refund.state != RefundState::Failed;
    refunds.filter(counts).map(|refund| refund.amount).sum()
}

table! {
    /// Returns and exchanges. The amounts are null until a return is settled.
    RETURNS { name: "returns", kind: Kind::Public(Scope::OrdersRead), owner: &["order_id"], key: &["order_id", "id"] }
    fn add_return(id: ReturnId, order: &Order, one: &Return, settlement: Option<&Settlement>) {
        id TEXT = id,
        order_id TEXT = id.order(),
        /// Such as `1042-R1`
        number TEXT = number(order.number, id),
        /// `requested`, `approved`, `received`, `closed`, `rejected` or `canceled`
        status TEXT = one.status.as_str(),
        /// `customer`, `staff` or `withdrawal`
        origin TEXT = json(&one.origin),
        currency TEXT = order.currency,
        /// The sum of its refunds that have not failed, also those to a gift card or an exchange
        refunded INTEGER = settlement.map(|settlement| refunded(order, settlement)),
        /// What it took off the amount that was due, on an unpaid order
        credited INTEGER = settlement.map(|settlement| settlement.credit.total()),
        /// What the shop kept for a loss of value, or as a fee
        deduction INTEGER = settlement.map(|settlement| settlement.deduction),
        /// The gift card that was issued for the refund
        gift_card_id TEXT = settlement.and_then(|settlement| settlement.gift_card),
        /// The new order of an exchange
        exchange_order_id TEXT = settlement.and_then(|settlement| settlement.exchange),
        /// When the customer withdrew from the contract
        withdrawn_at TEXT = one.withdrawn_at,
        created_at TEXT = one.created_at,
        received_at TEXT = one.received_at,
        settled_at TEXT = settlement.map(|settlement| settlement.at),
        updated_at TEXT = one.updated_at,
    }
}

table! {
    /// The lines of returns.
    RETURN_LINES {
        name: "return_lines",
        kind: Kind::Public(Scope::OrdersRead),
        owner: &["order_id"],
        key: &["order_id", "return_id", "line"],
    }
    fn add_line(id: ReturnId, order: &Order, line: &Line) {
        order_id TEXT = id.order(),
        return_id TEXT = id,
        /// The position in the order, as in `order_lines`
        line INTEGER = line.line,
        sku TEXT = order.lines.get(usize::from(line.line)).map(|line| &line.sku),
        /// The units that were announced
        quantity INTEGER = line.quantity,
        received INTEGER = line.received,
        restocked INTEGER = line.restocked,
        /// Such as `too_small`, `changed_mind` or `damaged`
        reason TEXT = json(&line.reason),
    }
}
