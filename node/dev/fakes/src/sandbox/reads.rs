//! Handles the requests that read: one object, a page of a list, or a search by metadata.

use axum::Json;
use axum::extract::{Extension, Path, RawQuery, State};
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};

use super::faults::{Fault, Target};
use super::form::Form;
use super::pipeline::{admit, apply_before, refused};
use super::refusal::Refusal;
use super::server::Disconnect;
use super::store::{App, Intent, Store};
use super::{authentication, checkout, disputes, objects};

type ReadResult = Result<Value, Refusal>;

pub(super) async fn account(State(app): State<App>, headers: HeaderMap) -> Response {
    if let Err(refusal) = authentication::check(&headers, &app.api_key) {
        return refused(refusal);
    }
    let id = "acct_sandbox";
    let settings = json!({"dashboard": {"display_name": "Sandbox"}});
    Json(json!({"id": id, "object": "account", "charges_enabled": true, "settings": settings}))
        .into_response()
}

pub(super) async fn intent(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    Path(id): Path<String>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    answer_read(&app, &disconnect, &headers, query, |store, mut form| {
        let expand = expands(&mut form);
        form.finish()?;
        Ok(objects::intent(store, store.intent(&id)?, &app.base_url, expand))
    })
    .await
}

pub(super) async fn tax_lines(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    Path(id): Path<String>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    answer_read(&app, &disconnect, &headers, query, |store, mut form| {
        let limit = limit(&mut form)?;
        form.finish()?;
        store.tax.line_items(&id, limit)
    })
    .await
}

pub(super) async fn intents(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    answer_read(&app, &disconnect, &headers, query, |store, mut form| {
        let expand = expands(&mut form);
        let from_s = form.take_i64("created[gte]")?.unwrap_or(i64::MIN);
        let to_s = form.take_i64("created[lte]")?.unwrap_or(i64::MAX);
        let limit = limit(&mut form)?;
        let after = form.take("starting_after");
        form.finish()?;
        // The list is newest first, so the page continues with the payments before the named one.
        let place = match after {
            None => store.intent_order.len(),
            Some(id) => store
                .intent_order
                .iter()
                .rposition(|other| *other == id)
                .ok_or_else(|| Refusal::missing("payment_intent", &id))?,
        };
        let older = store.intent_order[..place].iter().rev().filter_map(|id| store.intents.get(id));
        let in_window = older.filter(|intent| (from_s..=to_s).contains(&intent.created_s));
        Ok(page(store, &app.base_url, in_window, limit, expand))
    })
    .await
}

pub(super) async fn session(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    Path(id): Path<String>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    answer_read(&app, &disconnect, &headers, query, |store, mut form| {
        let expand = form.take_all("expand[]").iter().any(|path| path.starts_with("payment_intent"));
        form.finish()?;
        Ok(checkout::render(store, store.sessions.get(&id)?, &app.base_url, expand))
    })
    .await
}

pub(super) async fn sessions(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    answer_read(&app, &disconnect, &headers, query, |store, mut form| {
        let from_s = form.take_i64("created[gte]")?.unwrap_or(i64::MIN);
        let to_s = form.take_i64("created[lte]")?.unwrap_or(i64::MAX);
        let limit = limit(&mut form)?;
        let after = form.take("starting_after");
        form.finish()?;
        let older = match after {
            Some(id) => {
                store.sessions.get(&id)?;
                store.sessions.all.range(..id)
            }
            None => store.sessions.all.range::<String, _>(..),
        };
        let mut found = older.rev().map(|(_, it)| it).filter(|it| (from_s..=to_s).contains(&it.created_s));
        let shown =
            found.by_ref().take(limit).map(|it| checkout::render(store, it, &app.base_url, false)).collect();
        Ok(objects::list("/v1/checkout/sessions", shown, found.next().is_some()))
    })
    .await
}

pub(super) async fn search(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    answer_read(&app, &disconnect, &headers, query, |store, mut form| {
        if !store.settings.search {
            return Err(Refusal::missing("payment_intent", "search"));
        }
        let expand = expands(&mut form);
        let text = form.take("query").unwrap_or_default();
        let limit = limit(&mut form)?;
        form.finish()?;
        // The search supports only the query that the shop needs: metadata['key']:'value'.
        let parts = text.strip_circumfix("metadata['", '\'');
        let (key, value) = parts
            .and_then(|rest| rest.split_once("']:'"))
            .ok_or_else(|| Refusal::parameter("query", "parameter_invalid"))?;
        let all = store.intent_order.iter().rev().filter_map(|id| store.intents.get(id));
        let found = all.filter(|it| it.metadata.get(key).is_some_and(|found| found == value));
        let mut page = page(store, &app.base_url, found, limit, expand);
        page["object"] = json!("search_result");
        page["next_page"] = Value::Null;
        Ok(page)
    })
    .await
}

pub(super) async fn refund(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    Path(id): Path<String>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    answer_read(&app, &disconnect, &headers, query, |store, form| {
        form.finish()?;
        store.refunds.get(&id).map(objects::refund).ok_or_else(|| Refusal::missing("refund", &id))
    })
    .await
}

/// Lists the refunds of one payment, or all.
pub(super) async fn refunds(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    answer_read(&app, &disconnect, &headers, query, |store, mut form| {
        let id = form.take("payment_intent");
        let from_s = form.take_i64("created[gte]")?.unwrap_or(i64::MIN);
        let limit = limit(&mut form)?;
        let after = form.take("starting_after");
        form.finish()?;
        let mut ids: Vec<&String> = match id {
            Some(id) => store.intent(&id)?.charge.iter().flat_map(|charge| &charge.refunds).collect(),
            None => store.refunds.keys().collect(),
        };
        ids.retain(|id| store.refunds.get(*id).is_some_and(|refund| refund.created_s >= from_s));
        ids.sort();
        let ids = match after {
            None => &ids[..],
            Some(after) => {
                let place = ids.iter().position(|id| **id == after);
                &ids[..place.ok_or_else(|| Refusal::missing("refund", &after))?]
            }
        };
        let newest = ids.iter().rev().take(limit).filter_map(|id| store.refunds.get(*id));
        Ok(objects::list("/v1/refunds", newest.map(objects::refund).collect(), ids.len() > limit))
    })
    .await
}

pub(super) async fn dispute(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    Path(id): Path<String>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    answer_read(&app, &disconnect, &headers, query, |store, form| {
        form.finish()?;
        let mut all = store.intents.values().filter_map(disputes::object);
        all.find(|dispute| dispute["id"] == id).ok_or_else(|| Refusal::missing("dispute", &id))
    })
    .await
}

/// Lists the disputes of one payment, or all, newest first. Source: <https://docs.stripe.com/api/disputes/list>.
pub(super) async fn disputes(
    State(app): State<App>,
    Extension(disconnect): Extension<Disconnect>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Response {
    answer_read(&app, &disconnect, &headers, query, |store, mut form| {
        let payment = form.take("payment_intent");
        let from_s = form.take_i64("created[gte]")?;
        let limit = limit(&mut form)?;
        let after = form.take("starting_after");
        form.finish()?;
        let mut found: Vec<Value> = match payment {
            Some(id) => disputes::object(store.intent(&id)?).into_iter().collect(),
            None => store.intents.values().filter_map(disputes::object).collect(),
        };
        found.sort_by_cached_key(|dispute| (dispute["created"].as_i64(), dispute["id"].to_string()));
        if let Some(after) = after {
            let place = found.iter().position(|dispute| dispute["id"] == after);
            found.truncate(place.ok_or_else(|| Refusal::missing("dispute", &after))?);
        }
        found.retain(|dispute| dispute["created"].as_i64() >= from_s);
        let has_more = found.len() > limit;
        Ok(objects::list("/v1/disputes", found.into_iter().rev().take(limit).collect(), has_more))
    })
    .await
}

async fn answer_read(
    app: &App,
    disconnect: &Disconnect,
    headers: &HeaderMap,
    query: Option<String>,
    find: impl FnOnce(&Store, Form) -> ReadResult,
) -> Response {
    if let Some(response) = admit(app, headers).await {
        return response;
    }
    let fault = app.store().faults.strike(Target::Read);
    if let Some(planned) = &fault {
        if let Some(response) = apply_before(planned, disconnect).await {
            return response;
        }
        match planned.fault {
            Fault::Slow => {
                let delay_ms = planned.delay_ms.unwrap_or(app.store().settings.slow_delay_ms);
                tokio::time::sleep(std::time::Duration::from_millis(delay_ms)).await;
            }
            Fault::DropAfter => return disconnect.now().await,
            _ => {}
        }
    }
    let form = Form::parse(query.unwrap_or_default().as_bytes());
    let found = form.and_then(|form| find(&app.store(), form));
    match found {
        Ok(value) => Json(value).into_response(),
        Err(refusal) => refused(refusal),
    }
}

fn page<'a>(
    store: &Store,
    base_url: &str,
    mut found: impl Iterator<Item = &'a Intent>,
    limit: usize,
    expand: bool,
) -> Value {
    let shown: Vec<Value> =
        found.by_ref().take(limit).map(|it| objects::intent(store, it, base_url, expand)).collect();
    let has_more = found.next().is_some();
    json!({"object": "list", "url": "/v1/payment_intents", "data": shown, "has_more": has_more})
}

fn expands(form: &mut Form) -> bool {
    form.take_all("expand[]").iter().any(|path| path.contains("latest_charge"))
}

fn limit(form: &mut Form) -> Result<usize, Refusal> {
    match form.take_i64("limit")?.unwrap_or(10) {
        limit @ 1..=100 => Ok(limit as usize),
        _ => Err(Refusal::parameter("limit", "parameter_invalid_integer")),
    }
}
