//! Routes for the audit trail, for staff.

use axum::response::Response;
use http::StatusCode;
use shop::Code;
use shop::audit::{SetRetention, queries};
use shop::ids::{ApiKeyId, ClientId, OrderId, ProductId, StaffId};
use shop::user::Scope;
use shopnode_api_types::Page;
use shopnode_api_types::audit::{
    AuditChangeView, AuditEntryDetail, AuditEntryView, AuditQuery, AuditRetention,
};
use shopnode_app::names::{Nameable, ambiguous};
use shopnode_gateway::{Call, Json, PathId, Policy, Problem, Query, Routes};
use storage::View;
use utoipa_axum::routes;

pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::staff(Scope::AuditRead))
        .add(routes!(get), Policy::staff(Scope::AuditRead))
        .add(routes!(get_retention), Policy::staff(Scope::AuditRead))
        .add(routes!(put_retention), Policy::staff(Scope::SettingsWrite).recent())
}

/// Lists changes made by staff and API clients, newest first.
///
/// A page can have fewer entries than `limit`, or none, and still have a next page.
#[utoipa::path(
    get, path = "/admin/v1/audit", tag = "audit", operation_id = "list_audit",
    params(AuditQuery),
    responses((status = 200, description = "Entries of the audit trail", body = Page<AuditEntryView>))
)]
async fn list(call: Call, Query(query): Query<AuditQuery>) -> Result<Response, Problem> {
    let (mut filter, before, limit) = query.read()?;
    let seen = call.read(move |view| {
        filter.actor = filter.actor.map(|actor| actor_id(view, actor)).transpose()?;
        filter.object = filter.object.map(|object| object_id(view, object)).transpose()?;
        let found = queries::list(view, filter, before, limit)?;
        let found = found.try_map(|(index, entry)| AuditEntryView::of(view, index, &entry))?;
        Ok(Page::of(found, |entry| entry))
    });
    seen.await?.answer()
}

/// Returns the id of the staff member, client or key with this name. Other text is an id.
fn actor_id(view: &View<'_>, text: String) -> Result<String, Problem> {
    let found = [ids::<StaffId>(view, &text)?, ids::<ClientId>(view, &text)?, ids::<ApiKeyId>(view, &text)?];
    id_or(text, "actor", &found.concat())
}

/// Returns the id for `1001`, `orders/1001`, `products/SLUG` and `products/SKU`. A slug needs its path, because
/// objects such as `shipping` have none.
fn object_id(view: &View<'_>, text: String) -> Result<String, Problem> {
    let found = match text.strip_prefix("products/") {
        Some(name) => ids::<ProductId>(view, name)?,
        None => ids::<OrderId>(view, text.trim_start_matches("orders/"))?,
    };
    id_or(text, "object", &found)
}

fn ids<T: Nameable>(view: &View<'_>, name: &str) -> Result<Vec<String>, Problem> {
    Ok(T::named(view, name)?.iter().map(T::to_string).collect())
}

fn id_or(text: String, noun: &str, found: &[String]) -> Result<String, Problem> {
    match found {
        [] => Ok(text),
        [id] => Ok(id.clone()),
        several => Err(ambiguous(noun, several)),
    }
}

/// Returns an audit trail entry with the fields that changed.
///
/// For personal data, the entry only records that it changed.
#[utoipa::path(
    get, path = "/admin/v1/audit/{index}", tag = "audit", operation_id = "get_audit_entry",
    params(("index" = u64, Path, description = "The entry's `index`")),
    responses((status = 200, description = "The entry", body = AuditEntryDetail))
)]
async fn get(call: Call, PathId(index): PathId<u64>) -> Result<Response, Problem> {
    let seen = call.read(move |view| {
        let Some((entry, changes)) = queries::entry(view, index)? else {
            return Err(Problem::new(Code::NotFound, format!("audit trail entry {index} not found")));
        };
        let entry = AuditEntryView::of(view, index, &entry)?;
        let changes = changes.iter().map(AuditChangeView::of).collect::<Result<_, _>>()?;
        Ok(AuditEntryDetail { entry, changes })
    });
    seen.await?.answer()
}

/// Returns the retention period of the audit trail.
#[utoipa::path(
    get, path = "/admin/v1/audit/retention", tag = "audit", operation_id = "get_audit_retention",
    responses((status = 200, description = "The retention period", body = AuditRetention))
)]
async fn get_retention(call: Call) -> Result<Response, Problem> {
    call.read(|view| Ok(AuditRetention { days: queries::retention(view)?.days })).await?.answer()
}

/// Sets the retention period of the audit trail.
///
/// Also requires the scope `audit:read`. The change is recorded in the audit trail.
#[utoipa::path(
    put, path = "/admin/v1/audit/retention", tag = "audit", operation_id = "put_audit_retention",
    request_body = AuditRetention,
    responses((status = 200, description = "The updated retention period", body = AuditRetention))
)]
async fn put_retention(call: Call, body: Json<AuditRetention>) -> Result<Response, Problem> {
    // A shorter time deletes entries.
    if !call.principal.has(Scope::AuditRead) {
        return Err(Problem::new(Code::Forbidden, "these credentials lack the scope audit:read"));
    }
    let days = body.value.days;
    call.execute(SetRetention { days }, body.fingerprint)
        .await?
        .answer(StatusCode::OK, &AuditRetention { days })
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::Ordering;

    use serde_json::{Value, json};

    use crate::testing::Harness;

    fn harness() -> Harness {
        let harness = Harness::new();
        harness.core.active_version.store(8, Ordering::Relaxed);
        harness
    }

    async fn get(harness: &Harness, path: &str) -> Value {
        harness.admin(&format!("GET /admin/v1/audit{path}"), &[], "").await.expect(200)
    }

    async fn create(harness: &Harness, slug: &str) {
        let body = json!({"slug": slug, "title": slug}).to_string();
        harness.admin("POST /admin/v1/categories", &[], &body).await.expect(201);
    }

    #[tokio::test]
    async fn a_change_is_listed_with_its_actor_and_address() {
        let harness = harness();
        create(&harness, "tea").await;
        let body = json!({"title": "Green tea"}).to_string();
        let line = "PATCH /admin/v1/categories/tea";
        harness.admin(line, &["if-match: *"], &body).await.expect(200);
        let list = get(&harness, "").await;
        let (newest, first) = (&list["data"][0], &list["data"][1]);
        assert_eq!(newest["command"], "catalog.update_category");
        assert_eq!(newest["actor"], Harness::key_id(&harness.admin).to_string());
        assert_eq!((&newest["actor_name"], &newest["address"]), (&json!("test"), &json!("0.0.0.0")));
        assert_eq!((&first["objects"], &list["data"][2]), (&json!(["categories/tea"]), &Value::Null));
        let entry = get(&harness, &format!("/{}", newest["index"])).await;
        let members = json!([{"pointer": "/title", "before": "tea", "after": "Green tea", "private": false}]);
        assert_eq!(
            (&entry["changes"][0]["action"], &entry["changes"][0]["members"]),
            (&json!("changed"), &members)
        );
        let missing = harness.admin("GET /admin/v1/audit/99", &[], "").await;
        assert_eq!(missing.status, 404);
    }

    #[tokio::test]
    async fn the_list_is_searched_and_goes_on() {
        let harness = harness();
        for slug in ["a", "b", "c"] {
            create(&harness, slug).await;
        }
        let names = |list: &Value| -> Vec<String> {
            let entries = list["data"].as_array().unwrap().iter();
            entries.map(|entry| entry["objects"][0].as_str().unwrap().to_owned()).collect()
        };
        let first = get(&harness, "?limit=2").await;
        assert_eq!(names(&first), ["categories/c", "categories/b"]);
        let rest = get(&harness, &format!("?cursor={}", first["next_cursor"].as_str().unwrap())).await;
        assert_eq!((names(&rest), &rest["next_cursor"]), (vec!["categories/a".to_owned()], &Value::Null));
        let actor = Harness::key_id(&harness.admin);
        for (query, expect) in [
            ("?object=categories/b".to_owned(), 1),
            ("?object=b".to_owned(), 0),
            (format!("?actor={actor}"), 3),
            ("?actor=key_0".to_owned(), 0),
            ("?command=catalog.create_category".to_owned(), 3),
            ("?command=catalog.create_product".to_owned(), 0),
            ("?since=2020-01-01T00:00:00Z".to_owned(), 3),
            ("?until=2020-01-01T00:00:00Z".to_owned(), 0),
        ] {
            assert_eq!(names(&get(&harness, &query).await).len(), expect, "{query}");
        }
        for wrong in ["?cursor=x", "?since=soon", "?who=me"] {
            let answer = harness.admin(&format!("GET /admin/v1/audit{wrong}"), &[], "").await;
            assert_eq!(answer.status, 400, "{wrong}");
        }
    }

    #[tokio::test]
    async fn only_staff_read_the_trail() {
        let harness = harness();
        let partner = format!("authorization: Bearer {}", harness.client("audit:read").1);
        for (fields, status) in [(vec![], 401), (vec![partner.as_str()], 403)] {
            assert_eq!(harness.call("GET /admin/v1/audit", &fields, "").await.status, status);
        }
    }

    #[tokio::test]
    async fn a_changed_retention_leaves_an_entry() {
        let harness = harness();
        assert_eq!(get(&harness, "/retention").await, json!({"days": 730}));
        let put = async |days: u32| {
            harness.admin("PUT /admin/v1/audit/retention", &[], &json!({ "days": days }).to_string()).await
        };
        assert_eq!(put(1).await.status, 422);
        assert_eq!(put(400).await.expect(200), json!({"days": 400}));
        assert_eq!(get(&harness, "/retention").await, json!({"days": 400}));
        let list = get(&harness, "?object=audit/retention").await;
        assert_eq!(list["data"][0]["command"], "audit.set_retention");
    }
}
