//! Invoices for tests.

#![allow(clippy::unwrap_used, reason = "test support")]

use crate::ids::OrderId;
use crate::invoice::{Invoice, InvoiceSettings, IssueOn, UpdateInvoiceSettings, queries};
use crate::order::testing::Desk;
use crate::storefront::{StorefrontSettings, UpdateStorefront};
use crate::user::Address;

pub fn address(name: &str, country: &str, postal_code: &str) -> Address {
    Address {
        name: name.into(),
        line1: "1 Main St".into(),
        line2: None,
        city: "Town".into(),
        region: None,
        postal_code: Some(postal_code.into()),
        country: country.into(),
        phone: None,
        company: None,
        district: None,
    }
}

/// Makes a command that sets these settings, and the defaults for all others. Sandbox orders get real numbers.
pub fn settings(change: impl FnOnce(&mut InvoiceSettings)) -> UpdateInvoiceSettings {
    let mut settings =
        InvoiceSettings { issue_on: IssueOn::Payment, separate_test_orders: false, ..Default::default() };
    change(&mut settings);
    UpdateInvoiceSettings {
        if_revision: None,
        settings,
        next_invoice_number: None,
        next_credit_note_number: None,
    }
}

impl Desk {
    /// Lets the sandbox stand for a real card in a shop without invoices.
    pub fn mix_test_money(&mut self) {
        self.harness.ok(settings(|settings| settings.issue_on = IssueOn::Never));
    }

    /// Raises the active version, names the seller, and switches invoices on.
    pub fn issue_invoices(&mut self, issue_on: IssueOn) {
        self.harness.active_version = self.harness.active_version.max(9);
        let mut storefront = StorefrontSettings::default();
        storefront.identity.address = Some(address("Tea Ltd", "DE", "10115"));
        storefront.identity.vat_id = Some("DE123456788".into());
        self.harness.ok(UpdateStorefront {
            if_revision: None,
            settings: Box::new(storefront),
            password: None,
        });
        self.harness.ok(settings(|settings| settings.issue_on = issue_on));
    }

    /// Returns the invoices and credit notes of an order, oldest first.
    pub fn documents(&self, order: OrderId) -> Vec<Invoice> {
        let documents = queries::of_order(&self.harness.view(), order).unwrap();
        documents.into_iter().map(|(_, invoice)| invoice).collect()
    }
}
