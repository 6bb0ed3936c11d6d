//! Routes for the catalogue, for shoppers and for staff.

use crate::adapter::Api;

mod categories;
mod changes;
mod fields;
mod images;
mod media;
mod private_files;
mod products;
mod store;

pub fn routes(api: &mut Api) {
    store::routes(api);
    products::routes(api);
    changes::routes(api);
    images::routes(api);
    media::routes(api);
    private_files::routes(api);
    categories::routes(api);
    fields::routes(api);
}
