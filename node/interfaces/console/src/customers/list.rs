//! The lists of customers and of guests.

use axum::response::Response;
use serde_json::json;
use shop::user::Scope;
use shopnode_api_types::Limit;
use shopnode_api_types::user::{CustomersQuery, GuestsQuery};
use shopnode_app::customer::buyers::{add_purchases, list_guests};
use shopnode_app::lists::list_customers;
use shopnode_app::views::{delete_view, list_views, save_view};
use shopnode_gateway::Problem;

use super::LIST;
use crate::kit::{Form, Page, Screen, done};

const ROWS: u16 = 50;

pub async fn customers(page: Page) -> Result<Screen, Problem> {
    let content = async {
        let asked: CustomersQuery = page.query(&[])?;
        let words = asked.q.clone();
        let is_first = asked.cursor.is_none();
        // A count needs the read model, which the plain list does without.
        let count = asked.needs_read_model().then_some(true);
        let query = CustomersQuery { limit: asked.limit.or(Limit::new(ROWS)), count, ..asked };
        let mut customers = list_customers(&page.call, query).await?.value;
        let has_sums =
            page.may(Scope::OrdersView) && add_purchases(&page.call, &mut customers.data).await.is_ok();
        let guests = match words.filter(|_| is_first && has_sums) {
            Some(words) => {
                list_guests(&page.call, GuestsQuery { q: Some(words), email: None }).await?.value.data
            }
            None => Vec::new(),
        };
        Ok(json!({"customers": customers, "has_sums": has_sums, "guests": guests}))
    };
    let views = list_views(&page.call, "customers").await?;
    Ok(page.list("customers/list.html", content.await)?.and(json!({"views": views})))
}

pub async fn guests(page: Page) -> Result<Screen, Problem> {
    let content =
        async { Ok(json!({"guests": list_guests(&page.call, page.query(&[])?).await?.value.data})) };
    let views = list_views(&page.call, "customers").await?;
    Ok(page.list("customers/guests.html", content.await)?.and(json!({"views": views})))
}

pub async fn change_views(page: Page, form: Form) -> Response {
    let changed = async {
        let name = form.text("name");
        let query = form.text("query");
        if form.text("_form") == "delete-view" {
            return delete_view(&form.call, "customers", name).await.map(|_| done(LIST, "deleted"));
        }
        save_view(&form.call, "customers", name.to_owned(), query.to_owned(), form.fingerprint).await?;
        Ok(done(format!("{LIST}?{query}"), "saved"))
    };
    form.submit(changed, customers(page)).await
}
