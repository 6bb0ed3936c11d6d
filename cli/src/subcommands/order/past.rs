//! `shopctl order past`: lists the orders that were imported from another system.

use shop::ids::CustomerId;
use shop::past_order::PastOrder;
use shopnode_api_types::past_order::PastOrdersQuery;
use shopnode_operations::{self as op, Operation};

use crate::context::Context;
use crate::failure::Failure;
use crate::paging::{self, Paging};
use crate::table::{Cell, Table, format_money};

/// List the orders that were imported from another system, newest first
#[derive(Debug, clap::Args)]
pub struct Past {
    /// Only orders with this number in the other system
    number: Option<String>,
    /// Only this customer's orders
    #[arg(long, value_name = "ID")]
    customer: Option<CustomerId>,
    #[command(flatten)]
    paging: Paging,
}

impl Past {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let query = |limit, cursor| PastOrdersQuery {
            limit,
            cursor,
            customer_id: self.customer,
            number: self.number.clone(),
        };
        paging::list(context, &op::ListPastOrders.at([]), self.paging, query, list).await
    }
}

fn list(orders: &[PastOrder]) -> Table {
    let mut table = Table::new(&["NUMBER", "CREATED", "PAYMENT", "FULFILMENT", "TOTAL", "CUSTOMER"]);
    for order in orders {
        table.row(vec![
            Cell::text(&order.number),
            Cell::time(order.created_at),
            Cell::word(&order.payment_status),
            Cell::word(&order.fulfilment_status),
            Cell::text(format_money(order.total)),
            Cell::maybe(order.customer_id),
        ]);
    }
    table
}
