//! A new unit costs what it is [quoted](Requote), or less if it replaces a unit of its product that was cheaper than today's
//! rules explain.
//!
//! A shirt with a list price of 50.00 was bought for 40.00 in a sale that has ended. Another size at 50.00 costs exactly 40.00,
//! and one at 60.00 costs 48.00. A group's price or a promotion that still applies is not scaled like this, but applied again.

use storage::{Fault, ReadBytes};

use super::{KeptPrice, ROUNDING_MINOR, Replaced, sources};
use crate::catalog::{LineFieldValues, LineFields, Sku};
use crate::ledger::Subject;
use crate::order::{MAX_QUANTITY, Order, Totals, totals};
use crate::pricing::promotion::Promotion;
use crate::pricing::requote::{Requote, Units};
use crate::pricing::{Breakdown, PricedLine, half_up};
use crate::rejection::{Halt, Rejection};
use crate::version::RATE_CHANGES_SINCE;

/// Reads a new line. Returns `None` for one that its command will reject.
pub(super) fn wanted(
    read: &dyn ReadBytes,
    order: &Order,
    sku: &Sku,
    values: &LineFieldValues,
    quantity: u32,
) -> Result<Option<Units>, Fault> {
    let units = Units::read(read, order, sku.clone(), quantity)?;
    let Some(units) = units.filter(|_| (1..=MAX_QUANTITY).contains(&quantity)) else { return Ok(None) };
    Ok(Some(Units { surcharge: surcharge(read, order, &units, values)?, ..units }))
}

/// Prices as many units of a new line as have one price. Returns their number and that price.
pub(super) fn take(
    read: &dyn ReadBytes,
    requote: &Requote<'_>,
    replaced: &mut [Replaced],
    sku: &Sku,
    values: &LineFieldValues,
    quantity: u32,
) -> Result<Option<(u32, KeptPrice)>, Halt> {
    let order = requote.change.order;
    let Some(all) = wanted(read, order, sku, values, quantity)? else { return Ok(None) };
    let sold = |old: &Replaced| &order.lines[usize::from(old.line)];
    let mut matches = Vec::from_iter(
        replaced.iter_mut().filter(|old| old.units > 0 && sold(old).product == all.record.product),
    );
    matches.sort_by_key(|old| sold(old).variant != all.record.variant);
    for old in matches {
        let new = Units { quantity: quantity.min(old.units), ..all.clone() };
        let mut rest = *old;
        let carried = carried(read, requote, old.line, rest.take(new.quantity), &new)?;
        let quoted = quoted(requote, &new)?;
        let is_even = carried.paid.is_some();
        let is_reduced = carried.line.total < quoted.line.subtotal || carried.exemption.is_some();
        if is_reduced || (is_even && new.quantity == quantity) {
            *old = rest;
            // An even swap leaves no cent to pay or to refund.
            let is_kept = carried.line.total - quoted.line.total <= if is_even { ROUNDING_MINOR } else { -1 };
            let price = if is_kept { carried } else { KeptPrice { exemption: carried.exemption, ..quoted } };
            return Ok(Some((new.quantity, price)));
        }
    }
    let price = match requote.change.is_exchange {
        true => KeptPrice { line: requote.added(&all)?, ..KeptPrice::default() },
        false => quoted(requote, &all)?,
    };
    Ok(Some((quantity, price)))
}

fn quoted(requote: &Requote<'_>, units: &Units) -> Result<KeptPrice, Rejection> {
    let Breakdown { mut lines, mut promotions, .. } =
        requote.promote(units, requote.added(units)?, &requote.promotions);
    promotions.retain(|result| result.amount > 0);
    let line = PricedLine { discounts: Vec::new(), ..lines.remove(0) };
    Ok(KeptPrice { line, promotions, is_final: true, ..KeptPrice::default() })
}

/// Prices new units on the terms of as many old ones, which are worth `paid`.
fn carried(
    read: &dyn ReadBytes,
    requote: &Requote<'_>,
    position: u16,
    paid: Totals,
    new: &Units,
) -> Result<KeptPrice, Halt> {
    let order = requote.change.order;
    let old_surcharge = order.line_surcharge(position.into());
    let old_price = order.lines[usize::from(position)].unit_price - old_surcharge;
    let known = requote.ordered[usize::from(position)].clone();
    let old = known.unwrap_or_else(|| Units { list_price: old_price, ..new.clone() });
    let old = Units { quantity: new.quantity, surcharge: old_surcharge, ..old };
    let is_equal = old.list_price == new.list_price;
    let change = &requote.change;
    let table = change.rules.tax.as_ref().filter(|_| change.active_version >= RATE_CHANGES_SINCE);
    let category = old.record.details.tax_category.as_ref();
    let changed_rate = table.and_then(|table| table.changed_rate(order, position, category, change.now));

    // The fields that stay cost what they did, and the others what they do today.
    let for_changed_fields = new.surcharge - surcharge(read, order, new, &order.line_values(position))?;
    let surcharge = (old_surcharge + for_changed_fields).min(new.surcharge).max(0);
    let price = if is_equal { old_price } else { scaled_price(requote, &old, old_price, new)? };
    // At the same list price, a promotion that names only the old variant counts too.
    let new = Units { surcharge, ..if is_equal { old.clone() } else { new.clone() } };

    let (price_list, had) = sources(order, position, 0).unwrap_or_default();
    let is_own = |promotion: &&Promotion| had.iter().any(|result| result.name == promotion.name);
    let repeated = Vec::from_iter(requote.promotions.iter().filter(is_own).cloned());
    let promoted = |units: &Units, price| {
        let line =
            PricedLine::at(price, units.surcharge, units.quantity).ok_or_else(|| totals::too_large(0))?;
        Ok::<_, Rejection>(requote.promote(units, line, &repeated).lines.remove(0))
    };
    let line = promoted(&new, price)?;

    // Such as a share of an amount off the order. It follows the price of the product, and not that of its fields.
    let unexplained = paid.discount - promoted(&old, old_price)?.discount;
    let further = if is_equal {
        unexplained
    } else if unexplained > ROUNDING_MINOR {
        let before = promoted(&Units { surcharge: 0, ..old }, old_price)?.total;
        let after = promoted(&Units { surcharge: 0, ..new }, price)?.total;
        half_up(after, unexplained.min(before), before) + (unexplained - before).max(0)
    } else {
        0
    };
    let discount = (line.discount + further).min(line.subtotal).max(0);
    Ok(KeptPrice {
        line: PricedLine {
            price_list,
            discount,
            total: line.subtotal - discount,
            discounts: Vec::new(),
            ..line
        },
        promotions: sources(order, position, discount).unwrap_or_default().1,
        paid: (is_equal && surcharge == old_surcharge).then_some(paid),
        changed_rate,
        exemption: order.exemption(Subject::Item(position)),
        is_final: true,
    })
}

/// Returns today's price of the new variant, reduced as far as the old one was cheaper than it is today.
fn scaled_price(requote: &Requote<'_>, old: &Units, old_price: i64, new: &Units) -> Result<i64, Rejection> {
    let old_today = requote.reordered(old)?.unit_price - old.surcharge;
    let new_today = requote.added(new)?.unit_price - new.surcharge;
    if old_price >= old_today {
        return Ok(new_today);
    }
    // A sale that has ended does not come on top of one that is running.
    let by_list_price = half_up(new.list_price, old_price, old.list_price);
    Ok(half_up(new_today, old_price, old_today).max(by_list_price).min(new_today))
}

/// Returns what these values add to a unit today.
fn surcharge(
    read: &dyn ReadBytes,
    order: &Order,
    units: &Units,
    values: &LineFieldValues,
) -> Result<i64, Fault> {
    Ok(LineFields::default().fill(read, &units.record, values, Some(order.currency))?.surcharge)
}
