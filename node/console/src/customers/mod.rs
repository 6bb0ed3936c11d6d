//! Customers, guests, and privacy requests.

mod list;
mod privacy;
mod record;

use shop::user::Scope;
use shopnode_gateway::{Policy, Routes};

use crate::kit::ConsoleRoutes;

const LIST: &str = "/console/customers";

pub fn routes(routes: Routes) -> Routes {
    let (read, write) = (Policy::staff(Scope::CustomersRead), Policy::staff(Scope::CustomersWrite));
    routes
        .get(LIST, list::customers, read)
        .post("/console/customers/views", list::change_views, write)
        .get("/console/customers/guests", list::guests, read)
        .get("/console/customers/guest", record::guest, read)
        .get("/console/customers/new", record::blank, write)
        .post("/console/customers/new", record::create, write)
        .get("/console/customers/{id}", record::show, read)
        .post("/console/customers/{id}", record::save, write)
        .get("/console/customers/privacy", privacy::show, read)
        .post("/console/customers/privacy", privacy::look_up, read.changes_nothing())
        .get("/console/customers/privacy/export", privacy::export, read)
        .post("/console/customers/privacy/erase", privacy::erase, write)
}
