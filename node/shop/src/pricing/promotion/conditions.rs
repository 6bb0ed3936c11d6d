//! Checks a promotion's conditions against a cart.

use super::discount::{Discount, Lines};
use super::{Promotion, PromotionKind, PromotionStatus as Status, Selection};
use crate::money::Money;
use crate::pricing::place::Place;
use crate::pricing::{Basket, Percent, PricedLine};

/// Returns the promotion's discount for this cart, or the first condition that does not hold.
pub(super) fn check<'a>(
    promotion: &'a Promotion,
    position: usize,
    basket: &'a Basket<'a>,
    priced: &[PricedLine],
    place: Option<&Place<'_>>,
) -> Result<Discount<'a>, Status> {
    let require = |holds: bool, otherwise| if holds { Ok(()) } else { Err(otherwise) };
    let in_currency = |amounts: &[Money]| {
        let found = amounts.iter().find(|money| money.currency == basket.currency).map(|money| money.amount);
        require(amounts.is_empty() || found.is_some(), Status::OtherCurrency).map(|()| found)
    };
    let groups = &promotion.groups;
    let areas = &promotion.areas;
    let items = &basket.items;
    require(
        groups.is_empty() || basket.group.is_some_and(|group| groups.contains(group)),
        Status::OtherGroup,
    )?;
    promotion.not_running(basket.now).map_or(Ok(()), Err)?;
    require(areas.is_empty() || place.is_some_and(|place| place.is_in(areas)), Status::OtherArea)?;
    let amount = in_currency(&promotion.amounts)?;
    let min_subtotal = in_currency(&promotion.min_subtotals)?;

    let is_reduced = |at: usize| {
        let usual = items[at].details.compare_at_in(basket.currency).unwrap_or(0).max(items[at].base_price);
        priced[at].unit_price - items[at].surcharge < usual
    };
    let is_left_out = |at: usize| {
        items[at].is_gift_card
            || promotion.excluded.names(&items[at])
            || (promotion.not_on_reduced && is_reduced(at))
    };
    let select = |goods: &Selection| {
        Lines::of((0..items.len()).filter(|at| goods.has(&items[*at]) && !is_left_out(*at)))
    };
    let lines = select(&promotion.products);
    let units = lines.units(items);
    require(units > 0, Status::NoEligibleGoods)?;
    require(
        min_subtotal.is_none_or(|least| lines.map(|at| priced[at].subtotal).sum::<i64>() >= least),
        Status::SubtotalTooLow,
    )?;
    require(units >= promotion.min_quantity.unwrap_or(0).into(), Status::TooFewUnits)?;

    let percent = if promotion.kind == PromotionKind::QuantityTiers {
        let reached = promotion.tiers.iter().filter(|tier| units >= tier.from.into());
        reached.max_by_key(|tier| tier.from).ok_or(Status::TooFewUnits)?.percent
    } else {
        promotion.percent.unwrap_or(Percent::ALL)
    };
    let rewards = if promotion.get_products.is_empty() { lines } else { select(&promotion.get_products) };
    let discount = Discount { promotion, position, items, lines, rewards, percent, amount };
    require(promotion.kind != PromotionKind::BuyXGetY || discount.sets() > 0, Status::TooFewUnits)?;
    Ok(discount)
}
