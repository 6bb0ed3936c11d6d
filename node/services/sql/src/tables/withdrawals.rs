//! Withdrawals, without what was declared in them.

use rusqlite::types::Value;
use shop::calendar::Calendar;
use shop::ids::WithdrawalId;
use shop::user::Scope;
use shop::withdrawal::{Withdrawal, Withdrawals};

use crate::record::Projected;
use crate::schema::{Cell, Kind, Rows, Table, json, table};

impl Projected for Withdrawals {
    const TABLES: &'static [&'static Table] = &[&WITHDRAWALS];

    fn owner(id: &WithdrawalId) -> Vec<Value> {
        vec![id.cell()]
    }

    fn rows(id: &WithdrawalId, withdrawal: &Withdrawal, rows: &mut Rows) {
        add_withdrawal(rows, *id, withdrawal);
    }
}

table! {
    /// Withdrawals from a contract, without the names, addresses and texts in them.
    WITHDRAWALS { name: "withdrawals", kind: Kind::Staff(Scope::OrdersRead), owner: &["id"], key: &["id"] }
    fn add_withdrawal(id: WithdrawalId, withdrawal: &Withdrawal) {
        id TEXT = id,
        /// The order that it names, if there is one
        order_id TEXT = withdrawal.order.map(|(order, _)| order),
        /// What connects it to the order: `email`, `credentials`, `staff`, or only the `number`
        proof TEXT = json(&withdrawal.order.map(|(_, proof)| proof)),
        /// The returns for its shipped units, as a JSON array of their ids
        return_ids TEXT = json(&withdrawal.returns),
        /// `settled`, `declined` or `dismissed`. Null while it is open
        resolution TEXT = json(&withdrawal.resolved.as_ref().map(|resolved| resolved.resolution)),
        declared_at TEXT = id.created_at(),
        /// The legal deadline for the refund, counted in UTC
        refund_by TEXT = shop::withdrawal::refund_by(&Calendar::default(), id.created_at()),
        resolved_at TEXT = withdrawal.resolved.as_ref().map(|resolved| resolved.at),
    }
}
