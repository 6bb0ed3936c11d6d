//! Orders that were imported from another system.

use rusqlite::types::Value;
use shop::ids::PastOrderId;
use shop::past_order::{PastLine, PastOrder, PastOrders};
use shop::user::Scope;
use shopnode_api_types::report::TaxGroup;

use super::sales::{pack_products, pack_promotions, pack_taxes};
use crate::ledger::{Entry, Ledger};
use crate::packed::pack;
use crate::record::Projected;
use crate::schema::{Cell, Kind, Rows, Table, json, table};

impl Projected for PastOrders {
    const TABLES: &'static [&'static Table] = &[&PAST_ORDERS, &PAST_ORDER_LINES, &PAST_LEDGER];

    fn owner(id: &PastOrderId) -> Vec<Value> {
        vec![id.cell()]
    }

    fn rows(_: &PastOrderId, order: &PastOrder, rows: &mut Rows) {
        add_order(rows, order);
        order.lines.iter().enumerate().for_each(|(position, line)| add_line(rows, order.id, position, line));
        let Some(Ledger { groups, entries }) = Ledger::of_past(order) else { return };
        let market = [order.total.currency.as_str(), order.country.as_deref().unwrap_or_default()].concat();
        for (position, entry) in entries.iter().enumerate() {
            add_entry(rows, order.id, position, entry, &market, &groups);
        }
    }
}

table! {
    /// Orders that were imported from another system, with the amounts of its export. They are not in `orders`.
    PAST_ORDERS {
        name: "past_orders",
        kind: Kind::Staff(Scope::OrdersRead),
        owner: &["id"],
        key: &["id"],
        indexes: &["(customer_id) WHERE customer_id IS NOT NULL"],
    }
    fn add_order(order: &PastOrder) {
        id TEXT = order.id,
        /// The number in the other system
        number TEXT = &order.number,
        customer_id TEXT = order.customer_id,
        created_at TEXT = order.created_at,
        canceled_at TEXT = order.canceled_at,
        payment_status TEXT = json(&order.payment_status),
        fulfilment_status TEXT = json(&order.fulfilment_status),
        /// Whether the order counts in reports
        is_sale INTEGER = order.is_sale(),
        country TEXT = order.country.as_ref(),
        currency TEXT = order.total.currency,
        discount_code TEXT = order.discount_code.as_ref(),
        discount INTEGER = order.discount.amount,
        /// The lines after discounts
        subtotal INTEGER = order.subtotal.amount,
        shipping INTEGER = order.shipping.amount,
        tax INTEGER = order.tax.amount,
        prices_include_tax INTEGER = order.prices_include_tax,
        total INTEGER = order.total.amount,
        refunded INTEGER = order.refunded.amount,
    }
}

table! {
    /// The lines of past orders.
    PAST_ORDER_LINES {
        name: "past_order_lines",
        kind: Kind::Staff(Scope::OrdersRead),
        owner: &["order_id"],
        key: &["order_id", "line"],
    }
    fn add_line(id: PastOrderId, position: usize, line: &PastLine) {
        order_id TEXT = id,
        /// From 0
        line INTEGER = position,
        title TEXT = &line.title,
        sku TEXT = line.sku.as_ref(),
        /// The product that had the SKU at the time of the import
        product_id TEXT = line.product_id,
        quantity INTEGER = line.quantity,
        currency TEXT = line.unit_price.currency,
        unit_price INTEGER = line.unit_price.amount,
    }
}

table! {
    /// As `ledger`.
    PAST_LEDGER { name: "past_ledger", owner: &["order_id"], key: &["order_id", "entry"], indexes: &["(at)"] }
    fn add_entry(id: PastOrderId, position: usize, entry: &Entry<'_>, market: &str, groups: &[TaxGroup]) {
        order_id TEXT = id,
        entry INTEGER = position,
        at INTEGER = entry.at.millis(),
        figures BLOB = pack([(market, entry.figures.values())]),
        products BLOB = pack_products(entry),
        taxes BLOB = pack_taxes(entry, groups),
        promotions BLOB = pack_promotions(entry),
    }
}
