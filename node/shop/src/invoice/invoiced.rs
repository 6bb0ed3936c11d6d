//! What the documents of an order add up to.

use serde::{Deserialize, Serialize};

use crate::ids::{InvoiceId, OrderId};
use crate::invoice::{InvoiceSettings, IssueOn};
use crate::ledger::Posting;
use crate::order::Order;
use crate::table;

table!(
    /// What is invoiced of each order that has an invoice.
    Ledgers: OrderId => Invoiced,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invoiced {
    /// Oldest first.
    pub documents: Vec<InvoiceId>,
    /// How many of the documents were canceled and replaced, or cancel others.
    pub replaced: u16,
    /// The settings at the first invoice hold for the order.
    pub by_shipment: bool,
    pub is_test: bool,
    /// The number of the order's lines that are invoiced whether they have shipped or not.
    pub whole_lines: u16,
    /// The number of refunds that the order had at the last document.
    pub refunds: u8,
    /// Invoices minus credit notes.
    pub postings: Vec<Posting>,
    /// The part of them that the documents have recorded for services, by class.
    #[serde(with = "storage::Since::<10>")]
    pub services: Vec<Posting>,
}

storage::versioned!(Invoiced, 1);

impl Invoiced {
    pub(super) fn new(settings: &InvoiceSettings, order: &Order) -> Self {
        Self {
            documents: Vec::new(),
            replaced: 0,
            by_shipment: settings.issue_on == IssueOn::Shipment,
            is_test: settings.separate_test_orders && order.is_test(),
            whole_lines: 0,
            refunds: 0,
            postings: Vec::new(),
            services: Vec::new(),
        }
    }
}
