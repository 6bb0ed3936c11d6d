//! Advice of extensions at the checkout: live shipping rates, hidden methods, or a refusal.
//!
//! The node that takes a request calls the extensions, and the command carries their responses. Apply checks that each is
//! for this cart and has not expired, and computes discounts, tax and totals itself. Orders that staff agree on with a buyer
//! (drafts, exchanges and edits) take no advice.

mod cart;
mod given;
mod response;
mod result;
mod settings;

pub use cart::{AdviceAddress, AdviceCart, AdviceLine};
pub(crate) use given::{Advised, check, explain_to_staff};
pub use given::{GivenAdvice, colliding_rate};
pub use response::{Advice, InvalidAdvice, LiveRate};
pub(crate) use result::check_payment;
pub use result::{AdviceResult, hides_payment};
pub(crate) use settings::connection_changed;
pub use settings::{AdviceSettings, Adviser, OnFailure};
