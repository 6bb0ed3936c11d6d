//! The audit trail, and undoing changes.

use axum::response::Response;
use serde_json::{Value, json};
use shop::audit::MAX_CHANGES;
use shop::ids::OrderId;
use shop::user::Scope;
use shop::{Code, Timestamp};
use shopnode_api_types::Limit;
use shopnode_api_types::audit::AuditQuery;
use shopnode_api_types::pricing::{Bound, ShopZone};
use shopnode_app::audit::{find_history, list_history, undo_change};
use shopnode_app::names::Nameable;
use shopnode_gateway::{PathId, Problem, Routes};
use shopnode_operations as op;
use shopnode_pages::local_path;

use crate::kit::{ConsoleRoutes, Form, Page, Screen, done};

const ON_A_PAGE: u16 = 25;
const ON_A_CARD: u16 = 5;

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/history", list, op::ListAudit)
        .get("/console/history/{index}", show, op::GetAuditEntry)
        .post("/console/undo", undo, op::UndoAuditEntry)
}

/// Returns the latest changes of an object, for the macro `card` of `history/parts.html`. It is null if the member may not see
/// them.
pub async fn recent(page: &Page, object: &str) -> Result<Value, Problem> {
    if !page.may(Scope::AuditRead) {
        return Ok(Value::Null);
    }
    let query =
        AuditQuery { object: Some(object.to_owned()), limit: Limit::new(ON_A_CARD), ..AuditQuery::default() };
    Ok(json!({"object": object, "data": list_history(&page.call, query).await?.data}))
}

/// Returns the parameter with which a confirmation offers to undo a change. It is empty if the trail does not keep that many
/// records.
pub fn undo_parameter(index: u64, records: usize) -> String {
    if records <= usize::from(MAX_CHANGES) { format!("&undo={index}") } else { String::new() }
}

async fn list(page: Page) -> Result<Screen, Problem> {
    let content = async {
        let mut query: AuditQuery = page.query(&["q", "from", "to"])?;
        query.limit = Limit::new(ON_A_PAGE);
        query.since = bound_of(&page, "from", Bound::Start)?.or(query.since);
        query.until = bound_of(&page, "to", Bound::End)?.or(query.until);
        if let Some(name) = page.parameter("q") {
            let number = name.trim_start_matches('#');
            let orders = page.call.read_records(|view| Ok(OrderId::named(view, number)?)).await?.value;
            query.object =
                Some(orders.first().map_or_else(|| format!("products/{name}"), OrderId::to_string));
        }
        Ok::<_, Problem>(json!({"entries": list_history(&page.call, query).await?}))
    };
    page.list("history/list.html", content.await)
}

/// Returns the start or the end of the day in a parameter.
fn bound_of(page: &Page, parameter: &str, bound: Bound) -> Result<Option<Timestamp>, Problem> {
    let Some(text) = page.parameter(parameter) else { return Ok(None) };
    let day = text.parse().map_err(|_| Problem::new(Code::InvalidParameter, "enter a date"))?;
    Ok(Some(ShopZone::from(page.zone.clone()).bound_of(day, bound)))
}

async fn show(page: Page, PathId(index): PathId<u64>) -> Result<Screen, Problem> {
    Ok(page.show("history/entry.html", json!({"entry": find_history(&page.call, index).await?})))
}

async fn undo(page: Page, form: Form) -> Response {
    let undone = async {
        undo_change(&form.call, form.parse("index")?).await?;
        Ok(done(local_path(form.text("next")).unwrap_or("/console"), "undone"))
    };
    let entry = async {
        if !page.may(Scope::AuditRead) {
            return Ok(page.show("history/refused.html", json!({})));
        }
        show(page, PathId(form.parse("index")?)).await
    };
    form.submit(undone, entry).await
}
