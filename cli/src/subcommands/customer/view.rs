//! Customers as tables.

use serde_json::json;
use shop::private::Private;
use shopnode_api_types::Page;
use shopnode_api_types::user::{CustomerView, GuestView, Purchases};

use crate::subcommands::order::address_line;
use crate::table::{Cell, Table, Tone, format_money, format_time};

pub fn list(customers: &[CustomerView]) -> Table {
    let mut header = vec!["ID", "EMAIL", "NAME", "GROUP", "COUNTRY", "CREATED"];
    if customers.iter().any(|customer| customer.purchases.is_some()) {
        header.extend(["ORDERS", "SPENT"]);
    }
    let mut table = Table::new(&header);
    for customer in customers {
        let mut row = vec![
            Cell::of(customer.id),
            email(customer),
            Cell::maybe(customer.name.as_ref().map(Private::reveal)),
            Cell::maybe(customer.terms.group.as_ref()),
            Cell::maybe(customer.addresses.reveal().first().map(|address| &address.country)),
            Cell::time(customer.created_at),
        ];
        row.extend(customer.purchases.iter().flat_map(purchases));
        table.row(row);
    }
    table
}

pub fn guests(guests: &Page<GuestView>) -> Vec<Table> {
    let mut table = Table::new(&["EMAIL", "NAME", "ORDERS", "SPENT"]);
    for guest in &guests.data {
        let [orders, spent] = purchases(&guest.purchases);
        let name = Cell::maybe(guest.name.as_ref().map(Private::reveal));
        table.row(vec![Cell::text(guest.email.reveal()), name, orders, spent]);
    }
    vec![table]
}

fn purchases(bought: &Purchases) -> [Cell; 2] {
    let spent = Vec::from_iter(bought.spent.iter().copied().map(format_money));
    let more = if bought.is_capped { "+" } else { "" };
    [Cell::number(format!("{}{more}", bought.orders)), Cell::text(spent.join(", "))]
}

pub fn one(customer: &CustomerView) -> Vec<Table> {
    let details = customer.details.reveal();
    let internal = customer.internal.reveal();
    let mut rows = vec![
        ("id", Cell::of(customer.id)),
        ("email", email(customer)),
        ("name", Cell::maybe(customer.name.as_ref().map(Private::reveal))),
        ("phone", Cell::maybe(customer.phone.as_ref().map(Private::reveal))),
        ("company", Cell::maybe(details.company.as_ref())),
        ("VAT id", Cell::maybe(details.vat_id.as_ref())),
        ("language", Cell::maybe(details.language.as_ref())),
        ("group", Cell::maybe(customer.terms.group.as_ref())),
        ("note", Cell::maybe(details.note.as_ref())),
        ("internal tags", Cell::maybe((!internal.tags.is_empty()).then(|| internal.tags.join(", ")))),
    ];
    for (title, answer) in
        [("marketing by email", internal.marketing.email), ("marketing by SMS", internal.marketing.sms)]
    {
        rows.extend(answer.map(|is_given| (title, Cell::text(if is_given { "yes" } else { "no" }))));
    }
    rows.extend(internal.note.as_ref().map(|note| ("internal note", Cell::text(note))));
    let metadata = internal.metadata.0.iter().map(|(key, value)| format!("{key}={}", json!(value)));
    rows.extend(metadata.map(|entry| ("internal metadata", Cell::text(entry))));
    for exemption in &customer.terms.tax_exemptions {
        let certificate = exemption.certificate.as_ref().map(|number| format!(", certificate {number}"));
        let until = exemption.until.map(|until| format!(", until {}", format_time(until)));
        let text =
            format!("{}{}{}", exemption.area, certificate.unwrap_or_default(), until.unwrap_or_default());
        rows.push(("tax exempt in", Cell::text(text)));
    }
    rows.extend(
        customer.addresses.reveal().iter().map(|address| ("address", Cell::text(address_line(address)))),
    );
    rows.extend([
        ("client", Cell::maybe(customer.client_id)),
        ("created", Cell::time(customer.created_at)),
        ("changed", Cell::time(customer.updated_at)),
    ]);
    rows.extend(customer.erased_at.map(|at| ("erased", Cell::time(at))));
    vec![Table::details(rows)]
}

fn email(customer: &CustomerView) -> Cell {
    match customer.erased_at {
        Some(_) => Cell::text("(erased)").tone(Tone::Faint),
        None => Cell::maybe(customer.email.as_ref().map(Private::reveal)),
    }
}
