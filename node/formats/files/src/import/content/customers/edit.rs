//! A row of this shop's export that still has its customer's `id`. Its cells replace the customer's values, and an empty one
//! removes its value.

use serde_json::{Value, json};
use shop::user::{Address, Personal};
use shop::{detail, input};

use super::{
    ADDRESS_COMPANY, ADDRESS_NAME, ADDRESS_PHONE, BY_EMAIL, BY_SMS, CITY, COMPANY, COUNTRY, Column, DISTRICT,
    EMAIL, GROUP, LANGUAGE, LINE1, LINE2, NAME, NOTE, PHONE, REGION, Reader, TAGS, VAT_ID, ZIP,
};

impl Reader<'_> {
    /// Returns a merge patch with the cells that differ from the customer.
    pub(super) fn edit(&mut self, email: Option<&str>, before: &Personal, decision: Option<bool>) -> Value {
        // An address signs in to the account, so a copied id or an old file must not change it.
        if self.file.has(EMAIL) && email.unwrap_or_default() != before.email {
            let detail = detail!(
                "the customer with this id has another email address: change it on their page, or clear the id to add a customer"
            );
            self.notes.fail(self.row.line, self.file.name(EMAIL), detail);
        }
        let Personal { mut name, mut phone, mut details, mut terms, mut internal, .. } = before.clone();
        self.file.set(&mut name, self.row, NAME);
        self.file.set(&mut details.company, self.row, COMPANY);
        self.file.set(&mut details.vat_id, self.row, VAT_ID);
        self.file.set(&mut details.language, self.row, LANGUAGE);
        self.edit_phone(&mut phone, PHONE);
        if self.file.has(GROUP) {
            terms.group = self.group();
        }
        if self.file.differs(self.row, TAGS, &internal.tags.join(", ")) {
            let tags = self.file.text(self.row, TAGS).split(',').map(input::line);
            internal.tags = tags.filter(|tag| !tag.is_empty()).collect();
        }
        if self.file.differs(self.row, NOTE, internal.note.as_deref().unwrap_or_default()) {
            internal.note = Some(self.file.text(self.row, NOTE).to_owned()).filter(|note| !note.is_empty());
        }
        for (column, known) in [(BY_EMAIL, internal.marketing.email), (BY_SMS, internal.marketing.sms)] {
            if known.is_some() && self.is_cleared(column) {
                self.warn(
                    column,
                    detail!("an empty cell keeps the customer's answer: enter no to withdraw a consent"),
                );
            }
        }
        let marketing = self.marketing(internal.marketing, decision);
        json!({
            "name": name, "phone": phone, "addresses": self.edit_addresses(before), "details": details, "terms": terms,
            "internal": {"tags": internal.tags, "note": internal.note, "marketing": marketing},
        })
    }

    fn is_cleared(&self, column: Column) -> bool {
        self.file.has(column) && self.value(column).is_none()
    }

    /// A spreadsheet that takes `+4930…` or `01067` for a number drops its start, which is no edit.
    fn has_other_digits(&self, column: Column, known: Option<&str>) -> bool {
        let known = known.unwrap_or_default();
        [known, known.trim_start_matches(['+', '0'])]
            .iter()
            .all(|text| self.file.differs(self.row, column, text))
    }

    fn edit_phone(&mut self, phone: &mut Option<String>, column: Column) {
        if self.is_cleared(column) {
            *phone = None;
        } else if self.has_other_digits(column, phone.as_deref()) {
            *phone = self.phone(column).or(phone.take());
        }
    }

    /// The row has the default address, and the others stay.
    fn edit_addresses(&mut self, before: &Personal) -> Vec<Address> {
        let Some((first, others)) = before.addresses.split_first() else {
            return Vec::from_iter(self.address(self.value(NAME).or(before.name.clone())));
        };
        // With further addresses, importing the file twice would remove two.
        if others.is_empty() && [LINE1, CITY, COUNTRY].into_iter().all(|column| self.is_cleared(column)) {
            self.warn(LINE1, detail!("the row has no address, so the customer's address is removed"));
            return Vec::new();
        }
        let mut typed = first.clone();
        for (text, column) in [
            (&mut typed.name, ADDRESS_NAME),
            (&mut typed.line1, LINE1),
            (&mut typed.city, CITY),
            (&mut typed.country, COUNTRY),
        ] {
            if self.file.differs(self.row, column, text) {
                *text = self.value(column).unwrap_or_default();
            }
        }
        self.file.set(&mut typed.company, self.row, ADDRESS_COMPANY);
        self.file.set(&mut typed.line2, self.row, LINE2);
        self.file.set(&mut typed.district, self.row, DISTRICT);
        self.file.set(&mut typed.region, self.row, REGION);
        if self.has_other_digits(ZIP, typed.postal_code.as_deref()) {
            typed.postal_code = self.value(ZIP);
        }
        self.edit_phone(&mut typed.phone, ADDRESS_PHONE);
        let edited = if typed == *first { None } else { self.checked(&typed) };
        std::iter::once(edited.as_ref().unwrap_or(first)).chain(others).cloned().collect()
    }
}
