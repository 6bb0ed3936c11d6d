//! Finds the promotions that may apply together and leave the least to pay.
//!
//! Promotions agree by class, so few combinations need a look. For each set of classes, a class contributes either all
//! of its promotions that combine with their own class, or one that does not. Where a discount can cost free shipping,
//! each code may also stay out, so that entering one never raises the total. So may a few automatic discounts.

use super::PromotionClass::{self, Order, Product, Shipping};
use super::discount::Discount;
use crate::pricing::shipping::Delivery;
use crate::version::OPTIONAL_DISCOUNTS_SINCE;

/// How many automatic discounts of a cart may stay out. Each doubles the combinations, as each code does.
const MAX_OPTIONAL: usize = 5;

type Choice<'a> = Vec<&'a Discount<'a>>;

const CLASSES: [&[PromotionClass]; 7] = [
    &[Product],
    &[Order],
    &[Shipping],
    &[Product, Order],
    &[Product, Shipping],
    &[Order, Shipping],
    &[Product, Order, Shipping],
];

/// Returns the best combination, in the order of `eligible`. Of equal ones the first wins.
pub(super) fn combination<'a>(
    eligible: &'a [Discount<'a>],
    subtotals: &[i64],
    delivery: &Delivery<'_>,
    active_version: u32,
) -> Choice<'a> {
    let subtotal: i64 = subtotals.iter().sum();
    // A discount that costs the shopper free shipping, and more than it saves, is left out.
    let mut least = subtotal + delivery.price(subtotal) + 1;
    let mut best = Vec::new();
    // The usual case needs no search.
    if let [only] = eligible
        && only.class() == Order
    {
        let goods = goods_after(&[only], subtotals);
        return if goods + delivery.price(goods) < least { vec![only] } else { best };
    }
    let optional =
        if delivery.counts_discounts() { optional_positions(eligible, active_version) } else { Vec::new() };
    let is_there = |class: &PromotionClass| eligible.iter().any(|discount| discount.class() == *class);
    for classes in CLASSES.into_iter().filter(|classes| classes.iter().all(is_there)) {
        let [products, orders, shippings] =
            [Product, Order, Shipping].map(|class| choices(eligible, class, classes, &optional));
        if orders.is_empty() || shippings.is_empty() {
            continue;
        }
        for product in &products {
            let mut left = subtotals.to_vec();
            product.iter().for_each(|discount| discount.take_off(&mut left));
            for order in &orders {
                let goods = goods_after(order, &left);
                let method = delivery.chosen(goods);
                let postage = delivery.price(goods);
                for shipping in &shippings {
                    let due =
                        goods + shipping.iter().fold(postage, |sum, off| sum - off.off_shipping(method, sum));
                    if due < least {
                        least = due;
                        best = [&product[..], order, shipping].concat();
                    }
                }
            }
        }
    }
    best
}

/// Returns the positions of the discounts that may stay out of a combination that accepts them.
fn optional_positions(eligible: &[Discount<'_>], active_version: u32) -> Vec<usize> {
    let codes = eligible.iter().filter(|discount| discount.promotion.code.is_some());
    let automatic =
        eligible.iter().filter(|discount| discount.promotion.code.is_none() && discount.class() != Shipping);
    let most = if active_version >= OPTIONAL_DISCOUNTS_SINCE { MAX_OPTIONAL } else { 0 };
    codes.chain(automatic.rev().take(most)).map(|discount| discount.position).collect()
}

/// Returns what one class can contribute to a combination of `classes`.
fn choices<'a>(
    eligible: &'a [Discount<'a>],
    class: PromotionClass,
    classes: &[PromotionClass],
    optional: &[usize],
) -> Vec<Choice<'a>> {
    if !classes.contains(&class) {
        return vec![Vec::new()];
    }
    let accepts = |discount: &Discount<'_>, other| discount.promotion.combines_with.contains(&other);
    let fits = |discount: &&Discount<'_>| {
        discount.class() == class && classes.iter().all(|other| *other == class || accepts(discount, *other))
    };
    let (together, alone): (Choice<'a>, Choice<'a>) =
        eligible.iter().filter(fits).partition(|discount| accepts(discount, class));
    let mut sets = vec![together.clone()];
    // With `MAX_CODES` and `MAX_OPTIONAL`, all classes together have 1,024 times the combinations at most.
    for left_out in together.iter().filter(|discount| optional.contains(&discount.position)) {
        let without = |set: &Choice<'a>| {
            set.iter().copied().filter(|other| other.position != left_out.position).collect()
        };
        let fewer: Vec<Choice<'a>> = sets.iter().map(without).collect();
        sets.extend(fewer);
    }
    alone.into_iter().map(|discount| vec![discount]).chain(sets).filter(|set| !set.is_empty()).collect()
}

/// Returns what discounts on the order leave of the goods.
fn goods_after(discounts: &[&Discount<'_>], left: &[i64]) -> i64 {
    let goods: i64 = left.iter().sum();
    let Some(first) = discounts.first() else { return goods };
    // Discounts on the same lines need only their sum, which saves spreading each.
    if discounts.iter().all(|discount| discount.lines == first.lines) {
        let eligible = first.lines.map(|at| left[at]).sum();
        return goods - eligible + sum_after(discounts, eligible);
    }
    let mut left = left.to_vec();
    discounts.iter().for_each(|discount| discount.take_off(&mut left));
    left.iter().sum()
}

fn sum_after(discounts: &[&Discount<'_>], sum: i64) -> i64 {
    discounts.iter().fold(sum, |sum, discount| sum - discount.off_sum(sum))
}
