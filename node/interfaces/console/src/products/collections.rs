//! Collections, which the API calls categories.

use axum::response::Response;
use serde_json::{Value, json};
use shop::catalog::{self, DeleteCategory, ProductsByCategory, Slug, category};
use shop::ids::ProductId;
use shop::pricing::promotion::references::Exclusions;
use shop::{Code, Outcome, detail};
use shopnode_api_types::catalog::{CategoriesQuery, CategoryView, ProductsQuery, SearchQuery};
use shopnode_api_types::{Limit, from_value};
use shopnode_app::catalog::categories::{category_not_found, create_category, update_category};
use shopnode_app::catalog::search::find_products;
use shopnode_app::lists::list_product_ids;
use shopnode_app::stock::{item_of, repoint};
use shopnode_gateway::{PathId, Problem, unexpected};
use storage::{Read, Span};

use super::images::Uploads;
use super::{MAX_SHOWN, arranged, choices, conditions, put, strings, window, wrong};
use crate::history;
use crate::kit::{Form, Page, Screen, Words, done, keyed, matching_collections};

/// How many products a search offers, and how many stand for a collection.
const EXAMPLES: u16 = 8;

pub async fn list(page: Page) -> Result<Screen, Problem> {
    let found = async {
        let (after, _) = page.query::<CategoriesQuery>(&["q"])?.read()?;
        let words = Words::of(page.parameter("q").unwrap_or_default());
        let app = page.call.app.clone();
        let read = page.call.read(move |view| {
            let matches = matching_collections(&app, view, &words, after.as_ref())?;
            Ok(shopnode_api_types::Page::of(matches, |(slug, category)| {
                let details = &category.details;
                json!({
                    "slug": slug, "title": category.title, "image": details.image, "parent": details.parent,
                    "picked": details.products.len(), "conditions": details.conditions.len(), "updated_at": category.updated_at,
                })
            }))
        });
        Ok(json!({"list": read.await?.value}))
    };
    Ok(page.list("products/collections.html", found.await)?.and(choices(&page).await?))
}

pub async fn show_new(page: Page) -> Result<Screen, Problem> {
    screen(&page, None, None, Vec::new()).await
}

pub async fn show(page: Page, PathId(slug): PathId<Slug>) -> Result<Screen, Problem> {
    screen(&page, Some(&slug), None, Vec::new()).await
}

async fn find(page: &Page, slug: &Slug) -> Result<CategoryView, Problem> {
    let found = page.call.read_records(|view| category(view, slug)?.ok_or_else(category_not_found)).await?;
    Ok(CategoryView::of(slug.clone(), &found.value))
}

fn record(page: &Page, collection: &CategoryView) -> Value {
    let mut record = json!({"title": collection.title, "details": collection.details});
    let rows = collection.details.conditions.iter().map(|condition| conditions::row(page, condition));
    put(&mut record, &["details", "conditions"], rows.collect());
    record
}

async fn screen(
    page: &Page,
    slug: Option<&Slug>,
    form: Option<&Form>,
    uploaded: Vec<String>,
) -> Result<Screen, Problem> {
    let mut content = json!({"collection": null, "record": null});
    let mut picked = Vec::new();
    if let Some(slug) = slug {
        let collection = find(page, slug).await?;
        picked.clone_from(&collection.details.products);
        let shown = window(page, picked.len());
        let query = SearchQuery {
            collection: Some(slug.clone()),
            limit: Limit::new(EXAMPLES),
            ..SearchQuery::default()
        };
        // The form works while the read model does not.
        let members = match find_products(&page.call, query).await {
            Ok(found) => {
                json!({"count": found.value.count, "first": named(page, found.value.products).await?})
            }
            Err(_) => Value::Null,
        };
        let assigned = page.call.app.read_now(|view| {
            Ok(view.scan(Span::<ProductsByCategory>::prefix(slug)).next().transpose()?.is_some())
        })?;
        let app = page.call.app.clone();
        let exclusions =
            page.call.app.read_local(move |view| Ok(app.derived.get::<Exclusions>(view)?)).await?;
        let is_excluded = exclusions.value.keep(slug, page.call.app.clock.now());
        content = json!({
            "has_assigned": assigned.value, "is_excluded": is_excluded,
            "collection": {"slug": slug, "title": collection.title, "revision": collection.revision},
            "record": record(page, &collection), "members": members,
            "window": {"from": shown.start, "to": shown.end, "count": picked.len(), "size": MAX_SHOWN},
            "picked": named(page, picked.get(shown).unwrap_or_default().to_vec()).await?,
            "history": history::recent(page, &format!("categories/{slug}")).await?,
        });
    }
    let ticked = form.into_iter().flat_map(|form| form.all("_add")).filter_map(|id| id.parse().ok());
    let mut offered: Vec<ProductId> = ticked.take(MAX_SHOWN).collect();
    let words =
        form.map(|form| form.text("_find")).or(page.parameter("find")).filter(|words| !words.is_empty());
    let found = to_offer(page, words).await;
    let trouble = found.as_ref().err().map(|problem| keyed(problem.detail()));
    for id in found.unwrap_or_default() {
        if !offered.contains(&id) && !picked.contains(&id) {
            offered.push(id);
        }
    }
    let more = json!({"offered": named(page, offered).await?, "trouble": trouble, "uploaded": uploaded});
    let choices = choices(page).await?;
    Ok(page.show("products/collection.html", content).and(more).and(choices))
}

/// Returns the newest products that match the words. Without words, it does not need the read model.
async fn to_offer(page: &Page, words: Option<&str>) -> Result<Vec<ProductId>, Problem> {
    let Some(words) = words else {
        return Ok(page.call.read(|view| Ok(catalog::newest_ids(view, EXAMPLES.into())?)).await?.value);
    };
    let query =
        ProductsQuery { q: Some(words.to_owned()), limit: Limit::new(EXAMPLES), ..ProductsQuery::default() };
    Ok(list_product_ids(&page.call, query).await?.value.data)
}

/// Returns the title and the image of each product. A deleted one has neither.
async fn named(page: &Page, ids: Vec<ProductId>) -> Result<Vec<Value>, Problem> {
    let read = page.call.read(move |view| {
        let mut rows = Vec::new();
        for id in ids {
            rows.push(match catalog::indexed_product(view, id)? {
                Some(product) => json!({"id": id, "title": product.title, "image": product.images.first(), "status": product.status}),
                None => json!({"id": id, "title": null, "image": null, "status": null}),
            });
        }
        Ok(rows)
    });
    Ok(read.await?.value)
}

pub async fn create(page: Page, form: Form) -> Response {
    let uploads = Uploads::of(&form).await;
    let shown = screen(&page, None, Some(&form), uploads.urls.clone());
    let created = async {
        let mut body = form.json()?;
        body["title"].as_str().ok_or_else(|| wrong("title", detail!("fill in this field")))?;
        complete(&page, &form, &mut body, &[], uploads.all_stored()?)?;
        let created =
            create_category(&form.call, from_value(body)?, form.fingerprint).await.map_err(at_rows)?;
        match &created.outcome {
            Outcome::Catalog(catalog::Outcome::Category { slug, .. }) => Ok(done(address(slug), "created")),
            other => Err(unexpected(other)),
        }
    };
    form.submit(created, shown).await
}

pub async fn save(page: Page, PathId(slug): PathId<Slug>, form: Form) -> Response {
    let uploads = Uploads::of(&form).await;
    let shown = screen(&page, Some(&slug), Some(&form), uploads.urls.clone());
    let saved = async {
        let record = record(&page, &find(&page, &slug).await?);
        let mut patch = form.patch(&record)?;
        complete(&page, &form, &mut patch, &strings(&record["details"]["products"]), uploads.all_stored()?)?;
        update_category(&form.call, slug.clone(), patch, form.fingerprint).await.map_err(at_rows)?;
        Ok(done(address(&slug), "saved"))
    };
    form.submit(saved, shown).await
}

fn address(slug: &Slug) -> String {
    format!("/console/collections/{}", shopnode_theme::format::encoded(slug.as_str()))
}

/// Adds to a body or a patch what its fields cannot say directly: the conditions, the picked products and the image.
fn complete(
    page: &Page,
    form: &Form,
    body: &mut Value,
    stored: &[String],
    mut uploaded: Vec<String>,
) -> Result<(), Problem> {
    if let Some(rows) = body.pointer_mut("/details/conditions").and_then(Value::as_array_mut) {
        for (at, row) in rows.iter_mut().enumerate() {
            let condition = conditions::read(page, row)
                .map_err(|detail| wrong(&format!("details/conditions/{at}/value"), detail))?;
            *row = json!(condition);
        }
    }
    let mut picked = body.pointer("/details/products").map_or_else(|| stored.to_vec(), strings);
    picked.extend(form.all("_add").map(str::to_owned));
    let picked = arranged(form, picked)?;
    if picked != stored {
        put(body, &["details", "products"], json!(picked));
    }
    if let Some(url) = uploaded.pop() {
        put(body, &["details", "image"], json!(url));
    }
    Ok(())
}

fn at_rows(problem: Problem) -> Problem {
    repoint(problem, |pointer| {
        item_of(pointer, "/details/conditions").map(|(at, _)| format!("/details/conditions/{at}/value"))
    })
}

pub async fn delete(page: Page, PathId(slug): PathId<Slug>, form: Form) -> Response {
    let command = DeleteCategory { slug: slug.clone(), if_revision: None };
    let deleted = async {
        form.call.execute(command, form.fingerprint).await.map_err(|problem| match problem.code() {
            Code::Conflict => Problem::new(
                Code::Conflict,
                detail!("products are assigned to this collection: remove them from it first"),
            ),
            _ => problem,
        })?;
        Ok(done("/console/collections", "deleted"))
    };
    form.submit(deleted, show(page, PathId(slug))).await
}
