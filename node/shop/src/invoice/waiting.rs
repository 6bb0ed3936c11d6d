//! Invoices that wait for an exchange rate. An invoice cannot be changed, so none is issued without the rate of its month.

use serde::{Deserialize, Serialize};

use crate::calendar::Date;
use crate::ids::OrderId;
use crate::invoice::ExchangeRate;
use crate::money::Currency;
use crate::{Code, Rejection, detail, table};

table!(
    /// The orders whose invoice is due, with the rate that it lacks.
    WaitingInvoices: OrderId => MissingRate,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissingRate {
    /// The currency of the order.
    pub currency: Currency,
    pub tax_currency: Currency,
    /// The day whose rate the invoice needs.
    pub date: Date,
}

storage::versioned!(MissingRate, 1);

impl MissingRate {
    /// Returns the earliest day from which the rate may be.
    pub fn first_day(&self) -> Date {
        Date { day: 1, ..self.date }
    }

    pub fn is_among(&self, rates: &[ExchangeRate]) -> bool {
        let days = self.first_day().to_string()..=self.date.to_string();
        rates.iter().any(|rate| {
            rate.currency == self.currency
                && rate.tax_currency == self.tax_currency
                && days.contains(&rate.valid_from)
        })
    }

    pub(super) fn rejection(&self) -> Rejection {
        let detail = detail!(
            "the invoice needs an exchange rate from {currency} to {tax_currency} that begins between {first} and {last}: add it in the invoice settings",
            currency = self.currency,
            tax_currency = self.tax_currency,
            first = self.first_day().to_string(),
            last = self.date.to_string()
        );
        Rejection::new(Code::Conflict, detail)
    }
}
