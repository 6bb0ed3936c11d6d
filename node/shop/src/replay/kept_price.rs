//! The kept prices of active version 10. They follow the list prices, whatever the buyer would pay today.

use storage::{Fault, Read, ReadBytes};

use crate::catalog::{LineFieldValues, LineFields, Sku, Skus};
use crate::ledger::Subject;
use crate::order::{Order, totals};
use crate::pricing::kept::{KeptPrice, Replaced, sources};
use crate::pricing::{PricedLine, half_up};

/// Takes up to `wanted` units of the SKU's product from one replaced line. Returns their number and their price.
pub(crate) fn take(
    read: &dyn ReadBytes,
    order: &Order,
    replaced: &mut [Replaced],
    sku: &Sku,
    values: &LineFieldValues,
    wanted: u32,
) -> Result<Option<(u32, KeptPrice)>, Fault> {
    let Some(record) = read.get::<Skus>(sku)? else { return Ok(None) };
    let Some(list) = record.price_in(order.currency).map(|price| price.amount) else { return Ok(None) };
    for old in replaced {
        let sold = &order.lines[usize::from(old.line)];
        let units = wanted.min(old.units);
        if sold.product != record.product || units == 0 {
            continue;
        }
        let old_list = read
            .get::<Skus>(&sold.current_sku(read)?)?
            .and_then(|it| Some(it.price_in(order.currency)?.amount));
        let old_surcharge = order.line_surcharge(old.line.into());
        let old_price = sold.unit_price - old_surcharge;
        let old_list = old_list.unwrap_or(old_price);
        let is_equal = list == old_list;
        let is_reduced = old.value.discount > 0 || old_price < old_list;
        // The same fields cost what they did, whatever their values are.
        let surcharge = match order.line_values(old.line).0.keys().eq(values.0.keys()) {
            true => old_surcharge,
            false => LineFields::default().fill(read, &record, values, Some(order.currency))?.surcharge,
        };
        let unit_price =
            surcharge + if is_equal { old_price } else { half_up(list, old_price.min(old_list), old_list) };
        let applies = if is_equal { is_reduced || units == wanted } else { is_reduced && old_list > 0 };
        let Some(subtotal) = totals::subtotal(unit_price, units).filter(|_| applies) else { continue };
        let paid = old.take(units);
        let discount = half_up(subtotal, paid.discount.min(paid.subtotal).max(0), paid.subtotal);
        let (price_list, promotions) = sources(order, old.line, discount).unwrap_or_default();
        let total = subtotal - discount;
        let line = PricedLine {
            unit_price,
            surcharge,
            price_list,
            subtotal,
            discount,
            total,
            ..PricedLine::default()
        };
        let exemption = order.exemption(Subject::Item(old.line));
        let paid = (is_equal && surcharge == old_surcharge).then_some(paid);
        return Ok(Some((
            units,
            KeptPrice { line, promotions, exemption, paid, changed_rate: None, is_final: true },
        )));
    }
    Ok(None)
}
