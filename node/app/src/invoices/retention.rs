//! Tells until when invoices keep the name and address of a buyer who is erased.

use shop::calendar::Date;
use shop::ids::{CustomerId, OrderId};
use shop::invoice::queries;
use shop::order::OrdersByCustomer;
use shop::user::customer;
use shopnode_gateway::{Call, CommandResult, Problem};
use storage::{Fault, Read, Span, View};

/// An erasure that is done.
#[derive(Debug)]
pub struct Erased {
    pub done: CommandResult,
    /// `None`: no invoice names the person.
    pub invoices_kept_until: Option<Date>,
}

/// Returns the last day on which a document of these customers or orders names its buyer.
///
/// # Errors
/// As [`Call::read`].
pub async fn invoices_kept_until(
    call: &Call,
    customers: Vec<CustomerId>,
    mut orders: Vec<OrderId>,
) -> Result<Option<Date>, Problem> {
    let found = call.read(move |view| {
        for id in customers {
            orders.extend(customer_orders(view, id)?);
        }
        let mut last = None;
        for order in orders {
            let documents = queries::of_order(view, order)?;
            let named = documents.iter().filter(|(_, invoice)| invoice.buyer.is_some());
            last = last.max(named.map(|(_, invoice)| invoice.keep_until).max());
        }
        Ok(last)
    });
    Ok(found.await?.value)
}

/// Returns orders that the customer's client has placed, and those that staff have placed.
pub(crate) fn customer_orders(view: &View<'_>, id: CustomerId) -> Result<Vec<OrderId>, Fault> {
    let owner = customer(view, id, None)?.and_then(|found| found.owner);
    let mut orders = Vec::new();
    for placer in std::iter::once(None).chain(owner.map(Some)) {
        let span = Span::<OrdersByCustomer>::prefix(&(placer, Some(id))).reversed();
        for entry in view.scan(span) {
            orders.push(entry?.0.2);
        }
    }
    Ok(orders)
}
