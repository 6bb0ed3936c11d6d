//! The list of orders, and its saved views.

use axum::response::Response;
use serde_json::json;
use shop::user::Scope;
use shop::{Code, Detail, detail};
use shopnode_api_types::order::{MAX_BATCH, OrdersQuery};
use shopnode_api_types::pricing::{Bound, ShopZone};
use shopnode_api_types::{Limit, from_value};
use shopnode_app::lists::list_orders;
use shopnode_app::views::{delete_view, list_views, save_view};
use shopnode_base::language::Language;
use shopnode_files::import::{Decimal, minor_units};
use shopnode_gateway::Problem;

use crate::kit::{Form, Page, Screen, done};

pub(super) const PER_PAGE: u16 = 50;

/// Days in the shop's zone and amounts with decimals. They stand for the API's times and minor units.
const AS_TYPED: [&str; 4] = ["from", "to", "min", "max"];

/// Returns the API's query for the page's filters, without the parameters in `own`.
pub(super) fn query(page: &Page, own: &[&str]) -> Result<OrdersQuery, Problem> {
    let mut query: OrdersQuery = page.query(&[&AS_TYPED[..], own].concat())?;
    let invalid = |detail: Detail| Problem::new(Code::InvalidParameter, detail);
    let midnight = |text: &str, bound: Bound| {
        let day = text.parse().map_err(|_| invalid(detail!("{text:?} is not a date", text)))?;
        Ok::<_, Problem>(ShopZone::from(page.zone.clone()).bound_of(day, bound))
    };
    query.from = query.from.max(page.parameter("from").map(|text| midnight(text, Bound::Start)).transpose()?);
    let until = page.parameter("to").map(|text| midnight(text, Bound::End)).transpose()?;
    query.until = query.until.into_iter().chain(until).min();
    let sign = if page.language == Language::GERMAN { Decimal::Comma } else { Decimal::Point };
    for (name, total) in [("min", &mut query.min_total), ("max", &mut query.max_total)] {
        if let Some(text) = page.parameter(name) {
            let currency = *query.currency.get_or_insert(page.settings.currency);
            *total = Some(minor_units(text, currency, Some(sign)).map_err(invalid)?);
        }
    }
    Ok(query)
}

/// Returns the number of orders in a view such as `to_ship`, and whether there are more.
pub async fn count(page: &Page, view: &str) -> Result<(u64, bool), Problem> {
    let view = Some(from_value(json!(view))?);
    let query = OrdersQuery { view, limit: Limit::new(1), count: Some(true), ..OrdersQuery::default() };
    let found = list_orders(&page.call, query).await?.value;
    Ok((found.count.unwrap_or_default(), found.count_capped == Some(true)))
}

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let views = list_views(&page.call, "orders").await?;
    let content = async {
        let mut query = query(&page, &[])?;
        let filters = json!(query);
        // The plain list works without the read model, which a count would need.
        query.count = query.needs_read_model().then_some(true);
        query.limit = query.limit.or(Limit::new(PER_PAGE));
        let orders = list_orders(&page.call, query).await?.value;
        Ok(json!({"orders": orders, "api_query": filters, "batch": MAX_BATCH}))
    };
    Ok(page
        .list("orders/list.html", content.await)?
        .and(json!({"views": views, "has_past": super::past::exist(&page)?})))
}

/// Saves the list's filters as a view, or deletes one.
pub async fn change_view(page: Page, form: Form) -> Response {
    let changed = async {
        let name = form.text("name");
        let query = form.text("query");
        if form.text("_form") == "delete_view" {
            delete_view(&form.call, "orders", name).await?;
            return Ok(done("/console/orders", "deleted"));
        }
        save_view(&form.call, "orders", name.to_owned(), query.to_owned(), form.fingerprint).await?;
        Ok(done(format!("/console/orders?{query}"), "saved"))
    };
    let screen = async {
        page.call.require(Scope::OrdersView)?;
        show(page).await
    };
    form.submit(changed, screen).await
}
