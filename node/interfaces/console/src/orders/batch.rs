//! Printing and shipping the orders that are ticked in the list.

use std::collections::BTreeMap;

use axum::response::{IntoResponse, Response};
use serde_json::{Map, Value, json};
use shop::ids::OrderId;
use shop::order::{Tracking, by_number, queries};
use shop::storefront::storefront;
use shop::user::Scope;
use shop::{Code, Detail, detail};
use shopnode_api_types::order::{MAX_BATCH, OrderView, OrdersQuery, ShipmentInput, ShipmentResult};
use shopnode_api_types::{Limit, Reference};
use shopnode_app::lists::list_orders;
use shopnode_app::orders::doubts::{self, Doubt, LeftOut};
use shopnode_app::orders::packing::{label_slips, named_orders, packing_list};
use shopnode_app::orders::shipments::ship_orders;
use shopnode_files::{tracking_list, tracking_list_as_written};
use shopnode_gateway::Problem;
use shopnode_pages::see_other;

use super::detail::carriers;
use super::list::{self, PER_PAGE};
use crate::kit::{Form, Page, Screen, done, with_keyed};

/// Returns the orders in `orders`, or with `all` the first that match the list's filters.
pub async fn selected(page: &Page) -> Result<Vec<OrderId>, Problem> {
    if page.parameter("all").is_none() {
        return named(page, page.parameter("orders").unwrap_or_default()).await;
    }
    let query = list::query(page, &["all", "orders", "part", "now", "include"])?;
    let mut ids = Vec::new();
    let mut cursor = None;
    for _ in 0..MAX_BATCH / usize::from(PER_PAGE) {
        let query = OrdersQuery { limit: Limit::new(PER_PAGE), cursor, ..query.clone() };
        let found = list_orders(&page.call, query).await?.value;
        ids.extend(found.data.iter().map(|order| order.id));
        cursor = found.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    Ok(ids)
}

pub async fn named(page: &Page, names: &str) -> Result<Vec<OrderId>, Problem> {
    if names.is_empty() { Ok(Vec::new()) } else { named_orders(&page.call, names).await }
}

/// Returns the revision at which a batch's form has shown the order with this number.
pub fn shown_revision(form: &Form, number: u64) -> Option<u64> {
    let start = format!("{number} ");
    form.all("_revisions").find_map(|pair| pair.strip_prefix(&start)?.parse().ok())
}

pub async fn print(page: Page) -> Result<Screen, Problem> {
    let (ids, left_out) = to_print(&page).await?;
    let list = match page.parameter("labels") {
        Some(labels) => label_slips(&page.call, labels).await?.value,
        None => packing_list(&page.call, ids).await?.value,
    };
    let seller = page.call.app.read_now(|view| Ok(storefront(view)?.settings.identity))?.value;
    Ok(page.show("orders/print.html", json!({"list": list, "seller": seller, "left_out": left_out})))
}

/// Returns the selected orders that are printed, and the others. A single order is no batch.
async fn to_print(page: &Page) -> Result<(Vec<OrderId>, Vec<LeftOut>), Problem> {
    let mut ids = selected(page).await?;
    if ids.len() <= 1 || page.parameter("include").is_some() {
        return Ok((ids, Vec::new()));
    }
    let divided = page.call.read(move |view| {
        let left_out = doubts::left_out(view, &ids)?;
        ids.retain(|id| left_out.iter().all(|order| order.id != *id));
        Ok((ids, left_out))
    });
    Ok(divided.await?.value)
}

pub async fn review(page: Page) -> Result<Screen, Problem> {
    screen(&page, selected(&page).await?).await
}

async fn screen(page: &Page, ids: Vec<OrderId>) -> Result<Screen, Problem> {
    page.call.require(Scope::OrdersView)?;
    let content = page.call.read(move |view| {
        let mut orders = Vec::new();
        let left_out = doubts::left_out(view, &ids)?;
        for id in ids {
            orders.extend(queries::get(view, id)?.map(|order| OrderView::of(id, &order)));
        }
        Ok(json!({"orders": orders, "left_out": left_out, "carriers": carriers(view)?}))
    });
    Ok(page.show("orders/ship.html", content.await?.value))
}

pub async fn ship(page: Page, form: Form) -> Result<Response, Problem> {
    let Batch { shipped, failures, left } = match send(&page, &form).await {
        Ok(batch) => batch,
        Err(problem) => {
            let screen = screen(&page, named(&page, form.text("_listed")).await?).await?;
            return Ok(screen.and(kept_tracking(&form)).with_form(&form, Some(problem)).into_response());
        }
    };
    if failures.is_empty() {
        return Ok(see_other(&done(format!("/console/orders?view=to_ship&count={shipped}"), "shipped")));
    }
    Ok(screen(&page, left).await?.and(json!({"failures": failures, "shipped": shipped})).into_response())
}

/// An order's number, and its tracking.
type Row = (u64, Option<Tracking>);

#[derive(Default)]
struct Batch {
    shipped: usize,
    failures: Vec<Value>,
    /// The orders of the failures.
    left: Vec<OrderId>,
}

async fn send(page: &Page, form: &Form) -> Result<Batch, Problem> {
    let rows = chosen_rows(form)?;
    check_shared_numbers(form, &rows)?;
    let held = if form.text("_listed").is_empty() { unseen_doubts(page, &rows).await? } else { Vec::new() };
    let mut batch = Batch::default();
    let mut shipments = Vec::new();
    for (number, tracking) in rows {
        if let Some(LeftOut { id, doubt, .. }) = held.iter().find(|order| order.number == number) {
            batch.left.push(*id);
            batch.failures.push(json!({"number": number.to_string(), "doubt": doubt, "tracking": tracking}));
        } else {
            let order = Reference::Name(number.to_string());
            shipments.push(ShipmentInput { order, tracking, if_revision: shown_revision(form, number) });
        }
    }
    if shipments.is_empty() {
        return Ok(batch);
    }
    let results = ship_orders(&form.call, &shipments, form.fingerprint).await?;
    for (shipment, ShipmentResult { order, error }) in shipments.iter().zip(results) {
        let Some(error) = error else {
            batch.shipped += 1;
            continue;
        };
        // A number from a file may be no order's.
        batch.left.extend(named(page, &order).await.unwrap_or_default());
        let error = with_keyed(&error, "detail", &error.detail);
        batch.failures.push(json!({"number": order, "error": error, "tracking": shipment.tracking}));
    }
    Ok(batch)
}

/// Returns the orders of a file that the list would not have ticked. Shipping refuses test orders by itself.
async fn unseen_doubts(page: &Page, rows: &[Row]) -> Result<Vec<LeftOut>, Problem> {
    let numbers = Vec::from_iter(rows.iter().map(|row| row.0));
    let found = page.call.read(move |view| {
        let mut found = Vec::new();
        for number in numbers {
            let Some((id, order)) = by_number(view, number)? else { continue };
            let doubt = doubts::doubt(view, id, &order)?.filter(|doubt| *doubt != Doubt::Test);
            found.extend(doubt.map(|doubt| LeftOut { id, number, doubt }));
        }
        Ok(found)
    });
    Ok(found.await?.value)
}

/// One tracking number for two orders is a slip, unless staff say that the orders share a parcel.
fn check_shared_numbers(form: &Form, rows: &[Row]) -> Result<(), Problem> {
    if !form.text("one_parcel").is_empty() {
        return Ok(());
    }
    let mut owners = BTreeMap::new();
    for (second, tracking) in rows {
        let Some(tracking) = tracking else { continue };
        if let Some(first) = owners.insert(tracking.number.replace(' ', "").to_uppercase(), *second) {
            let is_listed = !form.text("_listed").is_empty();
            let pointer = if is_listed { format!("/tracking/={second}") } else { "/_list".to_owned() };
            let detail = detail!(
                "orders {first} and {second} have the same tracking number: correct it, or confirm that they share a parcel",
                first,
                second
            );
            return Err(Problem::at(Code::Conflict, pointer, detail));
        }
    }
    Ok(())
}

/// Returns the numbers of the orders that a batch's form has shown.
fn shown_numbers(form: &Form) -> impl Iterator<Item = u64> {
    form.all("_revisions").filter_map(|pair| pair.split_once(' ')?.0.parse().ok())
}

/// Returns the tracking that the rows of a refused form start with, and whether they have all of its file, which the browser drops.
/// The form itself keeps what was typed over that.
fn kept_tracking(form: &Form) -> Value {
    let file = form.files("list").next().and_then(|file| tracking_list_as_written(&file.bytes).ok());
    let mut is_file_kept =
        file.as_ref().is_some_and(|rows| rows.iter().all(|row| shown_revision(form, row.0).is_some()));
    let untouched = |field: &str| if form.is_changed(field) { "" } else { form.text(field) };
    let is_cleared = |field: &str| form.is_changed(field) && form.text(field).is_empty();
    let mut kept = Map::new();
    for number in shown_numbers(form) {
        let number_field = format!("tracking/={number}");
        let carrier_field = format!("carriers/={number}");
        let is_typed = form.is_changed(&number_field) && !form.text(&number_field).is_empty();
        let tracking = match file.iter().flatten().find(|row| row.0 == number && !is_typed) {
            Some((_, tracking)) => {
                // A field that was cleared stays empty.
                is_file_kept &= !is_cleared(&number_field) && !is_cleared(&carrier_field);
                json!(tracking)
            }
            None => json!({"number": untouched(&number_field), "carrier": untouched(&carrier_field)}),
        };
        kept.insert(number.to_string(), tracking);
    }
    json!({"kept": kept, "is_file_kept": is_file_kept})
}

/// Returns the ticked orders with their tracking. If the page lists no orders, the file names them.
fn chosen_rows(form: &Form) -> Result<Vec<Row>, Problem> {
    let wrong = |pointer: &str, detail: Detail| Problem::at(Code::InvalidValue, pointer, detail);
    let file = form.files("list").next().map(|file| tracking_list(&file.bytes, form.text("carrier")));
    let mut rows = file.transpose().map_err(|detail| wrong("/_list", detail))?;
    if form.text("_listed").is_empty() {
        let rows = rows.ok_or_else(|| wrong("/_list", detail!("choose a file").into()))?;
        return Ok(rows.into_iter().map(|(number, tracking)| (number, Some(tracking))).collect());
    }
    let mut chosen = Vec::<Row>::new();
    for number in form.all("orders").filter_map(|number| number.parse::<u64>().ok()) {
        let field = format!("tracking/={number}");
        let own_carrier = form.text(&format!("carriers/={number}"));
        let typed = form.text(&field);
        let carrier = if own_carrier.is_empty() { form.text("carrier") } else { own_carrier };
        let from_file =
            rows.as_mut().and_then(|rows| Some(rows.remove(rows.iter().position(|row| row.0 == number)?).1));
        let tracking = match from_file {
            None if typed.is_empty() && rows.is_some() => {
                let detail = detail!(
                    "the file has no tracking number for this order: enter one, or clear its checkbox"
                );
                return Err(wrong(&format!("/{field}"), detail.into()));
            }
            // A corrected file replaces what an earlier one has left in the row.
            Some(found) if !form.is_changed(&field) => Some(found),
            found if typed.is_empty() => found,
            _ if carrier.is_empty() => return Err(wrong("/carrier", detail!("fill in this field").into())),
            _ => Some(Tracking { carrier: carrier.to_owned(), number: typed.to_owned(), url: None }),
        };
        chosen.push((number, tracking));
    }
    if let Some((number, _)) = rows.iter().flatten().next() {
        return Err(wrong(
            "/_list",
            detail!("order {number} is in the file, but it is not selected", number),
        ));
    }
    for number in shown_numbers(form).filter(|number| chosen.iter().all(|row| row.0 != *number)) {
        let field = format!("tracking/={number}");
        if !form.text(&field).is_empty() {
            let detail = detail!("this order is not selected: select it, or clear its tracking number");
            return Err(wrong(&format!("/{field}"), detail.into()));
        }
    }
    if chosen.is_empty() {
        return Err(Problem::new(Code::InvalidValue, detail!("select at least one order")));
    }
    Ok(chosen)
}
