//! Every text that a shopper meets, and how each language writes amounts, dates and plurals.

pub mod built_in;
mod cache;
pub mod check;
mod countries;
pub mod file;
mod format;
mod offered;
mod tax;
#[cfg(test)]
mod tests;
mod texts;

pub use cache::Derived;
pub use countries::Country;
pub use offered::{choose, known, offered, texts_for, texts_of};
pub use shopnode_base::language::Language;
pub use texts::{Origin, Text, Texts, fill};
