//! Quotes and the merchant's rules in the HTTP API, and the rules as spreadsheets.

mod list;
mod prices;
mod promotion;
mod quote;
pub mod sheet;
mod simulation;
mod tables;

pub use list::RulesQuery;
pub use prices::{PricesInput, VariantPrices};
pub(crate) use prices::{check_amounts, check_price_rules};
pub use promotion::{PromotionView, put_promotion};
pub(crate) use quote::read_checkout;
pub use quote::{CartQuery, Obstacle, PlaceInput, QuoteInput, QuoteView};
pub use simulation::{SimulationInput, SimulationView};
pub use tables::{set_shipping, set_tax};
