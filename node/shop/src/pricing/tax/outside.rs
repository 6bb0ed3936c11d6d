//! Tax from an external provider. The node asks before it proposes the order, and the command carries the
//! response. It counts only if the cart still asks the same question and its sums agree.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use storage::Since;

use super::{TaxLine, TaxProvider, TaxReason, Treatments};
use crate::catalog::Slug;
use crate::codes::Code;
use crate::money::{Currency, MAX_AMOUNT_MINOR};
use crate::pricing::shipping::ShippingMethod;
use crate::pricing::{Area, Priced};
use crate::rejection::Rejection;

/// What a provider is asked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct TaxRequest {
    pub currency: Currency,
    pub place: Area,
    pub lines: Vec<Taxable>,
    pub shipping: Taxable,
    /// Whether a shipping method delivers goods. Some states tax that with a flat fee, even if shipping is free. The hash
    /// leaves it out, so that nodes of all releases agree on it.
    #[serde(skip)]
    pub is_delivered: bool,
}

/// An amount after discounts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Taxable {
    pub amount: i64,
    pub quantity: u32,
    pub is_gross: bool,
    pub category: Option<Slug>,
}

/// A provider's response, in minor units.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExternalTax {
    /// The provider's id of the calculation. Empty for a free cart, which needs none.
    pub id: String,
    /// The hash of the question.
    pub question: [u8; 32],
    pub lines: Vec<i64>,
    pub shipping: i64,
    pub taxes: Vec<TaxLine>,
    /// The tax on shipping beyond its price, which a flat delivery fee can cause.
    #[serde(with = "Since::<9>")]
    pub shipping_excess: i64,
}

impl TaxRequest {
    pub fn hash(&self) -> [u8; 32] {
        // At most 100 short lines are always within the bounds of an encoding.
        Sha256::digest(storage::encode(self).unwrap_or_default()).into()
    }
}

impl ExternalTax {
    pub fn answers(&self, question: &TaxRequest) -> bool {
        let mut pairs = self.lines.iter().zip(&question.lines).chain([(&self.shipping, &question.shipping)]);
        self.question == question.hash()
            && self.lines.len() == question.lines.len()
            && pairs.all(|(tax, taxable)| (0..=taxable.amount).contains(tax))
            && (0..=if question.is_delivered { MAX_AMOUNT_MINOR } else { 0 }).contains(&self.shipping_excess)
            && self.taxes.len() <= 100
            && self.taxes.iter().all(|tax| (0..=MAX_AMOUNT_MINOR).contains(&tax.amount))
            && self.taxes.iter().map(|tax| tax.amount).sum::<i64>()
                == self.lines.iter().sum::<i64>() + self.shipping + self.shipping_excess
    }
}

/// Takes the provider's tax, and returns whether it did. Otherwise the shop's own rates count.
pub(super) fn apply(
    treatments: &Treatments<'_>,
    method: Option<&ShippingMethod>,
    priced: &mut Priced,
) -> bool {
    let Treatments { table, basket, found, .. } = treatments;
    let breakdown = &mut priced.breakdown;
    // The shop itself knows who and what is exempt.
    let may_owe = |reason| {
        matches!(
            reason,
            TaxReason::Destination
                | TaxReason::Origin
                | TaxReason::Export
                | TaxReason::NotRegistered
                | TaxReason::NoRate
        )
    };
    if !found.iter().any(|treatment| may_owe(treatment.reason)) {
        return false;
    }
    let is_gross = breakdown.prices_include_tax;
    let lines = basket.items.iter().zip(&breakdown.lines).map(|(item, line)| Taxable {
        // The provider would give an untaxed line its share of shipping.
        amount: if item.is_gift_card { 0 } else { line.total },
        quantity: item.quantity,
        is_gross,
        category: item.details.tax_category.clone(),
    });
    let question = TaxRequest {
        currency: basket.currency,
        place: treatments.place(found.iter().any(|treatment| treatment.is_goods)).clone(),
        lines: lines.collect(),
        shipping: Taxable {
            amount: breakdown.shipping.as_ref().map_or(0, |charge| charge.total),
            quantity: 1,
            is_gross: is_gross && !table.net_shipping,
            category: method.and_then(|method| method.tax_category.clone()),
        },
        is_delivered: breakdown.shipping.as_ref().is_some_and(|charge| !charge.is_pickup),
    };
    let Some(answer) = basket.checkout.outside_tax.as_ref().filter(|answer| answer.answers(&question)) else {
        if table.provider == TaxProvider::Outside {
            priced.obstacles.push(Rejection::new(
                Code::TaxUnavailable,
                "the tax provider has not responded for this cart",
            ));
        }
        priced.tax_question = Some(question);
        return false;
    };
    for ((line, tax), item) in breakdown.lines.iter_mut().zip(&answer.lines).zip(&basket.items) {
        line.tax = *tax;
        line.tax_in_prices = if is_gross { *tax } else { 0 };
        line.total += line.tax - line.tax_in_prices;
        line.tax_reason =
            Some(if item.is_gift_card { TaxReason::GiftCard } else { TaxReason::OutsideProvider });
    }
    if let Some(charge) = &mut breakdown.shipping {
        charge.tax = answer.shipping + answer.shipping_excess;
        charge.total += answer.shipping_excess + if question.shipping.is_gross { 0 } else { answer.shipping };
    }
    breakdown.taxes.clone_from(&answer.taxes);
    breakdown.tax_calculation = Some(answer.id.clone());
    true
}
