//! The operations of the HTTP API, each declared once: method, path, policy, input and output. The API serves them, the
//! console takes its rights from them, and `shopctl` calls them by name. See the crate's README.

mod declare;
mod headers;
pub mod input;
mod policy;
pub mod query;
pub mod schema;

mod access;
mod articles;
mod audit;
mod backups;
mod carriers;
mod carts;
mod catalog;
mod cluster;
mod connections;
mod customers;
mod design;
mod downloads;
mod drafts;
mod events;
mod files;
mod gift_cards;
mod guard;
mod invoices;
mod labels;
mod messages;
mod oauth;
mod orders;
mod payments;
mod pricing;
mod private_files;
mod providers;
mod reports;
mod returns;
mod staff;
mod stock;
mod storefront;
mod subscribers;
mod system;
mod telemetry;
mod views;
mod webhooks;
mod withdrawals;

pub use declare::{Description, Header, Operation, ResponseDescription, Route, Target};
pub use policy::{Access, Field, Media, Policy};

pub use self::{
    access::*, articles::*, audit::*, backups::*, carriers::*, carts::*, catalog::*, cluster::*,
    connections::*, customers::*, design::*, downloads::*, drafts::*, events::*, files::*, gift_cards::*,
    guard::*, invoices::*, labels::*, messages::*, oauth::*, orders::*, payments::*, pricing::*,
    private_files::*, providers::*, reports::*, returns::*, staff::*, stock::*, storefront::*,
    subscribers::*, system::*, telemetry::*, views::*, webhooks::*, withdrawals::*,
};
