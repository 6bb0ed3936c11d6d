//! Advice of extensions at the checkout: live shipping rates, hidden methods, or a refusal.
//!
//! The node that takes a request calls the extensions, and the command carries their responses. Apply checks that each is
//! for this cart and has not expired, and computes discounts, tax and totals itself.

mod settings;

pub use settings::{AdviceSettings, OnFailure};
