//! The reports of sales, tax and stock. `docs/reports.md` defines their figures.

pub(crate) mod daily;
pub(crate) mod entries;
mod sales;
mod stock;
pub(crate) mod stock_values;
mod sums;
mod tax;
#[cfg(test)]
pub(crate) mod tests;

pub use sales::sales;
pub use stock::stock;
pub use tax::tax;

use shop::Code;

use crate::Error;

pub(crate) fn too_large() -> Error {
    Error::rejected(Code::QueryLimitExceeded, "a sum of this report does not fit into 64 bits")
}
