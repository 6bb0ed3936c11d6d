use serde::{Deserialize, Serialize};
use shop::pricing::Rules;
use shop::pricing::promotion::Promotion;
use shop::pricing::shipping::ShippingTable;
use shop::pricing::simulation::Simulated;
use shop::pricing::tax::TaxTable;
use shop::rejection::Rejection;
use shop::time::Timestamp;
use utoipa::ToSchema;

use super::prices::check_period;
use super::promotion::read_promotion;
use super::tables::{check_shipping_table, read_tax_table};
use crate::{Checks, Cursor, item};

/// The body of `POST /admin/v1/simulations`: draft rules, and the period whose orders are repriced with them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SimulationInput {
    pub from: Option<Timestamp>,
    pub until: Option<Timestamp>,
    /// The time at which rates and promotions are evaluated. Defaults to now.
    pub at: Option<Timestamp>,
    /// Draft promotions. They apply regardless of their dates, and as if every shopper had entered their
    /// codes.
    pub promotions: Vec<Promotion>,
    pub tax: Option<TaxTable>,
    pub shipping: Option<ShippingTable>,
    pub cursor: Option<Cursor>,
}

/// The result for up to 2,000 orders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SimulationView {
    pub result: Simulated,
    /// Set if the period has more orders. Repeat the request with this value as `cursor`, and add up the
    /// results.
    pub next_cursor: Option<Cursor>,
}

impl SimulationInput {
    /// Returns today's rules with the drafts in them.
    pub fn draft(self, today: &Rules, active_version: u32) -> Result<Rules, Rejection> {
        let mut checks = Checks::new();
        let mut rules = today.clone();
        check_period(&mut checks, "", self.from, self.until);
        checks.length("/promotions", self.promotions.len(), 0..=50, "promotions");
        for (at, mut draft) in self.promotions.into_iter().enumerate().take(50) {
            read_promotion(&mut draft, &mut checks, &item("/promotions", at));
            rules.automatic.retain(|other| other.name != draft.name);
            rules.automatic.push(Promotion { code: None, from: None, until: None, ..draft });
        }
        if let Some(table) = self.tax {
            read_tax_table(rules.tax.insert(table), &mut checks, "/tax", active_version);
        }
        if let Some(table) = self.shipping {
            check_shipping_table(rules.shipping.insert(table), &mut checks, "/shipping");
        }
        checks.finish().map(|()| rules)
    }
}
