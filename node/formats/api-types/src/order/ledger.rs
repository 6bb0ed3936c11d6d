//! The entries of an order's ledger.

use serde::{Deserialize, Serialize};
use shop::ledger::{self, Entry, Posting, Reason, Subject};
use shop::order::Order;
use shop::pricing::tax::TaxReason;
use shop::pricing::{Area, Percent};
use shop::{Money, Timestamp};
use utoipa::ToSchema;

/// A change of the sale, or a movement of money.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LedgerEntryView {
    /// When it counts. A sale counts when it was placed, and a transfer when it was received.
    pub at: Timestamp,
    pub reason: Reason,
    /// How the sale has changed at each rate. Empty for a movement of money.
    pub tax_groups: Vec<LedgerTaxGroupView>,
    /// Positive if the shop gets it. Null for a change of the sale.
    #[schema(value_type = Option<crate::SignedMoney>)]
    pub money: Option<Money>,
}

/// Amounts that are taxed alike. They are positive if the buyer owes more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LedgerTaxGroupView {
    /// Null if the shop had not set up tax.
    pub reason: Option<TaxReason>,
    #[schema(value_type = crate::SignedMoney)]
    pub net: Money,
    /// The sum of `taxes`.
    #[schema(value_type = crate::SignedMoney)]
    pub tax: Money,
    pub taxes: Vec<LedgerTaxView>,
}

/// A tax. It has only an amount if an external provider has not named it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LedgerTaxView {
    pub name: Option<String>,
    pub percent: Option<Percent>,
    pub area: Option<Area>,
    #[schema(value_type = crate::SignedMoney)]
    pub amount: Money,
}

impl LedgerEntryView {
    /// Returns the entries in the order in which they were recorded.
    pub fn all(order: &Order) -> Vec<Self> {
        let money = |amount| Money::new(amount, order.currency);
        let tax = |(at, amount): (&u16, &i64)| {
            let rate = order.pricing.as_ref().and_then(|pricing| pricing.taxes.get(usize::from(*at)));
            LedgerTaxView {
                name: rate.map(|rate| rate.name.clone()),
                percent: rate.map(|rate| rate.percent),
                area: rate.map(|rate| rate.area.clone()),
                amount: money(*amount),
            }
        };
        let group = |sum: &Posting| LedgerTaxGroupView {
            reason: sum.class.reason,
            net: money(sum.net),
            tax: money(sum.tax()),
            taxes: sum.class.taxes.iter().zip(&sum.taxes).map(tax).collect(),
        };
        let entry = |entry: &Entry| Self {
            at: entry.at,
            reason: entry.reason,
            tax_groups: ledger::by_class(&entry.postings, Subject::Goodwill).iter().map(group).collect(),
            money: entry.money.map(|movement| money(movement.amount)),
        };
        ledger::entries(order).iter().map(entry).collect()
    }
}
