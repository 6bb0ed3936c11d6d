//! Routes for what the storefront shows besides the catalogue.

use crate::adapter::Api;

mod articles;
mod design;
mod languages;
mod pages;
mod redirects;
mod settings;

pub fn routes(api: &mut Api) {
    settings::routes(api);
    design::routes(api);
    languages::routes(api);
    pages::routes(api);
    articles::routes(api);
    redirects::routes(api);
}
