//! Settings keep what they hid or closed. Limits and periods return, because a wrong one may be the reason for the restore.

use shop::catalog::{FieldDefinition, Slug};
use shop::email::{EmailSettings, merchant_addresses};
use shop::invoice::InvoiceSettings;
use shop::payment::ManualPayers::{self, Clients, Customers, Everyone};
use shop::payment::offline::OfflineMethod;
use shop::returns::ReturnSettings;
use shop::settings::{Hidden, Settings};
use shop::storefront::{Access, Storefront, StorefrontSettings};

use super::{Revocable, decide};
use crate::bank_accounts::{has_lost_account, has_moved};

impl Revocable for Settings {
    fn keep_revocations(&mut self, later: &Self) {
        decide! {
            let Self {
                hidden_from_public, wholesale_groups, manual_payments, manual_payments_for, manual_payment_groups,
                offline_methods, payment_instructions, anonymize_unpaid_after_days, anonymize_all_after_days
            } = later;
            discard: store_name, currency, hold_minutes, payment_deadline_minutes, automatic_capture, cart_days,
                event_days, updated_at, revision, manual_payment_days, time_zone,
                search_synonyms, guest_hold_percent, guest_hold_units, guest_hold_exempt_units,
                country, weight_unit, skipped_setup_steps, checkout_fields
        }
        keep_longer(&mut self.anonymize_unpaid_after_days, *anonymize_unpaid_after_days);
        keep_longer(&mut self.anonymize_all_after_days, *anonymize_all_after_days);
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
        if has_lost_account(self.payment_instructions.as_deref(), payment_instructions.as_deref()) {
            self.payment_instructions = None;
        }
        let had_methods = !self.offline_methods.is_empty();
        self.offline_methods.retain_mut(|method| {
            let same = offline_methods.iter().find(|later| later.id == method.id);
            same.is_some_and(|later| restrict_method(method, later))
        });
        // Without any method, buyers could pay later without a method's limits.
        if had_methods && self.offline_methods.is_empty() && !offline_methods.is_empty() {
            self.manual_payments = false;
        }
    }
}

/// A period that was extended or unset later must not come back, because it would erase at once. `None` is for ever.
fn keep_longer(days: &mut Option<u32>, later: Option<u32>) {
    *days = days.zip(later).map(|(days, later)| days.max(later));
}

/// Offers a method only where both versions do. Returns false if that is nowhere, or if its money went elsewhere later.
fn restrict_method(method: &mut OfflineMethod, later: &OfflineMethod) -> bool {
    decide! {
        let OfflineMethod { account: _, instructions: _, kind, countries, max_total } = later;
        discard: id, title, days, remind_after_days
    }
    if method.kind != *kind || has_moved(method, later) {
        return false;
    }
    match (&mut method.max_total, max_total) {
        (_, None) => {}
        (Some(old), Some(new)) if old.currency != new.currency => return false,
        (Some(old), Some(new)) => old.amount = old.amount.min(new.amount),
        (old @ None, Some(new)) => *old = Some(*new),
    }
    // No countries means all.
    if method.countries.is_empty() {
        method.countries.clone_from(countries);
        return true;
    }
    method.countries.retain(|country| countries.is_empty() || countries.contains(country));
    !method.countries.is_empty()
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
        decide! { let Self { settings, password } = later; discard: updated_at, revision, locked_at }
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

impl Revocable for InvoiceSettings {
    fn keep_revocations(&mut self, later: &Self) {
        decide! {
            let Self { footer } = later;
            discard: issue_on, invoice_prefix, credit_note_prefix, separate_test_orders, tax_number,
                exemption_note, retention_years, exchange_rates, company
        }
        if has_lost_account(self.footer.as_deref(), footer.as_deref()) {
            self.footer = None;
        }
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
