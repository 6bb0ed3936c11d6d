//! The value `page.bill` of the cart, the checkout and an order's page: the shop's [`Bill`], with a title for each amount.

use serde::Serialize;
use shop::Money;
use shop::bill::Bill;
use shop::pricing::Breakdown;
use shop::pricing::promotion::PromotionResult;
use shop::pricing::tax::TaxLine;

use super::summary::method_title;
use super::visit::Visit;

#[derive(Debug, Serialize)]
pub struct Amount {
    pub title: String,
    pub amount: Money,
}

#[derive(Debug, Serialize)]
pub struct BillView {
    pub subtotal: Money,
    pub discounts: Vec<Amount>,
    /// Null if nothing is shipped, or the price is not known yet.
    pub shipping: Option<Amount>,
    /// Taxes that are added to the prices.
    pub added_taxes: Vec<Amount>,
    pub total: Money,
    pub included_taxes: Vec<Amount>,
    /// What comes off the total: gift cards, and on an order's page also adjustments, returns and payments.
    pub gift_cards: Vec<Amount>,
    /// The total less `gift_cards`.
    pub due: Money,
    /// Whether the total can still change with the address.
    pub is_estimate: bool,
    /// Whether a gift card pays less than it has, because a smaller rest could not be charged.
    pub is_minimum_due: bool,
}

impl BillView {
    pub fn of(visit: &Visit, bill: &Bill, pricing: Option<&Breakdown>) -> BillView {
        let row = |title, amount| Amount { title, amount: bill.money(amount) };
        let discounts = bill.discounts(pricing).into_iter();
        let discounts = discounts.map(|(promotion, amount)| row(discount_title(visit, promotion), -amount));
        let taxes = bill.taxes(pricing).into_iter().map(|(rate, amount)| row(tax_title(visit, rate), amount));
        let (included_taxes, added_taxes) = taxes.partition(|_| bill.includes_tax);
        let charge = pricing.and_then(|pricing| pricing.shipping.as_ref());
        let method = charge.map(|charge| method_title(visit, charge.title.as_deref(), charge.is_pickup));
        let deductions = deductions(visit, bill);
        BillView {
            subtotal: bill.money(bill.subtotal),
            discounts: discounts.collect(),
            shipping: method.map(|title| row(title, bill.shipping)),
            added_taxes,
            total: bill.money(bill.total),
            included_taxes,
            due: bill.money(if deductions.is_empty() { bill.total } else { bill.balance.unpaid }),
            gift_cards: deductions,
            is_estimate: false,
            is_minimum_due: false,
        }
    }
}

fn deductions(visit: &Visit, bill: &Bill) -> Vec<Amount> {
    let balance = &bill.balance;
    let row = |title, amount: i64| Amount { title, amount: bill.money(-amount) };
    let cards = balance.gift_cards.iter().map(|amount| ("gift_card", *amount));
    let credits = [("adjusted", balance.adjusted), ("returned", balance.returned)];
    let named = cards.chain(credits.into_iter().filter(|(_, amount)| *amount > 0));
    let mut rows = Vec::from_iter(named.map(|(name, amount)| row(visit.text("bill", name), amount)));
    // An order that is simply paid needs no rows below its total.
    let is_simply_paid = rows.is_empty() && balance.unpaid == 0;
    if balance.paid != 0 && !is_simply_paid && !storage::planted!("page-ignores-part-payment") {
        rows.push(row(visit.frame.texts.get("invoice", "paid").to_owned(), balance.paid));
    }
    rows
}

/// Returns the refunds that have not reached the buyer from this order.
pub fn other_refunds(visit: &Visit, bill: &Bill) -> Vec<Amount> {
    let balance = &bill.balance;
    let all = [
        ("to_refund", balance.to_refund),
        ("exchanged", balance.exchanged),
        ("passed_back", balance.passed_back),
    ];
    let row = |(name, amount)| Amount { title: visit.text("bill", name), amount: bill.money(amount) };
    all.into_iter().filter(|(_, amount)| *amount > 0).map(row).collect()
}

fn discount_title(visit: &Visit, promotion: Option<&PromotionResult>) -> String {
    match promotion {
        Some(PromotionResult { code: Some(code), .. }) => code.clone(),
        Some(PromotionResult { title: Some(title), .. }) => visit.frame.translate(title),
        _ => visit.text("bill", "discount"),
    }
}

fn tax_title(visit: &Visit, rate: Option<&TaxLine>) -> String {
    let Some(rate) = rate else { return visit.text("bill", "tax") };
    visit.frame.texts.tax_title(rate, |name| visit.frame.translate(name), |name| visit.text("bill", name))
}
