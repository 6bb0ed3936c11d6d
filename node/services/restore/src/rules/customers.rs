//! Customers' data and terms, and the promotions that they can use.

use shop::pricing::promotion::{Guests, Promotion};
use shop::pricing::tax::Exemption;
use shop::user::{BuyerDetails, CustomerTerms, InternalDetails, MarketingConsent, Personal};

use super::{Revocable, decide};

/// Keeps removals, a withdrawn consent, and a new email address, because the old one could sign in.
impl Revocable for Personal {
    fn keep_revocations(&mut self, later: &Self) {
        let Self { email, name, phone, addresses, details, terms, internal } = later;
        let BuyerDetails { company, vat_id, note, language: _, tags: _, metadata: _, purchase_order: _ } =
            details;
        let InternalDetails { note: staff_note, marketing, tags: _, metadata: _ } = internal;
        self.email.clone_from(email);
        for (text, last) in [
            (&mut self.name, name),
            (&mut self.phone, phone),
            (&mut self.details.company, company),
            (&mut self.details.vat_id, vat_id),
            (&mut self.details.note, note),
            (&mut self.internal.note, staff_note),
        ] {
            if last.as_deref().is_none_or(str::is_empty) && text.is_some() {
                text.clone_from(last);
            }
        }
        // A corrected address looks like a removed one, and the customer must not lose both versions.
        if self.addresses.iter().any(|address| !addresses.contains(address)) {
            self.addresses.clone_from(addresses);
        }
        self.terms.keep_revocations(terms);
        self.internal.marketing.keep_revocations(marketing);
    }
}

impl Revocable for MarketingConsent {
    fn keep_revocations(&mut self, &Self { email, sms }: &Self) {
        for (consent, wanted) in [(&mut self.email, email), (&mut self.sms, sms)] {
            if wanted == Some(false) || *consent == Some(true) {
                *consent = wanted;
            }
        }
    }
}

/// A customer who was moved to another group is in neither: they lost one, and the other is a grant.
impl Revocable for CustomerTerms {
    fn keep_revocations(&mut self, Self { group, tax_exemptions }: &Self) {
        if self.group != *group {
            self.group = None;
        }
        self.tax_exemptions.retain_mut(|old| {
            let last = tax_exemptions.iter().filter(|new| new.area == old.area);
            let longest = last.max_by_key(|new| (new.until.is_none(), new.until));
            let Some(Exemption { until, area: _, certificate: _ }) = longest else { return false };
            old.until = old.until.into_iter().chain(*until).min();
            true
        });
    }
}

/// A paused promotion gives nothing away if its code has leaked, and is not lost if it was ended by mistake.
impl Revocable for Promotion {
    fn keep_revocations(&mut self, later: &Self) {
        decide! {
            let Self { paused, code, single_use_codes, until, groups, guests } = later;
            discard: name, title, kind, percent, amounts, tiers, buy, get, get_products, max_sets, products,
                not_on_reduced, min_subtotals, min_quantity, areas, first_order, from, combines_with, max_uses,
                max_uses_per_customer, excluded, shipping_methods
        }
        let has_other_codes = *code != self.code || *single_use_codes != self.single_use_codes;
        let ends_sooner = until.is_some_and(|new| self.until.is_none_or(|old| new < old));
        let excludes_customers = !groups.is_empty()
            && (self.groups.is_empty() || self.groups.iter().any(|old| !groups.contains(old)));
        let excludes_guests = *guests == Some(Guests::Refused) && *guests != self.guests;
        self.paused |= *paused || has_other_codes || ends_sooner || excludes_customers || excludes_guests;
    }
}
