//! The ledger of an order: one entry for each change of what the buyer owes, and for each movement of money.
//!
//! A book at 21.40 with 7 % VAT is paid by card. It arrives dented, and staff take 10.70 off its price:
//!
//! | Reason | Net | Tax | Money |
//! | --- | --- | --- | --- |
//! | sale | 20.00 | 1.40 | |
//! | payment | | | 21.40 |
//! | price reduction | −10.00 | −0.70 | |
//! | refund | | | −10.70 |
//!
//! No command writes entries, so none can forget one. Whenever an order is stored, [`record`] works out what the sale is
//! worth now (`standing.rs`) and how much money has moved (`money.rs`), and appends what the entries do not have yet. An entry
//! never changes. Documents, reports and the books only add entries up.
//!
//! An order from before active version 10 has no entries. `derive.rs` works them out from its history.

mod classes;
mod derive;
mod entry;
mod goodwill;
mod money;
mod posting;
mod record;
mod services;
mod standing;
#[cfg(test)]
mod tests;

pub(crate) use classes::{UntaxedShipping, of_shipping as shipping_parts};
pub use derive::entries;
pub(crate) use derive::open;
pub use entry::{Entry, Movement, Reason, balance, without_gift_cards};
pub(crate) use goodwill::{agreed_sale, spread_goodwill, within};
pub use posting::{Class, Posting, Subject, by_class, difference, post, total};
pub(crate) use record::{record, record_rate_change};
pub use services::services;
pub(crate) use standing::Standing;
