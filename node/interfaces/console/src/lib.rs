//! The console: the pages in which staff run the shop. `kit/` has what all pages share, and each other module one section.

mod content;
mod customers;
mod design;
mod discounts;
mod drafts;
mod exports;
mod history;
mod home;
mod imports;
mod invoices;
mod kit;
mod labels;
mod line_fields;
mod manual;
mod order_changes;
mod orders;
mod products;
mod providers;
mod reports;
mod returns;
mod settings;
mod stock;
mod subscribers;
mod system;
mod withdrawals;

use shopnode_gateway::Routes;

/// Adds the console's routes.
pub fn routes(routes: Routes) -> Routes {
    let sections: &[fn(Routes) -> Routes] = &[
        content::routes,
        customers::routes,
        design::routes,
        discounts::routes,
        drafts::routes,
        exports::routes,
        history::routes,
        home::routes,
        imports::routes,
        invoices::routes,
        kit::routes,
        labels::routes,
        line_fields::routes,
        manual::routes,
        order_changes::routes,
        orders::routes,
        products::routes,
        providers::routes,
        reports::routes,
        returns::routes,
        settings::routes,
        stock::routes,
        system::routes,
        withdrawals::routes,
        subscribers::routes,
    ];
    sections.iter().fold(routes, |routes, add| add(routes))
}
