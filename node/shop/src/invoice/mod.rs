//! Invoices and credit notes.
//!
//! No command decides what to invoice. Whenever an order is stored, `billable.rs` finds how much of its ledger the documents
//! should show, and `issue.rs` issues the difference to what they do show (`invoiced.rs`). So they agree with the ledger
//! after any sequence of changes, and a number is used only by a command that succeeds.

mod billable;

mod commands;
mod content;
#[cfg(test)]
mod content_tests;
mod event;
mod fonts;
mod invoiced;
mod issue;
mod local_tax;
mod model;
mod national;
mod numbers;
#[cfg(test)]
mod properties;
pub mod queries;
mod retention;
mod reversal;
mod settings;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
pub(crate) mod tests;
mod translation;
mod waiting;

pub use commands::*;
pub use event::{Event, Issued, Outcome};
pub use fonts::{Font, Fonts, FontsTable, MAX_ACTIVE_FONT_BYTES, MAX_FONT_BYTES};
pub use invoiced::{Invoiced, Ledgers};
pub(crate) use issue::reconcile;
pub use local_tax::{ExchangeRate, LocalNumber, Warning, add as add_local_tax};
pub use model::{
    Buyer, Invoice, Invoices, InvoicesByNumber, Kind, Line, LineKind, PaymentMeans, Reference, Rendering,
    Seller, Tax, TaxGroup,
};
pub use national::{Company, Note, NumberKind};
pub use numbers::{Counter, Counters, Series, next_number};
pub use retention::InvoicesToErase;
pub(crate) use retention::erase_later;
pub(crate) use reversal::cancel_if_wrongly_paid;
pub(crate) use settings::check_seller;
pub use settings::{InvoiceSettings, Invoicing, InvoicingTable, IssueOn, invoicing, seller};
pub use waiting::{Missing, MissingRate, WaitingInvoices};

/// The maximum number of documents that an order can have when staff ask for more.
const MAX_DOCUMENTS: usize = 250;
