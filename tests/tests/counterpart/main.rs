//! Tests against real third-party servers, clients and tools. `tests/run counterpart` installs them.

mod console;
mod http_cache;
mod integrations;
mod invoices;
mod journey;
mod lost_results;
mod oathtool;
mod oidc;
mod outside_provider;
mod pages;
mod passkeys;
mod pebble;
mod promtool;
mod s3;
mod schemathesis;
mod smtp;
mod storefront;
mod stripe;
