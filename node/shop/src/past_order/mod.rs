//! Orders that were placed in another system, before the merchant moved in.
//!
//! They are history: a table of their own keeps them away from payments, stock, invoices and emails. They have no personal data
//! except the customer's id, so an erasure need not visit them.

mod commands;
mod model;
pub mod queries;

pub use commands::*;
pub use model::{
    PastFulfilment, PastLine, PastOrder, PastOrders, PastOrdersByCustomer, PastOrdersByNumber, PastPayment,
};
