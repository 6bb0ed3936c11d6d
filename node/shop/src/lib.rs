//! The rules of the shop: a deterministic state machine.
//!
//! It owns the commands with their checks and effects, events and queries.
//! It never reads a clock, draws a random number, touches a file, a socket, a thread or an async runtime,
//! iterates a hash map, or computes with floats. Time and seed arrive with each command.
//!
//! The path of one order: [`apply`] → `order/commands/place.rs` → `pricing` → `inventory` holds the stock →
//! `payment` opens an attempt → [`ctx::Ctx::emit`] → one [`event::Batch`], one [`outcome::Outcome`].

#[cfg(not(feature = "schemas"))]
extern crate shopnode_no_schema as utoipa;

pub mod actor;
pub mod advice;
pub mod apply;
pub mod audit;
pub mod authority;
pub mod bill;
pub mod broker;
pub mod calendar;
pub mod cart;
pub mod catalog;
pub mod certificate;
pub mod cluster;
pub mod codes;
pub mod command;
pub mod ctx;
pub mod derived;
pub mod design;
mod detail;
pub mod email;
pub mod event;
pub mod extended;
pub mod guard;
pub mod idempotency;
pub mod ids;
pub mod import;
pub mod input;
pub mod inventory;
pub mod invoice;
pub mod job;
pub mod label;
pub mod lease;
pub mod ledger;
pub mod meta;
pub mod metadata;
pub mod money;
pub mod oauth;
pub mod order;
pub mod outbox;
pub mod outcome;
pub mod pagination;
pub mod passkey;
pub mod past_order;
pub mod payment;
pub mod precondition;
pub mod pricing;
pub mod private;
pub mod providers;
pub mod rejection;
pub mod replay;
pub mod restore;
pub mod returns;
pub mod settings;
pub mod sms;
pub mod staff;
pub mod storefront;
pub mod subscriber;
pub mod tables;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
pub mod time;
pub mod traffic;
pub mod unicode;
pub mod user;
pub mod version;
pub mod views;
pub mod webhook;
pub mod withdrawal;

pub use actor::Actor;
pub use apply::{EntryInfo, Reply, Shop};
pub use codes::Code;
pub use command::{Command, Envelope};
pub use ctx::Ctx;
pub use detail::{Argument, Detail, ToArgument};
pub use event::Event;
pub use money::{Currency, Money};
pub use outcome::Outcome;
pub use private::Private;
pub use rejection::{Halt, Rejection};
pub use time::Timestamp;
pub use version::{VERSIONS, VersionRange};
