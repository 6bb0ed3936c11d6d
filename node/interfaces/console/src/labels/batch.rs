//! The labels of the orders that are ticked in the list: their form, and then their progress.

use axum::response::Response;
use serde_json::{Value, json};
use shop::ids::OrderId;
use shop::label::defaults;
use shop::rejection::At;
use shop::user::Scope;
use shop::{Code, Rejection, detail};
use shopnode_api_types::label::{LabelInput, LabelsQuery, OrderLabelInput};
use shopnode_api_types::order::OrderView;
use shopnode_api_types::{Reference, from_value};
use shopnode_app::labels::{buy_labels, list_labels};
use shopnode_gateway::Problem;
use shopnode_theme::format::encoded;

use super::order::{card, draft, rejection};
use super::services::{carriers, with_service};
use crate::kit::{Form, Page, Screen};
use crate::orders::{get, named, selected, shown_revision};

pub async fn review(page: Page) -> Result<Screen, Problem> {
    screen(&page, selected(&page).await?).await
}

async fn screen(page: &Page, ids: Vec<OrderId>) -> Result<Screen, Problem> {
    page.call.require(Scope::OrdersView)?;
    let now = page.call.app.clock.now();
    let version = page.call.app.health.active_version();
    let drafts = page
        .call
        .read(move |view| ids.iter().map(|id| draft(view, *id, &get(view, *id)?, now, version)).collect());
    let drafts: Vec<Value> = drafts.await?.value;
    let mut countries =
        Vec::from_iter(drafts.iter().filter_map(|it| it["order"]["shipping_address"]["country"].as_str()));
    countries.dedup();
    let carriers = carriers(page, countries.first().copied().filter(|_| countries.len() == 1)).await;
    Ok(page.show("labels/new.html", json!({"drafts": drafts, "carriers": carriers})))
}

pub async fn buy(page: Page, form: Form) -> Response {
    let bought = async {
        page.call.require(Scope::OrdersView)?;
        let ticked = Vec::from_iter(form.all("orders")).join(",");
        let inputs = inputs(&form, named(&page, &ticked).await?).await?;
        let results = buy_labels(&form.call, inputs, form.fingerprint).await?;
        let mut errors = results.iter().filter_map(|it| it.error.as_ref());
        if let Some(error) = errors.clone().find(|it| it.code == Code::OutcomeUnknown.as_str()) {
            return Err(Problem::new(Code::OutcomeUnknown, &error.detail));
        }
        let Some(batch) = results.iter().find_map(|it| it.label.as_ref()?.batch.as_ref()) else {
            let first = errors.next().map(|it| it.detail.clone());
            return Err(Problem::new(Code::Conflict, first.unwrap_or_else(|| Code::Conflict.title().into())));
        };
        // Without `orders`, the page would not know their sequence, nor those that got no label.
        let orders = encoded(form.text("_listed"));
        Ok(format!("/console/labels/batch?batch={batch}&orders={orders}"))
    };
    form.submit(bought, async { screen(&page, named(&page, form.text("_listed")).await?).await }).await
}

/// Returns the request for each order. A wrong field stops them all, so that they stay one batch.
async fn inputs(form: &Form, ids: Vec<OrderId>) -> Result<Vec<OrderLabelInput>, Problem> {
    if ids.is_empty() {
        return Err(Problem::new(Code::InvalidValue, detail!("select at least one order")));
    }
    let mut typed = form.json()?;
    let rows = typed.as_object_mut().and_then(|all| all.remove("rows")).unwrap_or_default();
    let shared = with_service(from_value(typed)?)?;
    let now = form.call.app.clock.now();
    let version = form.call.app.health.active_version();
    let sent = form.clone();
    let checked = form.call.read(move |view| {
        let mut inputs = Vec::new();
        let mut errors = Vec::new();
        for id in ids {
            let order = get(view, id)?;
            let number = order.number.to_string();
            let known = defaults(view, id, &order, version)?;
            let mut label: LabelInput =
                rows.get(&number).cloned().map(from_value).transpose()?.unwrap_or_default();
            label.allow_test_label = shared.allow_test_label;
            label.allow_test_order = shared.allow_test_order;
            label.weight_grams =
                label.weight_grams.or(shared.weight_grams.filter(|_| known.weight_grams.is_none()));
            if known.service.is_none() {
                label.connection = shared.connection.clone();
                label.service = shared.service.clone();
            }
            // Other rejections are left to the request: a form that is sent again meets its own labels.
            let wrong = rejection(view, id, &order, label.clone(), now, version)?
                .filter(|it| it.code == Code::InvalidValue);
            errors.extend(wrong.into_iter().flat_map(|it| it.errors).map(|error| at_field(error, &number)));
            let if_revision = shown_revision(&sent, order.number);
            inputs.push(OrderLabelInput { order: Reference::Id(id), label, if_revision });
        }
        match errors.first() {
            None => Ok(inputs),
            Some(first) => Err(Rejection { code: first.code, detail: first.detail.clone(), errors }.into()),
        }
    });
    Ok(checked.await?.value)
}

fn at_field(error: At, number: &str) -> At {
    let pointer = match error.pointer.as_str() {
        "/service" | "/connection" => "/service".to_owned(),
        "/allow_test_label" => return error,
        own @ ("/weight_grams" | "/street" | "/house_number") => format!("/rows/={number}{own}"),
        _ => format!("/_order{number}"),
    };
    At { pointer, ..error }
}

/// Shows the label of each order of a batch. One that was bought later stands in for a failed or canceled one.
pub async fn show(page: Page) -> Result<Screen, Problem> {
    let batch = Some(page.parameter("batch").unwrap_or_default().to_owned());
    let labels = list_labels(&page.call, LabelsQuery { batch, ..LabelsQuery::default() }).await?.value.data;
    let since = labels.iter().map(|label| label.created_at).min();
    let since = since.ok_or_else(|| Problem::new(Code::NotFound, "no batch has this id"))?;
    let ids = match page.parameter("orders") {
        Some(numbers) => named(&page, numbers).await?,
        None => labels.iter().map(|label| label.order_id).collect(),
    };
    let now = page.call.app.clock.now();
    let version = page.call.app.health.active_version();
    let rows = page.call.read(move |view| {
        let mut rows = Vec::new();
        for id in ids {
            let order = get(view, id)?;
            let shown = card(id, &order);
            let mut later = order.labels.iter().zip(&shown).filter(|(label, _)| label.created_at >= since);
            let valid = later.clone().find(|(label, _)| label.is_in_use());
            rows.push(match valid {
                Some((_, label)) => json!({"order": OrderView::of(id, &order), "label": label}),
                None => {
                    let mut row = draft(view, id, &order, now, version)?;
                    row["label"] = json!(later.next_back().map(|(_, label)| label));
                    row
                }
            });
        }
        Ok(rows)
    });
    Ok(page.show("labels/batch.html", json!({"rows": rows.await?.value, "created_at": since})))
}
