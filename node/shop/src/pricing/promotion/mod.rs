//! Promotions: whose conditions a cart meets, which of them together save most, and how often each was used.

mod best;
pub mod codes;
mod conditions;
mod discount;
mod model;
pub mod references;
pub mod uses;

pub use model::{
    AutomaticPromotions, Guests, MAX_AUTOMATIC, MAX_CODES, Promotion, PromotionClass, PromotionKind,
    PromotionName, PromotionResult, PromotionStatus, Promotions, PromotionsByCode, QuantityTier, Selection,
    by_code,
};

use super::place::Place;
use super::shipping::Delivery;
use super::{Basket, DiscountShare, Priced};
use crate::rejection::Rejection;

/// A promotion that is automatic, or whose code was entered.
#[derive(Debug, Clone, Copy)]
pub struct Candidate<'a> {
    pub promotion: &'a Promotion,
    /// Why its limits keep this shopper from using it.
    pub barred: Option<PromotionStatus>,
}

/// Takes the best promotions off the lines, and returns the discount on shipping.
pub(super) fn apply(
    basket: &Basket<'_>,
    place: Option<&Place<'_>>,
    candidates: &[Candidate<'_>],
    delivery: &Delivery<'_>,
    priced: &mut Priced,
) -> i64 {
    let lines = &mut priced.breakdown.lines;
    let results = &mut priced.breakdown.promotions;
    let mut candidates = candidates.to_vec();
    candidates.sort_unstable_by_key(|candidate| {
        (candidate.promotion.kind.turn(), &candidate.promotion.name, &candidate.promotion.code)
    });
    let method = delivery.chosen(lines.iter().map(|line| line.subtotal).sum());
    let mut eligible = Vec::new();
    for Candidate { promotion, barred } in candidates {
        let met = conditions::check(promotion, results.len(), basket, lines, place);
        let barred = barred.or((!promotion.covers(method)).then_some(PromotionStatus::OtherShippingMethod));
        match met.and_then(|discount| barred.map_or(Ok(discount), Err)) {
            Ok(discount) => {
                eligible.push(discount);
                results.push(promotion.result(PromotionStatus::BetterOffer));
            }
            // Shoppers do not learn what other groups get.
            Err(PromotionStatus::OtherGroup) if promotion.code.is_none() => {}
            Err(status) => {
                priced.obstacles.extend(refusal(promotion, status, &basket.checkout.codes));
                results.push(promotion.result(status));
            }
        }
    }
    if eligible.is_empty() {
        return 0;
    }

    let mut left: Vec<i64> = lines.iter().map(|line| line.subtotal).collect();
    let mut shipping_discount = 0;
    for discount in best::combination(&eligible, &left, delivery, basket.active_version) {
        let result = &mut results[discount.position];
        if discount.class() == PromotionClass::Shipping {
            let goods = left.iter().sum();
            result.amount =
                discount.off_shipping(delivery.chosen(goods), delivery.price(goods) - shipping_discount);
            shipping_discount += result.amount;
        } else {
            discount.take_off(&mut left);
        }
        for (line, left) in lines.iter_mut().zip(&left).filter(|(line, left)| line.total > **left) {
            let amount = line.total - left;
            line.discounts.push(DiscountShare { promotion: discount.position as u16, amount });
            line.discount += amount;
            line.total = *left;
            result.amount += amount;
        }
        result.status = if result.amount > 0 { PromotionStatus::Applied } else { PromotionStatus::NoSaving };
    }
    shipping_discount
}

/// Refuses an order with a code that does not count: its shopper expects a discount.
fn refusal(promotion: &Promotion, status: PromotionStatus, codes: &[String]) -> Option<Rejection> {
    let position = codes.iter().position(|code| Some(code) == promotion.code.as_ref())?;
    let (code, detail) = status.refusal()?;
    Some(Rejection::at(code, format!("/codes/{position}"), detail))
}
