//! Routes for customers, their sessions and passkeys, API clients and their keys.

use crate::adapter::Api;

mod admin_customers;
mod apps;
mod clients;
mod customers;
mod email;
mod me;
pub(crate) mod passkeys;
mod session;

pub fn routes(api: &mut Api) {
    customers::routes(api);
    admin_customers::routes(api);
    session::routes(api);
    me::routes(api);
    email::routes(api);
    apps::routes(api);
    passkeys::routes(api);
    clients::routes(api);
}
