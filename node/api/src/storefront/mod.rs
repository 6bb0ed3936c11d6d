//! Routes for what the storefront shows besides the catalogue.

use crate::adapter::Api;

mod pages;
mod redirects;
mod settings;

pub fn routes(api: &mut Api) {
    settings::routes(api);
    pages::routes(api);
    redirects::routes(api);
}
