//! Promotions, quotes, calls to tax services, and simulations of pricing rules.

pub(crate) mod advice;
pub mod conversion;
pub mod members;
pub mod promotions;
pub mod quotes;
pub mod shipping_table;
pub mod simulations;
pub(crate) mod survey;
pub mod tax_categories;
pub(crate) mod tax_services;
pub mod tax_table;
