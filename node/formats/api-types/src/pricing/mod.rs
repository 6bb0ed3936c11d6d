//! Quotes and the merchant's rules in the HTTP API.

mod codes;
mod conversion;
mod list;
mod prices;
mod promotion;
mod quote;
mod simulation;
mod tables;
mod zone;

pub use codes::*;
pub use conversion::*;
pub use list::*;
pub use prices::*;
pub use promotion::*;
pub use quote::*;
pub use simulation::*;
pub use tables::*;
pub use zone::{ShopZone, TIME_ZONE, read_time};
