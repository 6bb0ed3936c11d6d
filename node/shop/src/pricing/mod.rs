//! What a cart costs: prices, promotions, shipping and tax.
//!
//! [`price`] is one pure function; quotes, carts, orders and simulations all call it. [`quote`] reads its
//! input from the state. The slice owns the merchant's rules and the uses of promotions. It never calls a tax
//! provider or VIES: their responses arrive in the command.

mod addition;
mod area;
mod arithmetic;
mod breakdown;
pub(crate) mod collections;
mod commands;
pub mod history;
pub(crate) mod kept;
mod member;
mod place;
mod postal;
mod price;
pub mod promotion;
#[cfg(test)]
mod properties;
mod quote;
mod regions;
mod requote;
mod rules;
pub mod shipping;
pub mod simulation;
pub mod tax;
mod territories;
#[cfg(test)]
mod tests;
mod unit_price;
mod unmatched;

pub(crate) use addition::{add_lines, check_parcel};
pub use area::Area;
pub use arithmetic::{Percent, half_up, spread};
pub use breakdown::{Breakdown, DiscountShare, PricedLine, TaxShare};
pub use collections::LazyCollections;
pub use commands::*;
pub use kept::KeptPrice;
pub(crate) use kept::Replaced;
pub use member::{Goods, Member, QuantityPrice};
pub use price::{Basket, Checkout, Item, Priced, price};
pub use quote::{Occasion, Proof, Shopper, quote};
pub(crate) use requote::Change;
pub(crate) use rules::changed as rules_changed;
pub use rules::{Rules, RulesCache, RulesChanged, RulesStamp};
pub use unit_price::{PriceRule, drop_ended_rules, group_price, public_price};
pub(crate) use unmatched::check_areas;
