//! The books, and the figures for the one-stop shop. Their files come from the API, which takes the member's session.

use std::iter::successors;

use serde_json::{Value, json};
use shopnode_api_types::books::{DifferenceOrdersQuery, OneStopShopQuery, Quarter};
use shopnode_app::books;
use shopnode_gateway::Problem;

use super::chart::today;
use crate::kit::{Page, Screen};

/// A return can correct the last three years.
const QUARTERS: usize = 13;

pub(super) async fn summary(page: Page) -> Result<Screen, Problem> {
    let content = async { Ok(json!({"report": books::summary(&page.call, page.query(&[])?).await?.value})) };
    page.list("books/books.html", content.await)
}

pub(super) async fn orders(page: Page) -> Result<Screen, Problem> {
    let content = async {
        let query: DifferenceOrdersQuery = page.query(&[])?;
        let chosen = query.difference;
        Ok(json!({"chosen": chosen, "report": books::difference_orders(&page.call, query).await?.value}))
    };
    page.list("books/orders.html", content.await)
}

pub(super) async fn one_stop_shop(page: Page) -> Result<Screen, Problem> {
    let content = async {
        let query: OneStopShopQuery = page.query(&[])?;
        Ok(json!({"report": books::one_stop_shop(&page.call, &query).await?.value}))
    };
    Ok(page.list("books/one_stop_shop.html", content.await)?.and(quarters(&page)))
}

fn quarters(page: &Page) -> Value {
    let all = successors(Some(Quarter::of(today(page))), |quarter| Some(quarter.previous()));
    json!({"quarters": Vec::from_iter(all.take(QUARTERS).map(|quarter| quarter.to_string()))})
}
