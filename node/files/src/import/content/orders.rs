//! Past orders, from Shopify's export (<https://help.shopify.com/en/manual/fulfillment/managing-orders/exporting-orders>).
//!
//! Each line has a row, and one of an order's rows has its totals.

use sha2::{Digest, Sha256};
use shop::ids::PastOrderId;
use shop::past_order::{
    self, Buyer, PastFulfilment, PastLine, PastOrder, PastOrders, PastPayment, PutPastOrders,
};
use shop::user::normalize_email;
use shop::{Command, Currency, Money, Private, Timestamp, catalog, input};
use storage::{Fault, Read, View};

use super::table::{Column, Item, Row};
use super::{ContentFile, Plan, Step};
use crate::import::{minor_units, units};

const NUMBER: Column = &["Name"];
const CREATED_AT: Column = &["Created at"];
const PAYMENT: Column = &["Financial Status"];
const CURRENCY: Column = &["Currency"];
const SUBTOTAL: Column = &["Subtotal"];
const TAX: Column = &["Taxes"];
const TOTAL: Column = &["Total"];
const TITLE: Column = &["Lineitem name"];
const QUANTITY: Column = &["Lineitem quantity"];
const PRICE: Column = &["Lineitem price"];
const SKU: Column = &["Lineitem sku"];
const EMAIL: Column = &["Email"];
const FULFILMENT: Column = &["Fulfillment Status"];
const SHIPPING: Column = &["Shipping"];
const DISCOUNT: Column = &["Discount Amount"];
const CODE: Column = &["Discount Code"];
const REFUNDED: Column = &["Refunded Amount"];
const CANCELED_AT: Column = &["Cancelled at"];
const BUYER: Column = &["Billing Name"];
const SHIP_TO: Column = &["Shipping Country"];
const BILL_TO: Column = &["Billing Country"];
pub(super) const COLUMNS: [Column; 21] = [
    NUMBER,
    CREATED_AT,
    PAYMENT,
    CURRENCY,
    SUBTOTAL,
    TAX,
    TOTAL,
    TITLE,
    QUANTITY,
    PRICE,
    SKU,
    EMAIL,
    FULFILMENT,
    SHIPPING,
    DISCOUNT,
    CODE,
    REFUNDED,
    CANCELED_AT,
    BUYER,
    SHIP_TO,
    BILL_TO,
];
pub(super) const REQUIRED: usize = 10;
/// The most lines of an order, and of a command.
const MAX_LINES: usize = 500;
const MAX_QUANTITY: i64 = 1_000_000;

/// The line of the file, the column and the cause.
type Failure = (u32, Column, String);

pub(super) fn plan(file: &ContentFile, view: &View<'_>, item: &Item, plan: &mut Plan) -> Result<(), Fault> {
    let (row, mut order) = match read(file, item) {
        Ok(read) => read,
        Err((line, column, detail)) => {
            plan.notes.fail(line, file.name(column), detail);
            return Ok(());
        }
    };
    let known = view.get::<PastOrders>(&order.id)?;
    for (position, line) in order.lines.iter_mut().enumerate() {
        let sku = line.sku.as_ref().and_then(|sku| sku.parse().ok());
        let earlier = known
            .as_ref()
            .and_then(|known| known.lines.get(position))
            .filter(|earlier| earlier.sku == line.sku);
        let found = sku.map(|sku| catalog::sku(view, &sku)).transpose()?.flatten();
        line.product_id = earlier.and_then(|earlier| earlier.product_id).or(found.map(|found| found.product));
    }
    // An order keeps its customer, so that another import does not bring back one who was erased.
    order.customer_id = known.as_ref().and_then(|known| known.customer_id);
    let buyer = file.value(row, EMAIL).filter(|_| order.customer_id.is_none()).and_then(|typed| {
        let skip = |error| {
            plan.notes.warn(row.line, file.name(EMAIL), format!("this cell is treated as empty: {error}"))
        };
        let name = file.value(row, BUYER).map(|name| cut(&name, 200));
        Some(Private(Buyer { email: normalize_email(&typed).map_err(skip).ok()?, name }))
    });
    if buyer.is_none() && known.as_ref() == Some(&order) {
        plan.unchanged += 1;
        return Ok(());
    }
    let (created, updated) = (u32::from(known.is_none()), u32::from(known.is_some()));
    if let Some(last) = plan.steps.last_mut()
        && let Command::PastOrder(past_order::Command::PutPastOrders(put)) = &mut last.command
        && put.orders.iter().map(|(other, _)| other.lines.len()).sum::<usize>() + order.lines.len()
            <= MAX_LINES / 2
    {
        put.orders.push((order, buyer));
        (last.created, last.updated) = (last.created + created, last.updated + updated);
    } else {
        plan.steps.push(Step {
            command: PutPastOrders { orders: vec![(order, buyer)] }.into(),
            row: row.line,
            created,
            updated,
        });
    }
    Ok(())
}

/// Returns the order, and the row with its totals.
fn read<'a>(file: &ContentFile, item: &'a Item) -> Result<(&'a Row, PastOrder), Failure> {
    let mut totals = item.rows().filter(|row| !file.text(row, TOTAL).is_empty());
    let row = totals.next().ok_or((item.first.line, TOTAL, "no row of this order has a total".to_owned()))?;
    if let Some(again) = totals.next() {
        return Err((
            again.line,
            NUMBER,
            format!("row {} has an order with this number too: remove one of them", row.line),
        ));
    }
    if let Some(excess) = item.rows().nth(MAX_LINES) {
        return Err((excess.line, NUMBER, format!("an order can have at most {MAX_LINES} lines")));
    }
    let fail = |column, detail: &str| (row.line, column, input::refused(file.text(row, column), detail));
    let currency: Currency = file
        .text(row, CURRENCY)
        .to_uppercase()
        .parse()
        .map_err(|_| fail(CURRENCY, "expected a currency code, like EUR"))?;
    let money = |row: &Row, column| match file.text(row, column) {
        "" => Ok(Money::new(0, currency)),
        text => minor_units(text, currency, file.decimal)
            .map(|amount| Money::new(amount, currency))
            .map_err(|detail| (row.line, column, detail)),
    };
    let time = |column| {
        let expected = "expected a time like 2026-10-30 01:22:49 -0400: use the file as it was exported";
        timestamp(file.text(row, column)).ok_or_else(|| fail(column, expected))
    };
    let line = |row: &Row| {
        let quantity = units(file.text(row, QUANTITY), file.decimal)
            .ok()
            .filter(|units| (0..=MAX_QUANTITY).contains(units));
        Ok(PastLine {
            title: cut(&file.value(row, TITLE).unwrap_or_default(), 255),
            sku: file.value(row, SKU).map(|sku| cut(&sku, 100)),
            product_id: None,
            quantity: quantity.ok_or((
                row.line,
                QUANTITY,
                format!("expected a whole number from 0 to {MAX_QUANTITY}"),
            ))? as u32,
            unit_price: money(row, PRICE)?,
        })
    };
    let status = file.text(row, PAYMENT).to_lowercase().replace(' ', "_");
    let expected =
        "expected paid, pending, authorized, partially_paid, partially_refunded, refunded, voided or expired";
    let payment_status = serde_json::from_value(status.into()).map_err(|_| fail(PAYMENT, expected))?;
    let (number, created_at) = (cut(&file.value(row, NUMBER).unwrap_or_default(), 100), time(CREATED_AT)?);
    let (subtotal, shipping, tax, total) =
        (money(row, SUBTOTAL)?, money(row, SHIPPING)?, money(row, TAX)?, money(row, TOTAL)?);
    if tax.amount > total.amount {
        return Err(fail(TAX, "the tax is more than the total"));
    }
    let refunded = match payment_status {
        PastPayment::Refunded if file.text(row, REFUNDED).is_empty() => total.amount,
        _ => money(row, REFUNDED)?.amount.min(total.amount),
    };
    // The file does not say so. A discount on shipping is in neither the subtotal nor the shipping.
    let without_tax = total.amount - tax.amount;
    let prices_include_tax = tax.amount > 0
        && ![subtotal.amount + shipping.amount, subtotal.amount].contains(&without_tax)
        && without_tax < subtotal.amount + shipping.amount;
    let order = PastOrder {
        id: id(&number, created_at),
        number,
        created_at,
        canceled_at: file.value(row, CANCELED_AT).map(|_| time(CANCELED_AT)).transpose()?,
        customer_id: None,
        payment_status,
        fulfilment_status: match file.text(row, FULFILMENT).to_lowercase().as_str() {
            "fulfilled" => PastFulfilment::Fulfilled,
            "partial" => PastFulfilment::Partial,
            _ => PastFulfilment::Unfulfilled,
        },
        country: [SHIP_TO, BILL_TO]
            .into_iter()
            .find_map(|column| input::country(file.text(row, column)))
            .map(str::to_owned),
        lines: item.rows().map(line).collect::<Result<_, Failure>>()?,
        discount_code: file.value(row, CODE).map(|code| cut(&code, 100)),
        discount: money(row, DISCOUNT)?,
        subtotal,
        shipping,
        tax,
        prices_include_tax,
        total,
        refunded: Money::new(refunded, currency),
    };
    Ok((row, order))
}

fn timestamp(text: &str) -> Option<Timestamp> {
    let exported = jiff::Timestamp::strptime("%Y-%m-%d %H:%M:%S %z", text).ok();
    exported
        .and_then(|at| at.as_millisecond().try_into().ok())
        .map(Timestamp::from_millis)
        .or_else(|| text.parse().ok())
}

/// The same order gets the same id in every import.
fn id(number: &str, created_at: Timestamp) -> PastOrderId {
    let mut id = PastOrderId::least_at(created_at);
    id.0[6..].copy_from_slice(&Sha256::digest(number.trim_start_matches('#'))[..10]);
    id
}

fn cut(text: &str, max_bytes: usize) -> String {
    text[..text.floor_char_boundary(max_bytes)].to_owned()
}
