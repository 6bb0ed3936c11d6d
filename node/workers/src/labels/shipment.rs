//! Describes a label's parcel for the carrier.

use shop::ids::LabelId;
use shop::label::{Label, Route, Street, details_of, hs_digits};
use shop::ledger::Reason;
use shop::order::Order;
use shop::pricing::tax::Tax;
use shop::user::Address;
use shop::{Halt, Money, Private, VERSIONS, invoice};
use shopnode_integrations::carrier::{Item, Party, Shipment, TaxNumber};
use storage::{Fault, Read, ReadBytes};

use super::customs::Values;

/// Returns `None` if an address or customs data is missing by now.
pub(super) fn of(
    read: &dyn ReadBytes,
    id: LabelId,
    order: &Order,
    label: &Label,
) -> Result<Option<Shipment>, Fault> {
    let (route, personal) =
        match (Route::of(read, order, &label.lines, label.to_pickup_point), &order.personal) {
            (Ok(route), Some(personal)) => (route, personal.reveal()),
            (Err(Halt::Fault(fault)), _) => return Err(fault),
            _ => return Ok(None),
        };
    let to = Address { phone: route.to.phone.clone().or_else(|| personal.phone.clone()), ..route.to.clone() };
    let billed = personal.billing_address.as_ref().and_then(|address| address.company.as_ref());
    let companies = [&to.company, &personal.details.company, &personal.details.vat_id];
    let is_for_business = companies.into_iter().flatten().chain(billed).any(|name| !name.trim().is_empty());
    let street = label.street.clone().map(Private::into_inner);
    let own_street = Street::of(&route.from, VERSIONS.most);
    let values = Values::of(order);
    let items = items(read, order, label, &values)?;
    let value = items.iter().map(|item| item.unit_value.amount * i64::from(item.quantity)).sum();
    let mut documents = invoice::queries::of_order(read, id.order())?.into_iter();
    let email = shop::storefront::storefront(read)?.settings.identity.email;
    let tax_number = tax_number(read, order, &to.country)?;
    Ok(Some(Shipment {
        reference: id,
        order_number: order.number,
        service: label.service.clone(),
        from: party(route.from, own_street, email),
        to: Private(party(to, street, Some(personal.email.clone()).filter(|it| !it.is_empty()))),
        pickup_point: order.pickup_point().filter(|_| label.to_pickup_point).cloned().map(Private),
        weight_grams: label.weight_grams,
        items,
        value: Money::new(value, order.currency),
        freight: Money::new(values.freight(value), order.currency),
        is_for_business,
        needs_customs: route.needs_customs,
        invoice_number: documents.rfind(|(_, it)| it.kind == invoice::Kind::Invoice).map(|(_, it)| it.number),
        tax_number,
    }))
}

/// Returns the seller's number in the country to which an order goes, unless the order bears no tax.
fn tax_number(read: &dyn ReadBytes, order: &Order, country: &str) -> Result<Option<TaxNumber>, Fault> {
    let is_exempted = order.adjustments.iter().any(|adjustment| adjustment.reason == Reason::TaxCorrection);
    if order.totals.tax == 0 || is_exempted {
        return Ok(None);
    }
    let registrations = read.get::<Tax>(&())?.map(|table| table.registrations).unwrap_or_default();
    let national =
        registrations.into_iter().find(|it| it.area.country() == country && it.area.region().is_empty());
    let number = national.and_then(|registration| registration.number);
    Ok(number.map(|number| TaxNumber { country: country.to_owned(), number }))
}

fn party(mut address: Address, street: Option<Street>, email: Option<String>) -> Party {
    // A carrier that reads only the lines must get the correction too.
    if let Some(Street { name, house_number }) =
        street.as_ref().filter(|_| street != Street::split(&address.line1))
    {
        let is_number_first =
            ["US", "CA", "GB", "IE", "AU", "NZ", "FR", "LU"].contains(&address.country.as_str());
        let line =
            if is_number_first { format!("{house_number} {name}") } else { format!("{name} {house_number}") };
        address.line1 = line.trim().to_owned();
        address.line2.take_if(|second| second.trim() == house_number);
    }
    Party { address, street, email }
}

fn items(
    read: &dyn ReadBytes,
    order: &Order,
    label: &Label,
    values: &Values<'_>,
) -> Result<Vec<Item>, Fault> {
    let average_grams = label.weight_grams / label.lines.iter().map(|(_, units)| units).sum::<u32>().max(1);
    let mut items = Vec::new();
    for &(at, quantity) in &label.lines {
        let line = &order.lines[usize::from(at)];
        let details = details_of(read, line)?;
        let units = i64::from(quantity);
        let value = values.of_units(at, units).max(units);
        // A price has whole minor units, so some units cost one more, and the sum is exact.
        let dearer = (value % units) as u32;
        let parts = [(quantity - dearer, value / units), (dearer, value / units + 1)];
        items.extend(parts.into_iter().filter(|(quantity, _)| *quantity > 0).map(|(quantity, price)| Item {
            sku: line.sku.to_string(),
            title: line.title.clone(),
            quantity,
            unit_weight_grams: details.weight_grams.unwrap_or(average_grams),
            unit_value: Money::new(price, order.currency),
            hs_code: hs_digits(&details),
            origin: details.origin.clone(),
        }));
    }
    // The items cannot weigh more than the parcel that staff have weighed.
    let parcel = u64::from(label.weight_grams);
    let sum: u64 =
        items.iter().map(|item| u64::from(item.unit_weight_grams) * u64::from(item.quantity)).sum();
    for item in &mut items {
        item.unit_weight_grams = (u64::from(item.unit_weight_grams) * parcel / sum.max(parcel)).max(1) as u32;
    }
    Ok(items)
}
