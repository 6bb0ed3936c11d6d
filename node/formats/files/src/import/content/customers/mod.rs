//! Customers, from this shop's export or Shopify's (<https://help.shopify.com/en/manual/customers/import-export-customers>).
//!
//! A row adds to its customer, and an empty cell keeps the shop's value, except in `edit.rs`. No message repeats a cell, because
//! staff who may not see customers can read the job.

mod edit;

use serde_json::{Value, json};
use shop::catalog::Slug;
use shop::ids::CustomerId;
use shop::rejection::Rejection;
use shop::subscriber::Status;
use shop::user::{
    Address, Customer, Customers, CustomersByPhone, MarketingConsent, Personal, holder_of, is_same_email,
    normalize_email,
};
use shop::{Detail, detail};
use shopnode_api_types::user::{CustomerPatch, NEEDS_PHONE, PostalCodeError, read_address, read_phone};
use shopnode_api_types::{Checks, from_value};
use storage::{Fault, Read, View};

use super::table::{COMMAND, Column, Item, Row, columns};
use super::{ContentFile, Plan, Shop};
use crate::import::amount::{ROUNDED, is_rounded};
use crate::import::{Notes, truth};
use crate::stamp::Verdict;

columns! {
    EMAIL = "Email" | "Email address" | "E-mail",
    pub(super) ID = "id",
    ERASED_AT = "erased_at",
    COMMAND,
    NAME = "name",
    FIRST_NAME = "First Name",
    LAST_NAME = "Last Name",
    pub(super) PHONE = "Phone",
    BY_EMAIL = "Accepts Email Marketing" | "Accepts Marketing" | "accepts_email_marketing" | "Email Marketing: Status",
    BY_SMS = "Accepts SMS Marketing" | "accepts_sms_marketing" | "SMS Marketing: Status",
    VAT_ID = "vat_id",
    LANGUAGE = "language",
    NOTE = "Note",
    TAGS = "Tags",
    TAX_EXEMPT = "Tax Exempt",
    GROUP = "Customer Group" | "customer_group",
    COMPANY = "Default Address Company" | "Company",
    LINE1 = "Default Address Address1" | "Address1" | "line1",
    LINE2 = "Default Address Address2" | "Address2" | "line2",
    DISTRICT = "district",
    CITY = "Default Address City" | "City",
    REGION = "Default Address Province Code" | "Province Code" | "region",
    COUNTRY = "Default Address Country Code" | "Country Code" | "country",
    ZIP = "Default Address Zip" | "Zip" | "postal_code",
    ADDRESS_PHONE = "Default Address Phone" | "address_phone",
    ADDRESS_NAME = "address_name",
    ADDRESS_COMPANY = "address_company",
    pub(super) STAMP = "export_stamp",
}
/// The columns by the pointers of errors.
const FIELDS: [(&str, Column); 15] = [
    ("/details/vat_id", VAT_ID),
    ("/details/language", LANGUAGE),
    ("/name", &["Last Name", "name"]),
    ("/phone", PHONE),
    ("/details/company", COMPANY),
    ("/internal/note", NOTE),
    ("/internal/tags", TAGS),
    ("/address/name", &["Last Name", "address_name", "name"]),
    ("/address/company", COMPANY),
    ("/address/line2", LINE2),
    ("/address/city", CITY),
    ("/address/region", REGION),
    ("/address/country", COUNTRY),
    ("/address/postal_code", ZIP),
    ("/address", LINE1),
];

pub(super) fn plan(
    file: &ContentFile,
    view: &View<'_>,
    shop: &Shop,
    item: &Item,
    plan: &mut Plan,
) -> Result<(), Fault> {
    let row = &item.first;
    let typed = Some(file.text(row, EMAIL)).filter(|typed| !typed.is_empty());
    if let Some(other) = item.rows().nth(1) {
        let (column, what) = if id(file, row).is_some() {
            (ID, "id")
        } else if typed.is_some() {
            (EMAIL, "email address")
        } else {
            (PHONE, "phone number")
        };
        plan.notes.fail(
            other.line,
            file.name(column),
            format!("row {} has the same {what}: remove one of them", row.line),
        );
        return Ok(());
    }
    let exported = match id(file, row) {
        Some(id) => view.get::<Customers>(&id)?.map(|customer| (id, customer)),
        None => None,
    };
    if file.value(row, ERASED_AT).is_some() || exported.as_ref().is_some_and(|(_, it)| it.personal.is_none())
    {
        plan.notes.warn(
            row.line,
            file.name(ERASED_AT),
            detail!("this row is skipped, because it is that of an erased customer"),
        );
        return Ok(());
    }
    let email = match typed {
        Some(typed) => normalize_email(typed).map(Some).map_err(|error| (EMAIL, error.to_string())),
        None if number(file, row).is_none() => Err((PHONE, NEEDS_PHONE.to_owned())),
        None => Ok(None),
    };
    let Ok(email) = email.map_err(|(column, detail)| plan.notes.fail(row.line, file.name(column), detail))
    else {
        return Ok(());
    };
    let is_edit = exported.is_some();
    let known = if is_edit { exported } else { find(file, view, shop, row, email.as_deref())? };
    if !file.check_command(row, known.is_some(), &mut plan.notes) {
        return Ok(());
    }
    let before = known.as_ref().and_then(|(_, customer)| customer.personal.clone());
    // Another spelling would count as a new address, and sign the customer out.
    let stored = before.as_ref().map(|before| before.reveal().email.clone());
    let email = email.map(|email| stored.filter(|stored| is_same_email(stored, &email)).unwrap_or(email));
    let decision = match &email {
        Some(email) => shop::subscriber::decision(view, email)?,
        None => None,
    };
    let errors = plan.notes.error_count;
    let mut reader = Reader { file, row, notes: &mut plan.notes };
    let patch = match before.as_ref().map(|before| before.reveal()) {
        Some(before) if is_edit => reader.edit(email.as_deref(), before, decision),
        before => reader.patch(email, before, decision),
    };
    if plan.notes.error_count > errors {
        return Ok(());
    }
    let planned: Result<(_, shop::Command), _> = match &known {
        Some((id, customer)) => CustomerPatch::command(*id, customer, patch)
            .map(|update| (update.personal.clone(), update.into())),
        None => from_value(patch)
            .and_then(CustomerPatch::create)
            .map(|create| (create.personal.clone(), create.into())),
    };
    match planned {
        Ok((after, command)) => {
            let verdict =
                Verdict::of(view, file.text(row, ID), file.text(row, STAMP), before.as_ref(), &after)?;
            if plan.admits(verdict, row.line, file.name(STAMP)) {
                plan.add(row.line, before, after, command);
            }
        }
        Err(rejection) => file.refuse(row, without_values(rejection), &FIELDS, &mut plan.notes),
    }
    Ok(())
}

pub(super) fn id(file: &ContentFile, row: &Row) -> Option<CustomerId> {
    file.text(row, ID).parse().ok()
}

/// Returns the number that identifies a customer without an email address.
pub(super) fn number(file: &ContentFile, row: &Row) -> Option<String> {
    file.phone(row, PHONE, shop::input::country(file.text(row, COUNTRY)))
}

fn full_name(file: &ContentFile, row: &Row) -> Option<String> {
    let names =
        Vec::from_iter([FIRST_NAME, LAST_NAME].into_iter().filter_map(|column| file.value(row, column)));
    Some(names.join(" ")).filter(|name| !name.is_empty()).or_else(|| file.value(row, NAME))
}

/// Finds a row's customer by email address, or else by phone number.
fn find(
    file: &ContentFile,
    view: &View<'_>,
    shop: &Shop,
    row: &Row,
    email: Option<&str>,
) -> Result<Option<(CustomerId, Customer)>, Fault> {
    if let Some(email) = email
        && let Some(id) = holder_of(view, email, None, shop.active_version)?
    {
        return Ok(view.get::<Customers>(&id)?.map(|customer| (id, customer)));
    }
    let Some(number) = number(file, row) else { return Ok(None) };
    let Some(id) = view.get::<CustomersByPhone>(&number)? else { return Ok(None) };
    // A new email address can sign in to the account, and people may share a phone. So the name must match too.
    let is_same = |known: &Personal| {
        email.is_none()
            || (known.email.is_empty() && known.name.is_some() && known.name == full_name(file, row))
    };
    let found = view.get::<Customers>(&id)?;
    let found =
        found.filter(|customer| customer.personal.as_ref().is_some_and(|known| is_same(known.reveal())));
    Ok(found.map(|customer| (id, customer)))
}

fn without_values(mut rejection: Rejection) -> Rejection {
    for at in &mut rejection.errors {
        if let Some((_, expected)) = at.detail.rsplit_once("`: ") {
            at.detail = expected.into();
        }
    }
    rejection
}

struct Reader<'a> {
    file: &'a ContentFile,
    row: &'a Row,
    notes: &'a mut Notes,
}

impl Reader<'_> {
    fn value(&self, column: Column) -> Option<String> {
        self.file.value(self.row, column)
    }

    fn warn(&mut self, column: Column, detail: impl Into<Detail>) {
        self.notes.warn(self.row.line, self.file.name(column), detail);
    }

    /// Returns a merge patch of the customer. `decision` is that of the subscriber with their address.
    fn patch(&mut self, email: Option<String>, before: Option<&Personal>, decision: Option<bool>) -> Value {
        let name = full_name(self.file, self.row);
        let (mut addresses, mut internal) =
            before.map(|before| (before.addresses.clone(), before.internal.clone())).unwrap_or_default();
        let address = self.address(name.clone());
        addresses.extend(address.filter(|new| !addresses.contains(new)));
        for tag in self.file.text(self.row, TAGS).split(',').map(shop::input::line) {
            if !tag.is_empty() && !internal.tags.contains(&tag) {
                internal.tags.push(tag);
            }
        }
        internal.note =
            Some(self.file.text(self.row, NOTE).to_owned()).filter(|note| !note.is_empty()).or(internal.note);
        internal.marketing = self.marketing(internal.marketing, decision);
        let has_exemption = before.is_some_and(|before| !before.terms.tax_exemptions.is_empty());
        if truth(self.file.text(self.row, TAX_EXEMPT)) == Some(true) && !has_exemption {
            self.warn(
                TAX_EXEMPT,
                detail!("a tax exemption needs its country or state: add it to the customer"),
            );
        }
        let mut patch = json!({"addresses": addresses, "internal": internal});
        let phone = if email.is_some() { self.phone(PHONE) } else { number(self.file, self.row) };
        for (member, value) in [("email", email), ("name", name), ("phone", phone)] {
            value.into_iter().for_each(|value| patch[member] = value.into());
        }
        for (member, column) in [("company", COMPANY), ("vat_id", VAT_ID), ("language", LANGUAGE)] {
            self.value(column).into_iter().for_each(|value| patch["details"][member] = value.into());
        }
        if let Some(group) = self.group() {
            patch["terms"] = json!({"group": group});
        }
        patch
    }

    fn group(&mut self) -> Option<Slug> {
        let group = self.value(GROUP)?.to_lowercase().replace(' ', "-").parse().ok();
        if group.is_none() {
            let detail = detail!("expected a group's name, such as wholesale");
            self.notes.fail(self.row.line, self.file.name(GROUP), detail);
        }
        group
    }

    fn marketing(&mut self, known: MarketingConsent, decision: Option<bool>) -> MarketingConsent {
        let said = match self.file.says(self.row, Status::Unsubscribed) {
            Some(_) => Some(false),
            None => self.consent(BY_EMAIL, decision.or(known.email)),
        };
        // Shopify also writes "no" for those who were never asked, and staff cannot renew a subscription.
        if (said, decision) == (Some(false), Some(true)) {
            self.warn(BY_EMAIL, detail!("the customer has subscribed in this shop, which is kept: import a suppression list to end it"));
        }
        MarketingConsent { email: decision.or(said), sms: self.consent(BY_SMS, known.sms) }
    }

    /// An old file must not bring back a consent that was withdrawn.
    fn consent(&mut self, column: Column, known: Option<bool>) -> Option<bool> {
        let Some(text) = self.value(column) else { return known };
        let said = match super::consent::status(&text) {
            Some(Status::Pending) => return known,
            status => status.map(|status| status == Status::Subscribed),
        };
        match (said, known) {
            (None, _) => self.notes.fail(self.row.line, self.file.name(column), "expected yes or no"),
            (Some(true), Some(false)) => {
                self.warn(column, detail!("the customer has declined in this shop, which is kept"))
            }
            (said, _) => return said,
        }
        known
    }

    fn phone(&mut self, column: Column) -> Option<String> {
        let typed = self.value(column)?;
        let mut checks = Checks::new();
        if is_rounded(&typed) {
            self.warn(
                column,
                detail!("this cell is treated as empty: {reason}", reason = Detail::from(ROUNDED)),
            );
            return None;
        }
        let phone = read_phone(
            &mut checks,
            "",
            &typed,
            self.value(COUNTRY).as_deref().and_then(shop::input::country),
        );
        checks
            .finish()
            .map_err(|_| self.warn(column, "this cell is treated as empty: expected a phone number"))
            .ok()?;
        Some(phone)
    }

    /// Shopify keeps addresses that have only a country. An address in this shop needs a street.
    fn address(&mut self, name: Option<String>) -> Option<Address> {
        if self.value(LINE1).is_none() {
            let parts =
                [COUNTRY, REGION, CITY, ZIP, LINE2, DISTRICT, ADDRESS_PHONE, ADDRESS_NAME, ADDRESS_COMPANY];
            let stated = parts.into_iter().find(|column| self.value(column).is_some())?;
            self.warn(stated, detail!("the address is not imported, because it has no street"));
        }
        let typed = Address {
            line1: self.value(LINE1)?,
            name: self.value(ADDRESS_NAME).or(name).or(self.value(COMPANY)).unwrap_or_default(),
            line2: self.value(LINE2),
            city: self.value(CITY).unwrap_or_default(),
            region: self.value(REGION),
            postal_code: self.value(ZIP),
            country: self.value(COUNTRY).unwrap_or_default(),
            phone: self.phone(ADDRESS_PHONE),
            company: self.value(if self.file.has(ADDRESS_COMPANY) { ADDRESS_COMPANY } else { COMPANY }),
            district: self.value(DISTRICT),
        };
        self.checked(&typed)
    }

    fn checked(&mut self, typed: &Address) -> Option<Address> {
        let mut checks = Checks::new();
        let address = read_address(&mut checks, "/address", typed);
        let Err(rejection) = checks.finish() else {
            if let Some(error) = PostalCodeError::of(&address) {
                self.warn(ZIP, error.detail());
            }
            return Some(address);
        };
        for at in without_values(rejection).errors {
            let column = FIELDS
                .iter()
                .find(|(pointer, _)| at.pointer.starts_with(pointer))
                .map_or(LINE1, |field| field.1);
            self.warn(column, detail!("the address is not imported: {cause}", cause = at.detail));
        }
        None
    }
}
