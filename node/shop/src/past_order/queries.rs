//! Reads past orders.

use storage::{Fault, Read, ReadBytes, Span};

use super::model::number_key;
use super::{PastOrder, PastOrders, PastOrdersByCustomer, PastOrdersByNumber};
use crate::ids::{CustomerId, PastOrderId};
use crate::pagination::Found;

/// Returns past orders, newest first. Two stores of the other system may have used the same number.
pub fn list(
    read: &dyn ReadBytes,
    customer: Option<CustomerId>,
    number: Option<&str>,
    before: Option<PastOrderId>,
    limit: usize,
) -> Result<Found<PastOrder, PastOrderId>, Fault> {
    let before = before.unwrap_or(PastOrderId([u8::MAX; 16]));
    let load = |id: PastOrderId| {
        let missing = || Fault::corrupt("an index of past orders", format!("{id} is missing"));
        Ok((id, read.get::<PastOrders>(&id)?.ok_or_else(missing)?))
    };
    let found = match (number.map(number_key), customer) {
        (Some(number), _) => {
            let span =
                Span::<PastOrdersByNumber>::prefix(&number).until(&(number.clone(), before)).reversed();
            let is_wanted = |row: &Result<(_, PastOrder), _>| {
                customer.is_none() || row.as_ref().map_or(true, |(_, order)| order.customer_id == customer)
            };
            Found::of(read.scan(span).map(|row| load(row?.0.1)).filter(is_wanted), limit)
        }
        (None, Some(customer)) => {
            let span = Span::<PastOrdersByCustomer>::prefix(&customer).until(&(customer, before)).reversed();
            Found::of(read.scan(span).map(|row| load(row?.0.1)), limit)
        }
        (None, None) => Found::of(read.scan(Span::<PastOrders>::all().until(&before).reversed()), limit),
    };
    Ok(found?.map(|(_, order)| order))
}
