//! What a buyer is charged, as pages, emails, the console and invoices show it. It is computed, and never stored.
//!
//! A bill is in the buyer's own prices. Tea costs 4.90 with 19 % VAT, and a business abroad takes 100 with a code for 10 %:
//!
//! | | The order | Its bill |
//! | --- | --- | --- |
//! | tea | 100 × 4.90 = 490.00 | 100 × 4.1177 = 411.77 |
//! | discount | −49.00 | −41.18 |
//! | tax in the prices | −70.41 | |
//! | total | 370.59 | 370.59 |

mod balance;
mod line;
#[cfg(test)]
mod tests;
mod totals;
mod unit_price;

pub use balance::Balance;
pub use line::Line;
pub(crate) use line::converted_discount;
pub use totals::Bill;
pub use unit_price::UnitPrice;
