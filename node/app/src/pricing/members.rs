//! Finds what the prices of a customer in a group depend on.

use std::time::Duration;

use shop::ids::CustomerId;
use shop::order::queries::list_of_owner;
use shop::pricing::tax::{TaxTable, VatCheck};
use shop::pricing::{Area, Checkout, Member};
use shop::settings::Hidden;
use shop::user::{Address, CustomerTerms, customer};
use shopnode_api_types::catalog::Prices;
use shopnode_auth::Principal;
use shopnode_gateway::{App, Call, Problem, Viewer};
use shopnode_integrations::tax::Purpose;
use storage::{Fault, ReadBytes};

use super::tax_services::foreign_issuer;

/// How many of a customer's latest orders offer their address.
const LATEST_ORDERS: usize = 5;
/// How long a page waits for VIES. The call goes on, so a later page has its result.
const VIES_WAIT: Duration = Duration::from_secs(1);

/// # Errors
/// When the state cannot be read.
pub async fn callers_prices(call: &Call) -> Result<Prices, Problem> {
    prices(&call.app, &call.principal, call.viewer()?).await
}

/// A member's prices are for the address and the VAT ID that their checkout fills in.
///
/// # Errors
/// When the state cannot be read.
pub async fn prices(app: &App, principal: &Principal, viewer: &Viewer) -> Result<Prices, Problem> {
    match principal.customer() {
        _ if viewer.hidden != Hidden::Nothing => Ok(Prices::Hidden),
        Some(id) if viewer.group.is_some() => Box::pin(own_prices(app, id, viewer)).await,
        _ => Ok(Prices::Public),
    }
}

async fn own_prices(app: &App, id: CustomerId, viewer: &Viewer) -> Result<Prices, Problem> {
    let seen = app.read_now(|view| Ok((customer(view, id, None)?, app.rules.get(view)?)));
    let (account, rules) = seen?.value;
    let Some(account) = account.and_then(|found| found.personal).map(shop::Private::into_inner) else {
        return Ok(Prices::Hidden);
    };
    let address = match account.addresses.first() {
        Some(saved) => Some(Area::of(saved)),
        None => app.read_local(move |view| Ok(addresses(view, id)?)).await?.value.first().map(Area::of),
    };
    let vat_check = match rules.tax.as_ref().zip(account.details.vat_id) {
        Some((table, vat_id)) => check_vat_id(app, table, id, vat_id).await,
        None => None,
    };
    Ok(Prices::Own(Box::new(Member {
        terms: CustomerTerms { group: viewer.group.clone(), ..account.terms },
        address,
        checkout: Checkout { vat_check, ..Checkout::default() },
        rules,
        now: app.health.shop_time(),
        active_version: app.health.active_version(),
    })))
}

/// Returns the addresses in a customer's account, and then those of their latest orders.
///
/// # Errors
/// When the state cannot be read.
pub fn addresses(read: &dyn ReadBytes, id: CustomerId) -> Result<Vec<Address>, Fault> {
    let account = customer(read, id, None)?.and_then(|found| found.personal);
    let mut all = account.map(|personal| personal.into_inner().addresses).unwrap_or_default();
    for (_, order) in list_of_owner(read, None, Some(id), true, None, LATEST_ORDERS)?.items {
        let personal = order.personal.map(shop::Private::into_inner);
        let used = personal.and_then(|personal| personal.shipping_address.or(personal.billing_address));
        let new = used.filter(|address| !address.line1.is_empty() && !all.contains(address));
        all.extend(new);
    }
    Ok(all)
}

/// Shares its results with the checkout, but not its rate limit: browsing must not use that up.
async fn check_vat_id(app: &App, table: &TaxTable, customer: CustomerId, id: String) -> Option<VatCheck> {
    let country = foreign_issuer(table, &id)?;
    let app = app.clone();
    let requester = table.vat_id.clone();
    let call = tokio::spawn(async move {
        let ids = (id.as_str(), requester.as_deref());
        let may_call = || app.tax.may_check_for_page(customer);
        app.tax.check_vat_id(ids, &Purpose::Quote, app.clock.now(), Duration::MAX, may_call).await
    });
    let (checked, at) = tokio::time::timeout(VIES_WAIT, call).await.ok()?.ok()?.ok()?;
    Some(VatCheck { country, result: checked.result, at, consultation_number: None })
}
