//! The page for SQL. A query may have personal data, so it is sent in a form and never in the address.

use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use shop::Code;
use shopnode_api_types::sql::SqlQuery;
use shopnode_app::sql::run_query;
use shopnode_app::views::{delete_view, list_views, save_view};
use shopnode_gateway::Problem;
use shopnode_sql::query::describe;
use shopnode_theme::format::encoded;

use crate::kit::{Form, Page, Screen, done};

const PATH: &str = "/console/sql";
const LIST: &str = "sql";
/// The most rows on the page.
const MAX_ROWS: usize = 500;

pub async fn show(page: Page) -> Result<Screen, Problem> {
    let saved = list_views(&page.call, LIST).await?;
    let chosen = saved.iter().find(|view| Some(view.name.as_str()) == page.parameter("view"));
    let content = json!({"saved": saved, "chosen": chosen, "tables": describe(page.call.rights()).tables});
    Ok(page.show("reports/sql.html", content))
}

pub async fn send(page: Page, form: Form) -> Result<Response, Problem> {
    let name = form.text("name");
    let query = form.text("query").to_owned();
    if matches!(form.action(), "save" | "delete") {
        let saved = async {
            if form.action() == "delete" {
                delete_view(&form.call, LIST, name).await?;
                return Ok(done(PATH, "deleted"));
            }
            save_view(&form.call, LIST, name.to_owned(), query, form.fingerprint).await?;
            Ok(done(format!("{PATH}?view={}", encoded(name)), "saved"))
        };
        return Ok(form.submit(saved, show(page)).await);
    }
    let result = run_query(&page.call, SqlQuery { query, parameters: Value::Null }).await;
    let screen = show(page).await?;
    let screen = match result.map(|result| result.value) {
        Ok(mut result) => {
            let count = result.rows.len();
            result.rows.truncate(MAX_ROWS);
            screen.and(json!({"result": result, "count": count})).with_form(&form, None)
        }
        // An error in a query has several lines, which mark its place.
        Err(problem) if matches!(problem.code(), Code::QueryInvalid | Code::QueryLimitExceeded) => {
            screen.and(json!({"failure": problem.detail()})).with_form(&form, None)
        }
        Err(problem) => screen.with_form(&form, Some(problem)),
    };
    Ok(screen.into_response())
}
