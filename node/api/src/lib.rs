//! The routes of the JSON API, one module for each area: extractors, access policies, OpenAPI attributes, status codes
//! and headers.
//!
//! A handler parses the request, calls a use case in `shopnode_app` or submits a command itself, and renders the
//! response. [`router_with`] is the crate's only export.

mod audit;
mod backups;
mod books;
mod broker;
mod carts;
mod catalog;
mod cluster;
mod errors;
mod exports;
mod find;
mod grafana;
mod imports;
mod invoices;
mod join_tokens;
mod metadata;
mod names;
mod notifications;
mod oauth;
mod openapi;
mod orders;
mod past_orders;
mod payments;
mod pricing;
mod probes;
mod providers;
mod reports;
mod returns;
mod sms;
mod sql;
mod staff;
mod stock;
mod storefront;
mod telemetry;
#[cfg(test)]
mod testing;
mod themes;
mod users;
mod views;
mod waiting_room;
mod webhooks;
mod withdrawals;

use shop::Code;
use shopnode_gateway::{App, Problem, Routes, document};

/// Adds the routes of all slices.
fn all(app: &App) -> Routes {
    let routes = Routes::new(app, document(app));
    let routes = probes::routes(routes);
    let routes = errors::routes(routes);
    let routes = openapi::routes(routes);
    let routes = oauth::routes(routes);
    let routes = catalog::routes(routes);
    let routes = storefront::routes(routes);
    let routes = themes::routes(routes);
    let routes = imports::routes(routes);
    let routes = exports::routes(routes);
    let routes = users::routes(routes);
    let routes = staff::routes(routes);
    let routes = stock::routes(routes);
    let routes = carts::routes(routes);
    let routes = pricing::routes(routes);
    let routes = orders::routes(routes);
    let routes = past_orders::routes(routes);
    let routes = returns::routes(routes);
    let routes = invoices::routes(routes);
    let routes = metadata::routes(routes);
    let routes = payments::routes(routes);
    let routes = providers::routes(routes);
    let routes = reports::routes(routes);
    let routes = books::routes(routes);
    let routes = find::routes(routes);
    let routes = notifications::routes(routes);
    let routes = sms::routes(routes);
    let routes = broker::routes(routes);
    let routes = webhooks::routes(routes);
    let routes = backups::routes(routes);
    let routes = join_tokens::routes(routes);
    let routes = audit::routes(routes);
    let routes = sql::routes(routes);
    let routes = views::routes(routes);
    let routes = withdrawals::routes(routes);
    let routes = waiting_room::routes(routes);
    let routes = telemetry::routes(routes);
    let routes = grafana::routes(routes);
    cluster::routes(routes)
}

/// Returns the router of all routes. `pages` adds those that are not in the OpenAPI document.
pub fn router_with(app: &App, pages: impl FnOnce(Routes) -> Routes) -> axum::Router<App> {
    let (router, document) = pages(all(app)).split();
    router.layer(axum::Extension(openapi::text(document))).method_not_allowed_fallback(async || {
        Problem::new(Code::MethodNotAllowed, "this path does not support this method")
    })
}

#[cfg(test)]
mod tests {
    use crate::testing::Harness;

    #[test]
    fn no_two_types_are_documented_under_one_name() {
        let routes = super::all(&Harness::new().app);
        assert!(routes.clashes().is_empty(), "{:?}", routes.clashes());
    }
}
