//! Orders as tables.

use shop::user::Address;
use shopnode_api_types::order::{FulfilmentView, LineView, OrderView};

use crate::subcommands::payment::view::{attempts, refunds};
use crate::subcommands::pricing::breakdown;
use crate::table::{Cell, Table, format_time};

/// Makes a table with one line for each order.
pub fn list(orders: &[OrderView]) -> Table {
    let header = ["NUMBER", "ID", "STATUS", "PAYMENT", "FULFILMENT", "TOTAL", "LINES", "PLACED"];
    let dates = orders.iter().any(|order| order.ships_from.is_some()).then_some("SHIPS FROM");
    let mut table = Table::new(&[&header[..], dates.as_slice()].concat());
    for order in orders {
        let mut row = vec![
            Cell::number(order.number),
            Cell::of(order.id),
            Cell::word(&order.status),
            Cell::word(&order.payment_status),
            fulfilment(order),
            Cell::money(order.total),
            Cell::number(order.lines.len()),
            Cell::time(order.created_at),
        ];
        row.extend(dates.map(|_| Cell::maybe(order.ships_from)));
        table.row(row);
    }
    table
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

/// Makes the tables of one order in full.
pub fn one(order: &OrderView) -> Vec<Table> {
    let address = destination(order.shipping_address.as_ref(), order.pickup_point.as_ref());
    let offline = order.payment_attempt.as_ref().and_then(|attempt| attempt.offline.as_ref());
    let details = Table::details([
        ("number", Cell::number(order.number)),
        ("id", Cell::of(order.id)),
        ("status", Cell::word(&order.status)),
        ("payment", Cell::word(&order.payment_status)),
        ("payment method", Cell::maybe(offline.map(|method| &method.title))),
        ("fulfilment", fulfilment(order)),
        ("return", Cell::word(&order.return_status)),
        ("cancel requested", Cell::text(if order.cancel_requested { "yes" } else { "no" })),
        ("subtotal", Cell::money(order.subtotal)),
        ("discount", Cell::money(order.discount)),
        ("tax", Cell::money(order.tax)),
        ("shipping", Cell::money(order.shipping)),
        ("total", Cell::money(order.total)),
        ("email", Cell::maybe(order.email.as_ref().map(|email| email.reveal()))),
        ("ship to", Cell::maybe(address)),
        ("purchase order", Cell::maybe(order.details.reveal().purchase_order.as_ref())),
        ("note", Cell::maybe(order.details.reveal().note.as_ref())),
        ("customer", Cell::maybe(order.customer_id)),
        ("client", Cell::maybe(order.client_id)),
        ("held until", Cell::maybe(order.held_until.map(format_time))),
        ("pay by", Cell::maybe(order.pay_by.map(format_time))),
        ("placed", Cell::time(order.created_at)),
        ("changed", Cell::time(order.updated_at)),
    ]);
    let mut tables = vec![details, lines(&order.lines)];
    tables.extend(super::fields::of_order(order));
    tables.extend(order.pricing.iter().map(|pricing| breakdown(pricing, order.currency)));
    tables.push(pre_orders(&order.lines));
    tables.extend(order.location_evidence.as_ref().map(|evidence| {
        Table::details([
            ("withdrawal waived", Cell::maybe(order.withdrawal_waived_at.map(format_time))),
            ("billing country", Cell::maybe(evidence.billing_country.as_ref())),
            ("card country", Cell::maybe(evidence.card_country.as_ref())),
        ])
    }));
    tables.push(adjustments(order));
    tables.push(attempts(&order.payment_attempts));
    tables.push(refunds(&order.refunds));
    tables.push(fulfilments(&order.fulfilments));
    tables.retain(|table| !table.is_empty());
    tables
}

/// Makes the tables with the fields that a change may affect.
pub fn changed(order: &OrderView) -> Vec<Table> {
    let mut tables = vec![list(std::slice::from_ref(order)), fulfilments(&order.fulfilments)];
    tables.retain(|table| !table.is_empty());
    tables
}

/// As [`changed`], with the order's lines.
pub fn with_lines(order: &OrderView) -> Vec<Table> {
    vec![list(std::slice::from_ref(order)), lines(&order.lines)]
}

pub fn adjustments(order: &OrderView) -> Table {
    let mut table = Table::new(&["ADJUSTMENT", "LINE", "AMOUNT", "TIME"]);
    for it in &order.adjustments {
        table.row(vec![
            Cell::word(&it.reason),
            Cell::maybe(it.line),
            Cell::money(it.amount),
            Cell::time(it.created_at),
        ]);
    }
    table
}

fn fulfilment(order: &OrderView) -> Cell {
    if order.awaits_prepayment {
        Cell::text("awaits_prepayment")
    } else {
        Cell::word(&order.fulfilment_status)
    }
}

fn lines(lines: &[LineView]) -> Table {
    let header = ["LINE", "SKU", "TITLE", "OPTIONS", "UNITS", "SHIPPED", "CANCELED", "PRICE", "TOTAL"];
    let mut table = Table::new(&header);
    for line in lines {
        table.row(vec![
            Cell::number(line.line),
            Cell::of(&line.sku),
            Cell::text(&line.title),
            Cell::maybe(line.options.as_ref()),
            Cell::number(line.quantity),
            Cell::number(line.shipped),
            Cell::number(line.canceled),
            Cell::money(line.unit_price),
            Cell::money(line.total),
        ]);
    }
    table
}

fn pre_orders(lines: &[LineView]) -> Table {
    let mut table = Table::new(&["PRE-ORDER", "SHIPS FROM"]);
    for line in lines.iter().filter(|line| line.ships_from.is_some()) {
        table.row(vec![Cell::of(&line.sku), Cell::maybe(line.ships_from)]);
    }
    table
}

fn fulfilments(fulfilments: &[FulfilmentView]) -> Table {
    let mut table = Table::new(&["SHIPMENT", "SHIPPED", "DELIVERED", "LINES", "TRACKING"]);
    for fulfilment in fulfilments {
        let lines: Vec<String> =
            fulfilment.lines.iter().map(|line| format!("{} × {}", line.quantity, line.sku)).collect();
        let tracking =
            fulfilment.tracking.as_ref().map(|tracking| format!("{} {}", tracking.carrier, tracking.number));
        table.row(vec![
            Cell::of(fulfilment.id),
            Cell::time(fulfilment.shipped_at),
            Cell::maybe(fulfilment.delivered_at.map(format_time)),
            Cell::text(lines.join(", ")),
            Cell::maybe(tracking),
        ]);
    }
    table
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
