//! The bill of a quote or of an order.

use serde::Serialize;

use super::{Balance, Line, UnitPrice};
use crate::money::{Currency, Money};
use crate::order::{Order, Totals};
use crate::payment::gift_card::payable;
use crate::pricing::promotion::{PromotionResult, PromotionStatus};
use crate::pricing::tax::TaxLine;
use crate::pricing::{Breakdown, half_up, spread};

/// Amounts are in minor units. `subtotal − discount + shipping` is `total` if `includes_tax`, and `net` otherwise.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Bill {
    pub currency: Currency,
    /// One for each line of the quote or the order.
    pub lines: Vec<Line>,
    pub subtotal: i64,
    pub discount: i64,
    /// After its own discounts.
    pub shipping: i64,
    pub includes_tax: bool,
    pub net: i64,
    pub tax: i64,
    pub total: i64,
    pub balance: Balance,
    /// The totals in the shop's prices.
    #[serde(skip)]
    listed: Totals,
}

impl Bill {
    pub fn of_quote(currency: Currency, totals: Totals, pricing: &Breakdown) -> Self {
        let lines = pricing.lines.iter().map(|line| Line {
            unit_price: UnitPrice::of(line.unit_price, 1),
            subtotal: line.subtotal,
            discount: line.discount,
            net: line.total - line.tax,
            gross: line.total,
        });
        Self::new(currency, totals, Some(pricing), lines.collect())
    }

    pub fn of_order(order: &Order) -> Self {
        let lines = order.lines.iter().map(|line| Line {
            unit_price: UnitPrice::of(line.unit_price, 1),
            subtotal: line.subtotal,
            discount: line.discount,
            net: line.total - line.tax,
            gross: line.total,
        });
        let bill = Self::new(order.currency, order.totals, order.pricing.as_deref(), lines.collect());
        Self { balance: Balance::of(order), ..bill }
    }

    fn new(currency: Currency, listed: Totals, pricing: Option<&Breakdown>, mut lines: Vec<Line>) -> Self {
        let Totals { mut subtotal, mut discount, mut shipping, tax, total } = listed;
        if let Some(pricing) = pricing.filter(|pricing| pricing.prices_include_tax) {
            for (line, priced) in lines.iter_mut().zip(&pricing.lines) {
                *line = line.converted(pricing, priced);
            }
            subtotal = lines.iter().map(|line| line.subtotal).sum();
            discount = lines.iter().map(|line| line.discount).sum();
            shipping = total - (subtotal - discount);
        } else if let Some(pricing) = pricing.filter(|_| listed.tax_in_prices() != 0) {
            for (line, priced) in lines.iter_mut().zip(&pricing.lines) {
                *line = line.rerated(priced);
            }
            subtotal = lines.iter().map(|line| line.subtotal).sum();
            shipping = total - tax - (subtotal - discount);
        }
        Self {
            currency,
            lines,
            subtotal,
            discount,
            shipping,
            includes_tax: tax > 0 && subtotal - discount + shipping == total,
            net: total - tax,
            tax,
            total,
            balance: Balance { unpaid: total, due: total, ..Balance::default() },
            listed,
        }
    }

    pub fn money(&self, amount: i64) -> Money {
        Money::new(amount, self.currency)
    }

    /// Divides the discount by promotion. It stays one sum after units were canceled, or if a promotion reduces the shipping.
    pub fn discounts<'a>(&self, pricing: Option<&'a Breakdown>) -> Vec<(Option<&'a PromotionResult>, i64)> {
        let promotions = pricing.into_iter().flat_map(|pricing| &pricing.promotions);
        let applied = promotions.filter(|promotion| promotion.status == PromotionStatus::Applied);
        let amounts = Vec::from_iter(applied.clone().map(|promotion| promotion.amount));
        if self.discount == 0 {
            Vec::new()
        } else if self.listed.discount > 0 && amounts.iter().sum::<i64>() == self.listed.discount {
            applied.map(Some).zip(spread(self.discount, &amounts)).collect()
        } else {
            vec![(None, self.discount)]
        }
    }

    /// Divides the tax by rate. It stays one sum if the order does not say at which rates its canceled units were taxed.
    pub fn taxes<'a>(&self, pricing: Option<&'a Breakdown>) -> Vec<(Option<&'a TaxLine>, i64)> {
        let rates = pricing.into_iter().flat_map(|pricing| &pricing.taxes);
        let is_charged = |(_, amount): &(Option<&TaxLine>, i64)| *amount != 0;
        if self.tax == 0 {
            Vec::new()
        } else if rates.clone().map(|rate| rate.amount).sum::<i64>() == self.tax {
            rates.map(|rate| (Some(rate), rate.amount)).filter(is_charged).collect()
        } else if let Some(amounts) = pricing.and_then(|pricing| self.remaining_taxes(pricing)) {
            rates.map(Some).zip(amounts).filter(is_charged).collect()
        } else {
            vec![(None, self.tax)]
        }
    }

    /// Returns what cancellations have left of each tax. A line's tax is divided as in the ledger.
    fn remaining_taxes(&self, pricing: &Breakdown) -> Option<Vec<i64>> {
        // An external provider names no rates for a line, so all of them must apply to the whole order.
        let have_one_base = pricing.taxes.windows(2).all(|pair| pair[0].net == pair[1].net);
        if pricing.tax_calculation.is_some() && !have_one_base {
            return None;
        }
        let mut amounts = vec![0; pricing.taxes.len()];
        let mut of_shipping = Vec::from_iter(pricing.taxes.iter().map(|rate| rate.amount));
        for (line, priced) in self.lines.iter().zip(&pricing.lines) {
            let weights = Vec::from_iter(priced.taxes.iter().map(|share| share.amount));
            for (share, left) in priced.taxes.iter().zip(spread(line.gross - line.net, &weights)) {
                *amounts.get_mut(usize::from(share.tax))? += left;
                *of_shipping.get_mut(usize::from(share.tax))? -= share.amount;
            }
        }
        let rest = spread(self.tax - amounts.iter().sum::<i64>(), &of_shipping);
        amounts.iter_mut().zip(rest).for_each(|(amount, rest)| *amount += rest);
        (amounts.iter().sum::<i64>() == self.tax).then_some(amounts)
    }

    /// Returns what a shipping method with this price would cost the buyer. `is_net` says that the shop's shipping prices are net.
    ///
    /// Only the chosen method has been taxed. The others get its rate, or that of the goods if it is free.
    pub fn shipping_price(&self, price: i64, is_net: bool) -> i64 {
        let goods = self.subtotal - self.discount;
        let listed_goods = match is_net {
            true => self.lines.iter().map(|line| line.net).sum(),
            false => self.listed.subtotal - self.listed.discount,
        };
        // If both have one rate, the larger amount tells it more exactly.
        let has_one_rate = half_up(self.listed.shipping, goods, listed_goods) == self.shipping;
        if has_one_rate && listed_goods > self.listed.shipping {
            half_up(price, goods, listed_goods)
        } else if self.listed.shipping > 0 {
            half_up(price, self.shipping, self.listed.shipping)
        } else {
            price
        }
    }

    /// Takes from a gift card what placing the order will take, and returns that. A smaller rest than `minimum` cannot be charged.
    pub fn plan_gift_card(&mut self, card_balance: i64, minimum: i64) -> i64 {
        let taken = payable(card_balance, self.balance.due, minimum);
        self.balance.gift_cards.push(taken);
        self.balance.unpaid -= taken;
        self.balance.due -= taken;
        taken
    }
}
