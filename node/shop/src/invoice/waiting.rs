//! Invoices that wait for a setting. An invoice cannot be changed, so none is issued without a rate or a number that it needs.

use serde::{Deserialize, Serialize};

use crate::calendar::Date;
use crate::ids::OrderId;
use crate::invoice::{ExchangeRate, Warning};
use crate::money::Currency;
use crate::{Code, Rejection, detail, table};

table!(
    /// The orders whose invoice is due, with the first thing that it lacks.
    WaitingInvoices: OrderId => Missing,
    audit: None, secrets: None, files: None, personal: None;
);

/// What an invoice waits for. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Missing {
    Rate(MissingRate),
    /// The seller's number in a place whose tax the invoice charges.
    RegistrationNumber,
    /// The SIREN, on a French seller's invoice for a business.
    CompanyNumber,
}

storage::versioned!(Missing, 1);

impl Missing {
    pub(super) fn of(rate: Option<MissingRate>, warnings: &[Warning]) -> Option<Self> {
        let number = warnings.iter().find_map(|warning| match warning {
            Warning::MissingRegistrationNumber => Some(Self::RegistrationNumber),
            Warning::MissingCompanyNumber => Some(Self::CompanyNumber),
            Warning::MissingExchangeRate | Warning::StaleExchangeRate => None,
        });
        number.or(rate.map(Self::Rate))
    }

    pub const fn rate(self) -> Option<MissingRate> {
        match self {
            Self::Rate(rate) => Some(rate),
            Self::RegistrationNumber | Self::CompanyNumber => None,
        }
    }

    pub(super) fn rejection(&self) -> Rejection {
        let detail = match self {
            Self::Rate(rate) => return rate.rejection(),
            Self::RegistrationNumber => {
                detail!(
                    "the invoice needs your local tax number: add it to the registration in the tax settings"
                )
            }
            Self::CompanyNumber => detail!("the invoice needs your SIREN: add it in the invoice settings"),
        };
        Rejection::new(Code::Conflict, detail)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissingRate {
    /// The currency of the order.
    pub currency: Currency,
    pub tax_currency: Currency,
    /// The day whose rate the invoice needs.
    pub date: Date,
}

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

    fn rejection(&self) -> Rejection {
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
