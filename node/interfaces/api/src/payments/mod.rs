//! Routes for payments. Only workers move money at the provider, never these routes.

use crate::adapter::Api;

mod admin;
mod gift_cards;
mod hooks;
mod online;

pub fn routes(api: &mut Api) {
    admin::routes(api);
    gift_cards::routes(api);
    hooks::routes(api);
    online::routes(api);
}
