//! Series of numbers without gaps. Each prefix, with its year filled in, counts by itself.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use crate::calendar::Date;
use crate::ctx::Ctx;
use crate::invoice::{InvoiceSettings, InvoicesByNumber, Kind};
use crate::table;

table!(
    /// The counter of each series.
    Counters: String => Counter,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counter {
    pub next: u64,
    /// Whether a document has a number of the series.
    pub is_used: bool,
}

storage::versioned!(Counter, 1);

/// What the numbers of a series start with.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Series(pub String);

impl Series {
    pub(super) const TEST: &'static str = "TEST-";

    pub fn of(settings: &InvoiceSettings, kind: Kind, date: Date, is_test: bool) -> Self {
        let prefix = match kind {
            Kind::Invoice => &settings.invoice_prefix,
            Kind::CreditNote => &settings.credit_note_prefix,
        };
        let test = if is_test { Self::TEST } else { "" };
        Self(format!("{test}{}", prefix.replace("{year}", &date.year.to_string())))
    }

    pub fn counter(&self, read: &dyn ReadBytes) -> Result<Counter, Fault> {
        Ok(read.get::<Counters>(&self.0)?.unwrap_or(Counter { next: 1, is_used: false }))
    }

    pub fn number(&self, count: u64) -> String {
        format!("{}{count:06}", self.0)
    }

    /// Uses up the next number.
    pub(super) fn take(&self, ctx: &mut Ctx<'_, '_>) -> Result<String, Fault> {
        let count = self.first_free(&*ctx.tx)?;
        ctx.tx.put::<Counters>(&self.0, &Counter { next: count + 1, is_used: true })?;
        Ok(self.number(count))
    }

    /// Two series can spell the same number if a prefix ends with a digit. Then the later one skips it.
    fn first_free(&self, read: &dyn ReadBytes) -> Result<u64, Fault> {
        let mut count = self.counter(read)?.next;
        while read.contains::<InvoicesByNumber>(&self.number(count))? {
            count += 1;
        }
        Ok(count)
    }
}

/// Returns the number that the next document of a series gets.
pub fn next_number(read: &dyn ReadBytes, series: &Series) -> Result<String, Fault> {
    Ok(series.number(series.first_free(read)?))
}
