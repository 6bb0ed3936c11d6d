//! Shipping labels, which are parts of their order: what to ask of a carrier, and what its responses mean.
//!
//! A request claims its units, and the purchase ships them. The label's id is its reference at the carrier. The slice never
//! calls a carrier, and names none.

mod model;

pub use model::*;
