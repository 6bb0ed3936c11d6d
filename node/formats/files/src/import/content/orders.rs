//! Past orders, from Shopify's export (<https://help.shopify.com/en/manual/fulfillment/managing-orders/exporting-orders>).
//!
//! Each line has a row, and one of an order's rows has its totals.

use sha2::{Digest, Sha256};
use shop::ids::PastOrderId;
use shop::past_order::{
    self, Buyer, PastFulfilment, PastLine, PastOrder, PastOrders, PastPayment, PutPastOrders,
};
use shop::user::{CustomersByPhone, ParseEmailError, normalize_email};
use shop::{Command, Currency, Detail, Money, Private, Timestamp, catalog, detail, input};
use shopnode_api_types::pricing::ShopZone;
use storage::{Fault, Read, View};

use super::table::{Column, Item, Row, columns};
use super::{ContentFile, Plan, Step};
use crate::import::{Notes, minor_units, units};
use crate::rule_sheet::{DateOrder, Dates};

columns! {
    NUMBER = "Name",
    CREATED_AT = "Created at",
    PAYMENT = "Financial Status",
    CURRENCY = "Currency",
    SUBTOTAL = "Subtotal",
    TAX = "Taxes",
    TOTAL = "Total",
    TITLE = "Lineitem name",
    QUANTITY = "Lineitem quantity",
    PRICE = "Lineitem price",
    SKU = "Lineitem sku",
    EMAIL = "Email",
    PHONE = "Phone",
    FULFILMENT = "Fulfillment Status",
    SHIPPING = "Shipping",
    DISCOUNT = "Discount Amount",
    CODE = "Discount Code",
    REFUNDED = "Refunded Amount",
    CANCELED_AT = "Cancelled at",
    BUYER = "Billing Name",
    SHIP_TO = "Shipping Country",
    BILL_TO = "Billing Country",
}
pub(super) const REQUIRED: usize = 10;
/// The most lines of an order, and of a command.
const MAX_LINES: usize = 500;
const MAX_QUANTITY: i64 = 1_000_000;
const MAX_CODE_BYTES: usize = 100;
const MAX_NAME_BYTES: usize = 200;
const MAX_TITLE_BYTES: usize = 255;
/// How many stored orders with the same number are compared. Each store of the other system may have one.
const MAX_WITH_ONE_NUMBER: usize = 20;
const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// The line of the file, the column and the cause.
type Failure = (u32, Column, Detail);

pub(super) fn plan(file: &ContentFile, view: &View<'_>, item: &Item, plan: &mut Plan) -> Result<(), Fault> {
    let (row, mut order) = match read(file, item) {
        Ok(read) => read,
        Err((line, column, detail)) => {
            plan.notes.fail(line, file.name(column), detail);
            return Ok(());
        }
    };
    warn_of_changes(file, item, row, &order, &mut plan.notes);
    let known = stored(view, &order)?;
    if let Some(known) = &known {
        order.id = known.id;
        order.created_at = known.created_at;
    }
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
        let skip = |error: ParseEmailError| {
            plan.notes.warn(
                row.line,
                file.name(EMAIL),
                detail!("this cell is treated as empty: {reason}", reason = Detail::from(error.to_string())),
            )
        };
        let name = file.value(row, BUYER).map(|name| cut(&name, MAX_NAME_BYTES));
        Some(Private(Buyer { email: normalize_email(&typed).map_err(skip).ok()?, name }))
    });
    if buyer.is_none() && order.customer_id.is_none() && file.value(row, PHONE).is_some() {
        let number = file.phone(row, PHONE, order.country.as_deref());
        order.customer_id = number.map(|number| view.get::<CustomersByPhone>(&number)).transpose()?.flatten();
        if order.customer_id.is_none() {
            let detail = detail!(
                "the order gets no customer, because none was added with only this phone number: import the customers first"
            );
            plan.notes.warn(row.line, file.name(PHONE), detail);
        }
    }
    if buyer.is_none() && known.as_ref() == Some(&order) {
        plan.unchanged += 1;
        return Ok(());
    }
    let created = u32::from(known.is_none());
    let updated = u32::from(known.is_some());
    if let Some(last) = plan.steps.last_mut()
        && let Command::PastOrder(past_order::Command::PutPastOrders(put)) = &mut last.command
        && put.orders.iter().map(|(other, _)| other.lines.len()).sum::<usize>() + order.lines.len()
            <= MAX_LINES / 2
    {
        put.orders.push((order, buyer));
        last.created += created;
        last.updated += updated;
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
    let row = totals.next().ok_or((item.first.line, TOTAL, "no row of this order has a total".into()))?;
    if let Some(again) = totals.next() {
        return Err((
            again.line,
            NUMBER,
            detail!("row {row} has an order with this number too: remove one of them", row = row.line),
        ));
    }
    if let Some(excess) = item.rows().nth(MAX_LINES) {
        return Err((
            excess.line,
            NUMBER,
            detail!("an order can have at most {most} lines", most = MAX_LINES),
        ));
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
        file.dates
            .clone()
            .read(file.text(row, column))
            .map_err(|detail| (row.line, column, Detail::from(detail)))
    };
    let line = |row: &Row| {
        let quantity = units(file.text(row, QUANTITY), file.decimal)
            .ok()
            .filter(|units| (0..=MAX_QUANTITY).contains(units));
        Ok(PastLine {
            title: cut(&file.value(row, TITLE).unwrap_or_default(), MAX_TITLE_BYTES),
            sku: file.value(row, SKU).map(|sku| cut(&sku, MAX_CODE_BYTES)),
            product_id: None,
            quantity: quantity.ok_or_else(|| {
                (row.line, QUANTITY, detail!("expected a whole number from 0 to {most}", most = MAX_QUANTITY))
            })? as u32,
            unit_price: money(row, PRICE)?,
        })
    };
    let status = file.text(row, PAYMENT).to_lowercase().replace(' ', "_");
    let expected =
        "expected paid, pending, authorized, partially_paid, partially_refunded, refunded, voided or expired";
    let payment_status = serde_json::from_value(status.into()).map_err(|_| fail(PAYMENT, expected))?;
    let number = cut(&file.value(row, NUMBER).unwrap_or_default(), MAX_CODE_BYTES);
    let created_at = time(CREATED_AT)?;
    let subtotal = money(row, SUBTOTAL)?;
    let shipping = money(row, SHIPPING)?;
    let tax = money(row, TAX)?;
    let total = money(row, TOTAL)?;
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
        discount_code: file.value(row, CODE).map(|code| cut(&code, MAX_CODE_BYTES)),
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

/// Finds out how the file writes dates.
pub(super) fn dates(file: &ContentFile, order: Option<DateOrder>, zone: ShopZone) -> Dates {
    let cells = file
        .items
        .iter()
        .flat_map(Item::rows)
        .flat_map(|row| [CREATED_AT, CANCELED_AT].map(|column| file.text(row, column)));
    let mut dates = Dates::of(order, zone, cells.clone());
    // This shows whether a time needs the shop's zone. Errors are reported with their orders.
    for cell in cells.filter(|cell| !cell.is_empty()) {
        let _ = dates.read(cell);
    }
    dates
}

/// Returns the order as an earlier import has stored it. A spreadsheet may have dropped the seconds and the zone of its time.
fn stored(view: &View<'_>, order: &PastOrder) -> Result<Option<PastOrder>, Fault> {
    if let Some(same) = view.get::<PastOrders>(&order.id)? {
        return Ok(Some(same));
    }
    let found = past_order::queries::list(view, None, Some(&order.number), None, MAX_WITH_ONE_NUMBER)?;
    Ok(found.items.into_iter().find(|other| {
        other.total == order.total
            && other.created_at.millis().abs_diff(order.created_at.millis()) <= DAY_MILLIS
    }))
}

/// Warns of each value that the order does not have as the file states it.
fn warn_of_changes(file: &ContentFile, item: &Item, row: &Row, order: &PastOrder, notes: &mut Notes) {
    let mut warn = |column: Column, detail: &str| {
        notes.warn(row.line, file.name(column), input::refused(file.text(row, column), detail));
    };
    let refunded = minor_units(file.text(row, REFUNDED), order.total.currency, file.decimal);
    if refunded.is_ok_and(|amount| amount > order.total.amount) {
        warn(REFUNDED, "the refund is more than the total, so only the total counts as refunded");
    }
    if order.fulfilment_status == PastFulfilment::Unfulfilled
        && !["", "unfulfilled"].contains(&file.text(row, FULFILMENT).to_lowercase().as_str())
    {
        warn(FULFILMENT, "a past order cannot have this status, so it counts as unfulfilled");
    }
    for column in [SHIP_TO, BILL_TO] {
        if file.value(row, column).is_some_and(|text| input::country(&text).is_none()) {
            notes.warn(
                row.line,
                file.name(column),
                "this cell is treated as empty: expected a country, like DE",
            );
        }
    }
    let of_order = [(row, NUMBER, MAX_CODE_BYTES), (row, CODE, MAX_CODE_BYTES), (row, BUYER, MAX_NAME_BYTES)];
    let of_lines = item.rows().flat_map(|row| [(row, TITLE, MAX_TITLE_BYTES), (row, SKU, MAX_CODE_BYTES)]);
    for (row, column, max_bytes) in of_order.into_iter().chain(of_lines) {
        if file.value(row, column).is_some_and(|text| text.len() > max_bytes) {
            notes.warn(
                row.line,
                file.name(column),
                detail!("this text is truncated to {max_bytes} bytes", max_bytes),
            );
        }
    }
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
