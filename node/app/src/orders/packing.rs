//! Pick lists and packing slips.

use std::collections::BTreeMap;

use shop::calendar::Date;
use shop::catalog::{Sku, indexed_product, release};
use shop::ids::{LabelId, LocationId, OrderId};
use shop::order::{Deliveries, Delivery, Line, Order, Status, notes, queries};
use shop::user::Scope;
use shop::{Code, Private, inventory, withdrawal};
use shopnode_api_types::Reference;
use shopnode_api_types::order::{MAX_BATCH, PackedItem, PackingList, PackingSlip, Pick};
use shopnode_gateway::{Call, Problem, ReadResult};
use storage::{Fault, View};

use crate::names::{Place, resolve_all};

/// Returns the image of a line's variant, or else of its product.
///
/// # Errors
/// When the state cannot be read.
pub fn image_of(view: &View<'_>, line: &Line) -> Result<Option<String>, Fault> {
    let Some(product) = indexed_product(view, line.product)? else { return Ok(None) };
    Ok(product.image_of(&line.current_sku(view)?).cloned())
}

/// Returns the ids of orders that are named by id or number, separated by commas.
///
/// # Errors
/// `invalid_parameter`.
pub async fn named_orders(call: &Call, names: &str) -> Result<Vec<OrderId>, Problem> {
    let invalid = |detail: String| Problem::new(Code::InvalidParameter, format!("orders: {detail}"));
    let names: Vec<&str> = names.split(',').collect();
    if names.len() > MAX_BATCH {
        return Err(invalid(format!("at most {MAX_BATCH} orders are allowed")));
    }
    let parse = |name: &str| name.parse::<Reference<OrderId>>().map_err(|error| invalid(error.to_string()));
    let references = names.into_iter().map(parse).collect::<Result<_, _>>()?;
    let mut ids = Vec::new();
    for id in resolve_all(call, references, Place::Query("orders")).await? {
        if !ids.contains(&id) {
            ids.push(id);
        }
    }
    Ok(ids)
}

/// Returns the pick list and the packing slips of orders. Slips have no prices, and no notes of staff.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn packing_list(call: &Call, ids: Vec<OrderId>) -> Result<ReadResult<PackingList>, Problem> {
    let sees_images = call.principal.has(Scope::CatalogRead);
    let sees_stock = call.principal.has(Scope::StockRead);
    let now = call.app.clock.now();
    call.read(move |view| {
        let locations = inventory::queries::locations(view)?;
        let mut picks = BTreeMap::<(LocationId, Sku, Option<Date>), Pick>::new();
        let mut slips = Vec::new();
        let mut skipped = Vec::new();
        for id in ids {
            let order = get(view, id)?;
            let mut items = Vec::new();
            for (position, line, quantity) in to_pack(view, id, &order)? {
                let item = item(view, &order, position, quantity, sees_images)?;
                let expected_on = release::expected_on(view, line, now)?;
                let mut left = quantity;
                for from in &line.allocations {
                    let units = from.outstanding().min(left);
                    if units == 0 {
                        continue;
                    }
                    left -= units;
                    let pick =
                        picks.entry((from.location, item.sku.clone(), expected_on)).or_insert_with(|| Pick {
                            location: locations
                                .get(from.location)
                                .filter(|_| sees_stock)
                                .map(|at| at.name.clone()),
                            item: PackedItem { quantity: 0, fields: Vec::new(), ..item.clone() },
                            orders: Vec::new(),
                            expected_on,
                        });
                    pick.item.quantity += units;
                    match pick.orders.last_mut() {
                        Some((number, sum)) if *number == order.number => *sum += units,
                        _ => pick.orders.push((order.number, units)),
                    }
                }
                items.push(item);
            }
            if items.is_empty() {
                skipped.push(order.number);
            } else {
                slips.push(slip(id, &order, items));
            }
        }
        Ok(PackingList { picks: picks.into_values().collect(), slips, skipped })
    })
    .await
}

/// Returns the packing slips of the parcels of labels, whose ids are separated by commas.
///
/// # Errors
/// `invalid_parameter`, and as [`packing_list`].
pub async fn label_slips(call: &Call, labels: &str) -> Result<ReadResult<PackingList>, Problem> {
    let ids: Option<Vec<LabelId>> = labels.split(',').map(|id| id.parse().ok()).collect();
    let invalid =
        || Problem::new(Code::InvalidParameter, format!("labels: expected up to {MAX_BATCH} label ids"));
    let ids = ids.filter(|ids| ids.len() <= MAX_BATCH).ok_or_else(invalid)?;
    let sees_images = call.principal.has(Scope::CatalogRead);
    call.read(move |view| {
        let mut slips = Vec::new();
        let mut skipped = Vec::new();
        for id in ids {
            let order = get(view, id.order())?;
            let label = order.label(id)?;
            if label.state != shop::label::State::Bought {
                skipped.push(order.number);
                continue;
            }
            let items = label.lines.iter().map(|&(at, units)| item(view, &order, at, units, sees_images));
            let mut slip = slip(id.order(), &order, items.collect::<Result<_, Fault>>()?);
            slip.pickup_point = slip.pickup_point.filter(|_| label.to_pickup_point);
            slips.push(slip);
        }
        Ok(PackingList { picks: Vec::new(), slips, skipped })
    })
    .await
}

fn get(view: &View<'_>, id: OrderId) -> Result<Order, Problem> {
    queries::get(view, id)?.ok_or_else(|| Problem::new(Code::NotFound, format!("there is no order {id}")))
}

fn item(
    view: &View<'_>,
    order: &Order,
    position: u16,
    quantity: u32,
    sees_images: bool,
) -> Result<PackedItem, Fault> {
    let line = &order.lines[usize::from(position)];
    Ok(PackedItem {
        sku: line.current_sku(view)?,
        title: line.title.clone(),
        options: (!line.options.is_empty()).then(|| line.options.clone()),
        fields: order.line_fields(position).to_vec(),
        image: if sees_images { image_of(view, line)? } else { None },
        quantity,
    })
}

/// Returns the goods that are left to ship and not withdrawn. Once all have shipped, it returns those of the latest shipment.
fn to_pack<'a>(view: &View<'_>, id: OrderId, order: &'a Order) -> Result<Vec<(u16, &'a Line, u32)>, Fault> {
    if !matches!(order.status, Status::Open | Status::Completed)
        || order.cancel_wanted
        || order.has_refunded_goods_left()
        || notes::hold(view, id)?.is_some()
    {
        return Ok(Vec::new());
    }
    let deliveries = Deliveries::of(view, order)?;
    let goods = (0..).zip(&order.lines).filter(|(at, _)| deliveries.of_line(*at) != Delivery::Nothing);
    let is_shipped = goods.clone().all(|(_, line)| line.outstanding() == 0);
    let latest =
        order.fulfilments.iter().rfind(|parcel| deliveries.of_fulfilment(parcel) != Delivery::Nothing);
    let latest = latest.filter(|_| is_shipped);
    let free = withdrawal::may_ship(view, id, order)?;
    let units =
        goods.map(|(at, line)| (at, line, latest.map_or(free[usize::from(at)], |parcel| parcel.units(at))));
    Ok(units.filter(|(.., units)| *units > 0).collect())
}

fn slip(order_id: OrderId, order: &Order, items: Vec<PackedItem>) -> PackingSlip {
    let personal = order.personal.as_ref().map(Private::reveal);
    let charge = order.pricing.as_ref().and_then(|pricing| pricing.shipping.as_ref());
    PackingSlip {
        order_id,
        number: order.number,
        created_at: order.created_at,
        pickup_point: personal.and_then(|personal| personal.pickup_point.clone()).map(Private),
        shipping_address: personal.and_then(|personal| personal.shipping_address.clone()).map(Private),
        billing_address: personal.and_then(|personal| personal.billing_address.clone()).map(Private),
        method: charge.map(|charge| charge.title.clone().unwrap_or_else(|| charge.method.to_string())),
        is_pickup: charge.is_some_and(|charge| charge.is_pickup),
        note: personal.and_then(|personal| personal.details.note.clone()).map(Private),
        checkout_fields: order.checkout_fields().to_vec(),
        items,
    }
}
