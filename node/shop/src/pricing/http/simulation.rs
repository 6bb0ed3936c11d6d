use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::prices::check_period;
use crate::http::{Checks, Cursor, item};
use crate::pricing::Rules;
use crate::pricing::promotion::Promotion;
use crate::pricing::shipping::ShippingTable;
use crate::pricing::simulation::Simulated;
use crate::pricing::tax::TaxTable;
use crate::rejection::Rejection;
use crate::time::Timestamp;

/// The body of `POST /admin/v1/simulations`: draft rules, and the period whose orders are repriced with them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "http", derive(utoipa::ToSchema))]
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
        let (mut checks, mut rules) = (Checks::new(), today.clone());
        check_period(&mut checks, "", self.from, self.until);
        checks.length("/promotions", self.promotions.len(), 0..=50, "promotions");
        for (at, mut draft) in self.promotions.into_iter().enumerate().take(50) {
            draft.read(&mut checks, &item("/promotions", at));
            rules.automatic.retain(|other| other.name != draft.name);
            rules.automatic.push(Promotion { code: None, from: None, until: None, ..draft });
        }
        if let Some(table) = self.tax {
            rules.tax.insert(table).read(&mut checks, "/tax", active_version);
        }
        if let Some(table) = self.shipping {
            rules.shipping.insert(table).check(&mut checks, "/shipping");
        }
        checks.finish().map(|()| rules)
    }
}
