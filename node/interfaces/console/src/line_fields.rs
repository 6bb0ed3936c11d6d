//! The shop's checkout fields, and the correction of what buyers have entered.

use axum::response::Response;
use serde_json::{Value, json};
use shop::catalog::{self, LineFieldValues, Slug};
use shop::ids::OrderId;
use shop::order::{CorrectFields, Order};
use shop::settings::{Settings, settings};
use shop::{Code, detail};
use shopnode_api_types::catalog::readable_slug;
use shopnode_api_types::from_value;
use shopnode_api_types::line_field::FieldCorrection;
use shopnode_app::orders::corrections::correct_fields;
use shopnode_app::settings::update_settings;
use shopnode_app::stock::repoint;
use shopnode_gateway::{Call, PathId, Problem, Routes};
use shopnode_operations as op;
use storage::{Fault, View};

use crate::kit::{ConsoleRoutes, Form, Page, Screen, done};
use crate::order_changes::read_order;

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/settings/checkout", show_settings, op::GetSettings)
        .post("/console/settings/checkout", save_settings, op::PatchSettings)
        .get("/console/orders/{id}/fields", show_correction, op::CorrectOrderFields)
        .post("/console/orders/{id}/fields", correct, op::CorrectOrderFields)
}

async fn read_settings(call: &Call) -> Result<Settings, Problem> {
    Ok(call.read_records(|view| Ok(settings(view)?)).await?.value)
}

async fn show_settings(page: Page) -> Result<Screen, Problem> {
    let Settings { checkout_fields, revision, .. } = read_settings(&page.call).await?;
    let content = json!({
        "record": {"checkout_fields": checkout_fields}, "revision": revision,
        "theme_lacks_fields": theme_lacks(&page, "pages/checkout.html")?,
    });
    Ok(page.show("line_fields/checkout.html", content))
}

async fn save_settings(page: Page, form: Form) -> Response {
    let saved = async {
        let mut patch =
            form.changed(&json!({"checkout_fields": read_settings(&form.call).await?.checkout_fields}))?;
        add_keys(&mut patch, "/checkout_fields")?;
        update_settings(&form.call, patch, form.fingerprint).await?;
        Ok(done(&form.call.path, "saved"))
    };
    form.submit(saved, show_settings(page)).await
}

/// Returns whether the published theme has its own copy of a page without the fields.
pub fn theme_lacks(page: &Page, template: &str) -> Result<bool, Problem> {
    let app = &page.call.app;
    Ok(app.read_now(|view| Ok(app.themes.live(view)?))?.value.files_without_fields.contains(&template))
}

/// Gives each new definition in the list at `pointer` a key, which a merchant need not know.
pub fn add_keys(body: &mut Value, pointer: &str) -> Result<(), Problem> {
    let Some(fields) = body.pointer_mut(pointer).and_then(Value::as_array_mut) else { return Ok(()) };
    for at in 0..fields.len().min(catalog::LineField::MAX_COUNT + 1) {
        let missing = || {
            Problem::at(Code::InvalidValue, format!("{pointer}/{at}/label"), detail!("fill in this field"))
        };
        let start: String = fields[at]["label"].as_str().ok_or_else(missing)?.chars().take(40).collect();
        if fields[at]["key"].is_null() {
            let numbered = (1..=fields.len()).filter_map(|number| Slug::derive(&format!("field {number}")));
            let is_free = |key: &Slug| fields.iter().all(|field| field["key"] != key.as_str());
            fields[at]["key"] = json!(readable_slug(&start).into_iter().chain(numbered).find(is_free));
        }
    }
    Ok(())
}

/// Returns whether a line has values, or its product has fields.
pub fn can_correct(
    view: &View<'_>,
    order: &Order,
    position: u16,
    line: &shop::order::Line,
) -> Result<bool, Fault> {
    Ok(order.personal.is_some()
        && (!order.line_fields(position).is_empty()
            || catalog::sku(view, &line.current_sku(view)?)?
                .is_some_and(|record| record.terms.has_line_fields)))
}

/// Returns the values that a form has for an added SKU.
pub fn added_values(document: &Value, sku: &catalog::Sku) -> Result<LineFieldValues, Problem> {
    Ok(from_value::<Option<_>>(document["fields"][sku.as_str()].clone())?.unwrap_or_default())
}

/// Returns the line that the query names, and the record of its form. Without a line, the form has the checkout fields.
fn subject(page: &Page, order: &Order) -> Result<(Option<u16>, Value), Problem> {
    let line = page.parameter("line").map(|line| {
        let line = line.parse::<u16>().ok().filter(|line| usize::from(*line) < order.lines.len());
        line.ok_or_else(|| Problem::new(Code::NotFound, "the order has no such line"))
    });
    let line = line.transpose()?;
    let fields = line.map_or(order.checkout_fields(), |line| order.line_fields(line));
    Ok((line, json!({"fields": LineFieldValues::of(fields)})))
}

async fn show_correction(page: Page, PathId(id): PathId<OrderId>) -> Result<Screen, Problem> {
    let order = read_order(&page, id).await?;
    let (line, record) = subject(&page, &order)?;
    let content = page.call.read(move |view| {
        Ok(json!({
            "order": {"id": id, "number": order.number, "revision": order.revision},
            "item": line.map(|line| &order.lines[usize::from(line)].title),
            "definitions": CorrectFields::definitions(view, &order, line)?,
            "record": record,
        }))
    });
    Ok(page.show("line_fields/correct.html", content.await?.value))
}

async fn correct(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let saved = async {
        let (line, _) = subject(&page, &read_order(&page, id).await?)?;
        let changes = form.changes()?.into_iter();
        let fields = from_value(
            changes.filter_map(|it| Some((it.name.strip_prefix("fields/=")?, it.after))).collect(),
        )?;
        let corrected =
            correct_fields(&form.call, id, FieldCorrection { line, fields }, form.fingerprint).await;
        corrected.map_err(|problem| repoint(problem, |at| Some(at.replacen("/fields/", "/fields/=", 1))))?;
        Ok(done(format!("/console/orders/{id}"), "saved"))
    };
    form.submit(saved, show_correction(page.clone(), PathId(id))).await
}
