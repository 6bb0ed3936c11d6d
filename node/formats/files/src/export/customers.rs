//! Customers, with their default address.

use shop::ids::CustomerId;
use shop::user::{Customer, Customers};
use storage::Read;

use super::sheet::{columns, text};
use super::{Cell, Context, Sheet};
use crate::stamp::stamp;

pub const CUSTOMERS: Sheet<CustomerId> = Sheet {
    name: "customers",
    header: CUSTOMER,
    rows: |view, id, context| {
        let Some(customer) = view.get::<Customers>(id)? else { return Ok(Vec::new()) };
        let stamp = customer.personal.as_ref().map(|personal| stamp(view, &id.to_string(), personal));
        Ok(vec![row(*id, &customer, stamp.transpose()?, context)])
    },
};

columns! {
    CUSTOMER, fn row(id: CustomerId, customer: &Customer, stamp: Option<String>, context: &Context) {
        let personal = customer.personal.as_ref().map(|personal| personal.reveal());
        let address = personal.and_then(|personal| personal.addresses.first());
    }
    "id" => Cell::plain(id),
    "created_at" => Cell::time(customer.created_at, &context.zone),
    "email" => text(personal.map(|personal| &personal.email)),
    "name" => text(personal.and_then(|personal| personal.name.as_ref())),
    "phone" => text(personal.and_then(|personal| personal.phone.as_ref())),
    "company" => text(personal.and_then(|personal| personal.details.company.as_ref())),
    "vat_id" => text(personal.and_then(|personal| personal.details.vat_id.as_ref())),
    "language" => text(personal.and_then(|personal| personal.details.language.as_ref())),
    "customer_group" => text(personal.and_then(|personal| Some(personal.terms.group.as_ref()?.as_str()))),
    "tags" => text(personal.map(|personal| personal.internal.tags.join(", "))),
    "line1" => text(address.map(|address| &address.line1)),
    "line2" => text(address.and_then(|address| address.line2.as_ref())),
    "district" => text(address.and_then(|address| address.district.as_ref())),
    "postal_code" => text(address.and_then(|address| address.postal_code.as_ref())),
    "city" => text(address.map(|address| &address.city)),
    "region" => text(address.and_then(|address| address.region.as_ref())),
    "country" => text(address.map(|address| &address.country)),
    "erased_at" => customer.erased_at.map(|at| Cell::time(at, &context.zone)).unwrap_or_default(),
    "accepts_email_marketing" => consent(personal.and_then(|personal| personal.internal.marketing.email)),
    "accepts_sms_marketing" => consent(personal.and_then(|personal| personal.internal.marketing.sms)),
    "address_name" => text(address.map(|address| &address.name)),
    "address_company" => text(address.and_then(|address| address.company.as_ref())),
    "address_phone" => text(address.and_then(|address| address.phone.as_ref())),
    "note" => text(personal.and_then(|personal| personal.internal.note.as_ref())),
    "export_stamp" => text(stamp),
}

fn consent(answer: Option<bool>) -> Cell {
    text(answer.map(|is_given| if is_given { "yes" } else { "no" }))
}
