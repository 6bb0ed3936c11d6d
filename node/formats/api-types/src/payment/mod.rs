//! Payments and refunds in the HTTP API.

mod balance;
mod bank_account;
mod corrections;
pub mod gift_card;
mod input;
mod list;
mod offline;
mod online;
mod overdue;
mod preview;
mod view;

pub use balance::{BalanceView, WithheldRefundView};
pub use corrections::{ClassifyRefundInput, ReversalInput};
pub(crate) use input::minor;
pub use input::*;
pub use list::*;
pub(crate) use offline::read_offline_methods;
pub use online::{OnlineMethodView, OnlineMethodsQuery};
pub use overdue::OverdueView;
pub use preview::*;
pub use view::*;
