//! Tests through the whole router, as a client sees it: the gateway, the API and the pages over a shop in memory.

#![cfg(test)]

mod allocations;
mod apps;
mod audit;
mod backups;
mod balance;
mod cache;
mod catalog_changes;
mod certificate;
mod clients;
mod cluster_config;
mod commerce;
mod connected_worker;
mod console_controls;
mod console_design;
mod console_errors;
mod console_forms;
mod console_labels;
mod consumer_groups;
mod content;
mod conventions;
mod credentials;
mod document;
mod editing;
mod emails;
mod errors;
mod exports;
mod extensions;
mod filtered_lists;
mod find;
mod findings;
mod guard;
mod idempotency;
mod image_copies;
mod image_removal;
mod images;
mod import_age;
mod import_archives;
mod import_files;
mod import_people;
mod import_sale_rules;
mod import_work;
mod imports;
mod labels;
mod limits;
mod lists;
mod media;
mod metrics;
mod moving_in;
mod order_changes;
mod order_payments;
mod outside;
mod pages;
mod passkeys;
mod pickers;
mod pricing;
mod privacy;
mod private_files;
mod product_forms;
mod providers;
mod proxies;
mod read_model;
mod reads;
mod reports;
mod revocation;
mod rights;
mod search;
mod sendcloud;
mod setup;
mod sign_in;
mod sms;
mod sockets;
mod sql;
mod staff;
mod staff_ways;
mod storefront;
mod themes;
mod tls;
mod typed;
mod undo;
mod upstream;
mod woocommerce;

use axum::response::Response;
use shopnode_gateway::testing::Site;
use shopnode_gateway::{App, Problem, Reader};

type Harness = shopnode_gateway::testing::Harness<ApiAndPages>;

struct ApiAndPages;

impl Site for ApiAndPages {
    fn routes(app: &App) -> axum::Router<App> {
        shopnode::router(app)
    }

    fn error_page(app: &App, reader: &Reader, problem: &Problem, request_id: &str) -> Option<Response> {
        shopnode_pages::error_page(app, reader, problem, request_id)
    }
}
