//! The shop's use cases, which the JSON API, the pages and the node itself call.
//!
//! A use case takes an authorized [`Call`](shopnode_gateway::Call), or the [`App`](shopnode_gateway::App) if there is no
//! request. It does what the state machine cannot: it verifies credentials, checks that the caller owns an object, calls
//! external services and runs jobs. It returns values and cookies, and leaves the response to its caller.
//!
//! An operation that is only one command or one query has no function here: the caller uses `Call` directly.

pub mod alerts;
pub mod articles;
pub mod audit;
pub mod backlog;
pub mod backups;
pub mod books;
pub mod browser_carts;
pub mod carts;
pub mod catalog;
pub mod clients;
pub mod config;
pub mod customer;
pub mod design;
pub mod drafts;
pub mod exports;
mod filtered_list;
pub mod find;
pub mod findings;
pub mod identity_provider;
pub mod imports;
pub mod invoices;
pub mod jobs;
pub mod labels;
pub mod languages;
pub mod lists;
pub mod media;
pub mod names;
pub mod oauth;
pub mod orders;
pub mod passkeys;
pub mod past_orders;
pub mod payments;
pub mod pickup_points;
pub mod pricing;
pub mod private_files;
pub mod providers;
pub mod reports;
mod request;
pub mod returns;
pub mod rewind;
pub mod services;
pub mod settings;
pub mod setup;
pub mod sql;
pub mod staff;
pub mod stock;
pub mod storefront;
pub mod subscribers;
mod table_search;
pub mod telemetry;
pub mod themes;
pub mod traffic;
pub mod upgrade;
pub mod views;
pub mod webhooks;
pub mod withdrawals;
