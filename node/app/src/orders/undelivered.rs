//! Keeps an erasure from destroying the address of goods that a buyer has paid for.
//!
//! Apply does not check this, because a restore must be able to repeat every erasure.

use shop::ids::{CustomerId, OrderId};
use shop::order::{Deliveries, Delivery, Order, Status, queries};
use shop::{Code, detail};
use shopnode_gateway::{Call, Problem};
use storage::{Fault, View};

use crate::invoices::retention::customer_orders;

/// Checks these orders, and those of these customers.
///
/// # Errors
/// `conflict` if one is paid and still to be shipped, and as [`Call::read`].
pub(crate) async fn check_delivered(
    call: &Call,
    customers: Vec<CustomerId>,
    mut orders: Vec<OrderId>,
) -> Result<(), Problem> {
    let checked = call.read(move |view| {
        for id in customers {
            orders.extend(customer_orders(view, id)?);
        }
        for id in orders {
            if let Some(order) = queries::get(view, id)?
                && is_owed(view, &order)?
            {
                let detail = detail!(
                    "order {number} is paid, and would lose its address before it is shipped: ship or cancel it first",
                    number = order.number
                );
                return Err(Problem::new(Code::Conflict, detail));
            }
        }
        Ok(())
    });
    checked.await?;
    Ok(())
}

fn is_owed(view: &View<'_>, order: &Order) -> Result<bool, Fault> {
    let is_open = matches!(order.status, Status::Open) && order.personal.is_some();
    if !is_open || order.captured() <= 0 {
        return Ok(false);
    }
    let deliveries = Deliveries::of(view, order)?;
    let mut lines = order.lines.iter().zip(deliveries.0);
    Ok(lines.any(|(line, delivery)| line.outstanding() > 0 && delivery != Delivery::Nothing))
}
