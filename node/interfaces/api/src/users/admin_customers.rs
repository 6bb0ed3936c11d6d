//! Routes for all customers and guests, for staff.

use http::StatusCode;
use shopnode_app::customer::buyers::{add_customer, find_customer, list_guests, update_customer};
use shopnode_app::customer::erase_customer;
use shopnode_app::customer::export::export_customer;
use shopnode_app::customer::privacy::{erase_person, export_person};
use shopnode_app::lists::list_customers;
use shopnode_gateway::{Problem, json};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListCustomers, async |call, query| list_customers(&call, query).await?.answer());
    api.add(op::GetAnyCustomer, async |call, id| {
        let seen = find_customer(&call, id).await?;
        seen.answer_revision(seen.value.revision, &call)
    });
    api.add(op::ExportCustomer, async |call, (id, query)| export_customer(&call, id, query).await?.answer());
    api.add(op::EraseCustomer, async |call, id| {
        // Staff may erase every client's customers, also if the staff member is itself a client.
        Ok(crate::invoices::erased(&erase_customer(&call, id, None).await?))
    });
    api.add(op::PatchAnyCustomer, async |call, (id, body)| {
        Ok(update_customer(&call, id, body.value, body.fingerprint).await?.no_content())
    });
    api.add(op::AddCustomer, async |call, body| {
        let (done, view) = add_customer(&call, body.value, body.fingerprint).await?;
        done.created(&format!("/admin/v1/customers/{}", view.id), &view)
    });
    api.add(op::ListGuests, async |call, query| list_guests(&call, query).await?.answer());
    api.add(op::ExportPerson, async |call, request| {
        let exported = export_person(&call, request).await.map_err(|problem| match problem.code() {
            shop::Code::InvalidValue => {
                Problem::new(shop::Code::InvalidParameter, format!("email: {}", problem.detail()))
            }
            _ => problem,
        });
        exported?.answer()
    });
    api.add(op::ErasePerson, async |call, body| {
        json(StatusCode::OK, &erase_person(&call, body.value).await?, None)
    });
}
