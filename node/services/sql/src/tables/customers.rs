//! Customers.

use rusqlite::types::Value;
use shop::ids::CustomerId;
use shop::user::{Address, Customer, Customers, Personal, Scope};

use super::lists::{self, CUSTOMER_WORDS};
use crate::record::Projected;
use crate::schema::{Cell, Kind, Rows, Table, json, table};

impl Projected for Customers {
    const TABLES: &'static [&'static Table] = &[&CUSTOMERS, &CUSTOMER_WORDS];

    fn owner(id: &CustomerId) -> Vec<Value> {
        vec![id.cell()]
    }

    fn rows(id: &CustomerId, customer: &Customer, rows: &mut Rows) {
        let personal = customer.personal.as_ref().map(|personal| personal.reveal());
        add_customer(rows, *id, customer, personal, personal.and_then(|personal| personal.addresses.first()));
        lists::index_customer(rows, personal);
    }
}

table! {
    /// Customers, with their default address. An erased customer keeps a row without personal data.
    CUSTOMERS {
        name: "customers",
        kind: Kind::Staff(Scope::CustomersRead),
        owner: &["id"],
        key: &["id"],
        // `lists` refers to these by their position.
        indexes: &[
            "(email)",
            "(client_id, id) WHERE client_id IS NOT NULL",
            "(country, id) WHERE country IS NOT NULL",
            "(updated_at, id)",
            "(erased_at) WHERE erased_at IS NOT NULL AND client_id IS NULL",
        ],
    }
    fn add_customer(id: CustomerId, customer: &Customer, personal: Option<&Personal>, address: Option<&Address>) {
        id TEXT = id,
        /// The API client that created the customer
        client_id TEXT = customer.owner,
        created_at TEXT = customer.created_at,
        updated_at TEXT = customer.updated_at,
        erased_at TEXT = customer.erased_at,
        email TEXT [CustomersRead] = personal.and_then(Personal::email_address),
        name TEXT [CustomersRead] = personal.and_then(|personal| personal.name.as_ref()),
        phone TEXT [CustomersRead] = personal.and_then(|personal| personal.phone.as_ref()),
        company TEXT [CustomersRead] = personal.and_then(|personal| personal.details.company.as_ref()),
        vat_id TEXT [CustomersRead] = personal.and_then(|personal| personal.details.vat_id.as_ref()),
        language TEXT [CustomersRead] = personal.and_then(|personal| personal.details.language.as_ref()),
        customer_group TEXT [CustomersRead] = personal.and_then(|personal| personal.terms.group.as_ref()),
        /// The tags that staff have set, as a JSON array
        tags TEXT [CustomersRead] = personal.and_then(|personal| json(&personal.internal.tags)),
        line1 TEXT [CustomersRead] = address.map(|address| &address.line1),
        line2 TEXT [CustomersRead] = address.and_then(|address| address.line2.as_ref()),
        postal_code TEXT [CustomersRead] = address.and_then(|address| address.postal_code.as_ref()),
        city TEXT [CustomersRead] = address.map(|address| &address.city),
        region TEXT [CustomersRead] = address.and_then(|address| address.region.as_ref()),
        country TEXT [CustomersRead] = address.map(|address| &address.country),
        /// 1 if the customer has agreed, 0 if they have declined
        accepts_email_marketing INTEGER [CustomersRead] = personal.and_then(|personal| personal.internal.marketing.email),
        accepts_sms_marketing INTEGER [CustomersRead] = personal.and_then(|personal| personal.internal.marketing.sms),
    }
}
