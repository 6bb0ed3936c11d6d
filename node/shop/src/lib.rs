//! The rules of the shop: a deterministic state machine.
//!
//! It owns the commands with their checks and effects, events, queries, and the types of the HTTP API.
//! It never reads a clock, draws a random number, touches a file, a socket, a thread or an async runtime,
//! iterates a hash map, or computes with floats. Time and seed arrive with each command.
//!
//! The path of one order: [`apply`] → `order/commands/place.rs` → `pricing` → `inventory` holds the stock →
//! `payment` opens an attempt → [`ctx::Ctx::emit`] → one [`event::Batch`], one [`outcome::Outcome`].

pub mod actor;
pub mod apply;
pub mod audit;
pub mod broker;
pub mod cart;
pub mod catalog;
pub mod certificate;
pub mod cluster;
pub mod codes;
pub mod command;
pub mod ctx;
pub mod event;
pub mod extended;
pub mod grant;
mod growth;
#[cfg(feature = "http")]
pub mod http;
pub mod ids;
pub mod inventory;
pub mod level;
pub mod metadata;
pub mod money;
pub mod notification;
pub mod order;
pub mod outcome;
pub mod page;
pub mod passkey;
pub mod payment;
pub mod pricing;
pub mod private;
pub mod rejection;
mod replies;
pub mod sms;
#[cfg(feature = "http")]
pub mod spreadsheet;
pub mod staff;
pub mod tables;
#[cfg(test)]
pub(crate) mod testing;
pub mod time;
pub mod typed;
pub mod user;

pub use actor::Actor;
pub use apply::{EntryInfo, Reply, Shop};
pub use codes::Code;
pub use command::{Command, Envelope};
pub use ctx::Ctx;
pub use event::Event;
pub use level::{LEVELS, Levels};
pub use money::{Currency, Money};
pub use outcome::Outcome;
pub use private::Private;
pub use rejection::{Halt, Rejection};
pub use time::Timestamp;
