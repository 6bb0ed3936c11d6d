//! Routes for invoices and credit notes.

mod admin;
mod settings;
mod store;

use axum::response::Response;
use http::HeaderValue;
use shopnode_api_types::invoice::INVOICES_KEPT_UNTIL;
use shopnode_app::invoices::retention::Erased;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    admin::routes(api);
    settings::routes(api);
    store::routes(api);
}

/// Responds to an erasure. Released clients expect 204, so a header says until when invoices name the buyer.
pub fn erased(erased: &Erased) -> Response {
    let mut response = erased.done.no_content();
    let day = erased.invoices_kept_until.and_then(|day| HeaderValue::try_from(day.to_string()).ok());
    if let Some(day) = day {
        response.headers_mut().insert(INVOICES_KEPT_UNTIL, day);
    }
    response
}
