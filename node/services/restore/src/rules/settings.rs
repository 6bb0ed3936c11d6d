//! Settings keep what they hid or closed. Limits and periods return, because a wrong one may be the reason for the restore.

use shop::catalog::{FieldDefinition, Slug};
use shop::email::{EmailSettings, merchant_addresses};
use shop::invoice::InvoiceSettings;
use shop::payment::ManualPayers::{self, Clients, Customers, Everyone};
use shop::returns::ReturnSettings;
use shop::settings::{Hidden, Settings};
use shop::storefront::{Access, Storefront, StorefrontSettings};

use super::{Revocable, decide};

impl Revocable for Settings {
    fn keep_revocations(&mut self, later: &Self) {
        decide! {
            let Self {
                hidden_from_public, wholesale_groups, manual_payments, manual_payments_for, manual_payment_groups
            } = later;
            discard: store_name, currency, hold_minutes, payment_deadline_minutes, automatic_capture, cart_days,
                event_days, updated_at, revision, payment_instructions, manual_payment_days, time_zone,
                search_synonyms, offline_methods, guest_hold_percent, guest_hold_units, guest_hold_exempt_units,
                country, weight_unit, skipped_setup_steps, checkout_fields
        }
        match (self.hidden_from_public, hidden_from_public) {
            (_, Hidden::Nothing) => {}
            // Everybody saw everything, so these groups gain nothing.
            (Hidden::Nothing, _) => self.wholesale_groups.clone_from(wholesale_groups),
            _ => self.wholesale_groups.retain(|group| wholesale_groups.contains(group)),
        }
        self.hidden_from_public = self.hidden_from_public.max(*hidden_from_public);
        if self.manual_payments {
            self.manual_payments = *manual_payments;
            restrict_payers(self, *manual_payments_for, manual_payment_groups);
        }
    }
}

/// Lets only those pay later whom both versions allow. No groups means all customers.
fn restrict_payers(settings: &mut Settings, payers: Option<ManualPayers>, groups: &[Slug]) {
    match (settings.manual_payments_for, payers) {
        (Some(Clients), _) | (_, None | Some(Everyone)) => {}
        (Some(Customers), Some(Customers)) if !settings.manual_payment_groups.is_empty() => {
            settings.manual_payment_groups.retain(|group| groups.is_empty() || groups.contains(group));
            if settings.manual_payment_groups.is_empty() {
                settings.manual_payments_for = Some(Clients);
            }
        }
        (_, Some(Customers | Clients)) => {
            settings.manual_payments_for = payers;
            settings.manual_payment_groups = groups.to_vec();
        }
    }
}

impl Revocable for Storefront {
    fn keep_revocations(&mut self, later: &Self) {
        decide! { let Self { settings, password } = later; discard: updated_at, revision }
        self.settings.keep_revocations(settings);
        if self.password.is_some() || self.settings.access == Access::Password {
            self.password = password.or(self.password);
        }
    }
}

impl Revocable for StorefrontSettings {
    fn keep_revocations(&mut self, later: &Self) {
        decide! {
            let Self { order_emails: _, access, identity } = later;
            discard: languages, currencies, image_ratio, image_fit, announcement, home, menus,
                translations, withdrawal_function, guarantee_notice, guarantee_images, forms
        }
        if self.access == Access::Open || *access == Access::Off {
            self.access = *access;
        }
        self.order_emails.retain(|address| merchant_addresses(later).contains(address));
        // Without those recipients, the contact address gets the notices. So a former one must not return.
        if self.order_emails.is_empty() && self.identity.email != identity.email {
            self.identity.email.take_if(|address| !later.order_emails.contains(address));
        }
    }
}

impl Revocable for FieldDefinition {
    fn keep_revocations(&mut self, later: &Self) {
        decide! {
            let Self { is_public } = later;
            discard: key, label, kind, unit, display, is_filter, position, translations
        }
        self.is_public &= is_public;
    }
}

// These take nothing away. For a field that does, also repeat their command in `narrow.rs` and derive it in `gap.rs`.

impl Revocable for EmailSettings {
    fn keep_revocations(&mut self, later: &Self) {
        decide! { let Self {} = later; discard: sender, texts }
    }
}

impl Revocable for ReturnSettings {
    fn keep_revocations(&mut self, later: &Self) {
        decide! { let Self {} = later; discard: window_days, address, instructions }
    }
}

impl Revocable for InvoiceSettings {
    fn keep_revocations(&mut self, later: &Self) {
        decide! {
            let Self {} = later;
            discard: issue_on, invoice_prefix, credit_note_prefix, separate_test_orders, tax_number, footer,
                exemption_note, retention_years, exchange_rates, company
        }
    }
}
