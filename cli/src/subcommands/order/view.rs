//! Orders as tables.

use shop::user::Address;
use shopnode_api_types::order::{LineView, OrderView};

use crate::subcommands::payment::view::{ATTEMPTS, REFUNDS};
use crate::subcommands::pricing::breakdown;
use crate::table::{Cell, Table, format_time};
use crate::verb::{Layout, View};

pub const ONE: View = &[
    DETAILS,
    LINES.of("lines").unless_empty(),
    Layout::with(typed!(super::fields::of_order)).unless_empty(),
    Layout::several(typed!(pricing)).unless_empty(),
    Layout::with(typed!(pre_orders)).of("lines").unless_empty(),
    Layout::several(typed!(evidence)),
    ADJUSTMENTS,
    ATTEMPTS.of("payment_attempts").unless_empty(),
    REFUNDS.of("refunds").unless_empty(),
    SHIPMENTS.of("fulfilments").unless_empty(),
];
/// What a change may affect.
pub const CHANGED: View = &[LIST, SHIPMENTS.of("fulfilments").unless_empty()];
pub const WITH_LINES: View = &[LIST, LINES.of("lines")];

pub const LIST: Layout = table! {
    "NUMBER": number("number"),
    "ID": text("id"),
    "STATUS": word("status"),
    "PAYMENT": word("payment_status"),
    "FULFILMENT": flag("awaits_prepayment", "awaits_prepayment").optional() | word("fulfilment_status"),
    "TOTAL": money("total"),
    "LINES": count("lines"),
    "PLACED": time("created_at"),
    "SHIPS FROM": text("ships_from") | omit(),
};

const DETAILS: Layout = details! {
    "number": number("number"),
    "id": text("id"),
    "status": word("status"),
    "payment": word("payment_status"),
    "payment method": text("payment_attempt.offline.title") | dash(),
    "fulfilment": flag("awaits_prepayment", "awaits_prepayment").optional() | word("fulfilment_status"),
    "return": word("return_status"),
    "cancel requested": yes_no("cancel_requested"),
    "subtotal": money("subtotal"),
    "discount": money("discount"),
    "tax": money("tax"),
    "shipping": money("shipping"),
    "total": money("total"),
    "owed": unless_zero("balance.owed") | omit(),
    "waiting": unless_zero("balance.waiting") | omit(),
    "unexplained": unless_zero("balance.unexplained") | omit(),
    "disputed": unless_zero("balance.disputed") | omit(),
    "email": text("email") | dash(),
    "ship to": with("", typed!(ship_to)),
    "purchase order": text("details.purchase_order") | dash(),
    "note": text("details.note") | dash(),
    "customer": text("customer_id") | dash(),
    "client": text("client_id") | dash(),
    "held until": time("held_until") | dash(),
    "pay by": time("pay_by") | dash(),
    "placed": time("created_at"),
    "changed": time("updated_at"),
};

const LINES: Layout = table! {
    "LINE": number("line"),
    "SKU": text("sku"),
    "TITLE": text("title"),
    "OPTIONS": text("options") | dash(),
    "UNITS": number("quantity"),
    "SHIPPED": number("shipped"),
    "CANCELED": number("canceled"),
    "PRICE": money("unit_price"),
    "TOTAL": money("total"),
};

pub const ADJUSTMENTS: Layout = table! {
    "ADJUSTMENT": word("reason"),
    "LINE": text("line") | dash(),
    "AMOUNT": money("amount"),
    "TIME": time("created_at"),
}
.of("adjustments")
.optional();

const SHIPMENTS: Layout = table! {
    "SHIPMENT": text("id"),
    "SHIPPED": time("shipped_at"),
    "DELIVERED": time("delivered_at") | dash(),
    "LINES": list("lines").item("{quantity} × {sku}"),
    "TRACKING": template("{tracking.carrier} {tracking.number}") | dash(),
};

fn ship_to(order: &OrderView) -> Cell {
    Cell::maybe(destination(order.shipping_address.as_ref(), order.pickup_point.as_ref()))
}

/// Says where a parcel goes.
pub fn destination(
    address: Option<&shop::Private<shop::user::Address>>,
    point: Option<&shop::Private<Box<shop::order::PickupPoint>>>,
) -> Option<String> {
    let address = address?.reveal();
    let Some(shop::Private(point)) = point else { return Some(address_line(address)) };
    let number =
        point.post_number.as_ref().map(|number| format!(" (post number {number})")).unwrap_or_default();
    Some(format!("{}{number} at the pickup point {point}", address.name))
}

fn pricing(order: &OrderView) -> Vec<Table> {
    order.pricing.iter().map(|pricing| breakdown(pricing, order.currency)).collect()
}

fn pre_orders(lines: &[LineView]) -> Table {
    let mut table = Table::new(&["PRE-ORDER", "SHIPS FROM"]);
    for line in lines.iter().filter(|line| line.ships_from.is_some()) {
        table.row(vec![Cell::of(&line.sku), Cell::maybe(line.ships_from)]);
    }
    table
}

fn evidence(order: &OrderView) -> Vec<Table> {
    Vec::from_iter(order.location_evidence.as_ref().map(|evidence| {
        Table::details([
            ("withdrawal waived", Cell::maybe(order.withdrawal_waived_at.map(format_time))),
            ("billing country", Cell::maybe(evidence.billing_country.as_ref())),
            ("card country", Cell::maybe(evidence.card_country.as_ref())),
        ])
    }))
}

pub fn address_line(address: &Address) -> String {
    let code_and_city = match &address.postal_code {
        Some(code) => format!("{code} {}", address.city),
        None => address.city.clone(),
    };
    let parts = [
        Some(address.name.clone()),
        address.company.clone(),
        Some(address.line1.clone()),
        address.line2.clone(),
        address.district.clone(),
        Some(code_and_city),
        address.region.clone(),
        Some(address.country.clone()),
    ];
    parts.into_iter().flatten().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(", ")
}
