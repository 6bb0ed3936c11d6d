//! Shipping labels, which are parts of their order: what to ask of a carrier, and what its responses mean.
//!
//! A request claims its units, and the purchase ships them. The label's id is its reference at the carrier. The slice never
//! calls a carrier, and names none.

mod commands;
mod event;
mod model;
mod parcel;
mod problem;
pub mod queries;
mod reason;
mod record;
mod refunded;
mod rewind;
mod service;
mod street;
mod units;
mod unship;

pub use commands::*;
pub use event::{Change, Changed};
pub use model::*;
pub use parcel::{Defaults, Route, defaults, details_of, hs_digits, sender};
pub use problem::ParcelProblem;
pub use reason::Reason;
pub use record::{LabelWork, LabelsByTime, LabelsToCheck};
pub(crate) use rewind::rewind;

/// The name of the worker's lease.
pub const QUEUE: &str = "labels";
