//! Customers, guests, and privacy requests.

pub mod applications;
mod list;
mod privacy;
mod record;

use shopnode_gateway::Routes;
use shopnode_operations::{self as op, Operation};

use crate::kit::ConsoleRoutes;

const LIST: &str = "/console/customers";

pub fn routes(routes: Routes) -> Routes {
    routes
        .get(LIST, list::customers, op::ListCustomers)
        .post("/console/customers/views", list::change_views, op::SaveCustomersView)
        .get(applications::LIST, applications::list, op::ListBusinessApplications)
        .get("/console/applications/{id}", applications::show, op::GetBusinessApplication)
        .post("/console/applications/{id}/approve", applications::approve, op::ApproveBusinessApplication)
        .post("/console/applications/{id}/decline", applications::decline, op::DeclineBusinessApplication)
        .get("/console/customers/guests", list::guests, op::ListGuests)
        .get("/console/customers/guest", record::guest, op::ListGuests)
        .get("/console/customers/new", record::blank, op::AddCustomer)
        .post("/console/customers/new", record::create, op::AddCustomer)
        .get("/console/customers/{id}", record::show, op::GetAnyCustomer)
        .post("/console/customers/{id}", record::save, op::PatchAnyCustomer)
        .get("/console/customers/{id}/export", privacy::export_by_id, op::ExportCustomer)
        .post("/console/customers/{id}/erase", privacy::erase_by_id, op::EraseCustomer)
        .get("/console/customers/privacy", privacy::show, op::ExportPerson)
        .post("/console/customers/privacy", privacy::look_up, op::ExportPerson.rights().changes_nothing())
        .get("/console/customers/privacy/export", privacy::export, op::ExportPerson)
        .post("/console/customers/privacy/erase", privacy::erase, op::ErasePerson)
}
