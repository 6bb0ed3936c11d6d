//! Routes for quotes, and for the merchant's prices, promotions, tax and shipping.

use crate::adapter::Api;

mod conversion;
mod last_change;
mod promotions;
mod quotes;
mod simulations;
mod tables;
pub(crate) mod zone;

pub fn routes(api: &mut Api) {
    quotes::routes(api);
    promotions::routes(api);
    tables::routes(api);
    conversion::routes(api);
    simulations::routes(api);
}
