//! Reduces a price, corrects the tax, or writes off what is unpaid.

use axum::response::Response;
use serde_json::{Value, json};
use shop::ids::OrderId;
use shopnode_api_types::from_value;
use shopnode_api_types::order::{OrderAdjustmentInput, OrderAdjustmentPreview, OrderAdjustmentReason};
use shopnode_app::orders::adjust::{adjust_order, preview_adjustment};
use shopnode_gateway::{PathId, Problem};

use super::{confirmed, order_values, read_order, review, summary};
use crate::kit::{Form, Page, Screen, done};

pub async fn show(page: Page, PathId(id): PathId<OrderId>) -> Result<Screen, Problem> {
    screen(&page, id, None).await
}

pub async fn save(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Result<Response, Problem> {
    let order = read_order(&page, id).await?;
    let Some(amount) = confirmed(&form, &order) else {
        return Ok(review(&form, screen(&page, id, Some(&form)).await));
    };
    let saved = async {
        let input = OrderAdjustmentInput { expected_amount: Some(amount), ..input(&page, &form.json()?)? };
        adjust_order(&form.call, id, input, form.fingerprint).await?;
        Ok(done(format!("/console/orders/{id}"), "adjusted"))
    };
    Ok(form.submit(saved, screen(&page, id, Some(&form))).await)
}

async fn screen(page: &Page, id: OrderId, form: Option<&Form>) -> Result<Screen, Problem> {
    let order = read_order(page, id).await?;
    let planned = preview(page, id, form).await;
    let lines = (0..=u16::MAX).zip(&order.lines).filter(|(_, line)| !line.is_gift_card());
    let reducible = Vec::from_iter(lines.map(|(position, _)| (position, order.reducible(position))));
    let content = json!({
        "reason": reason(page),
        "reducible": reducible,
    });
    Ok(page
        .show("order_changes/adjust.html", content)
        .and(order_values(id, &order, form))
        .and(summary(planned)))
}

async fn preview(
    page: &Page,
    id: OrderId,
    form: Option<&Form>,
) -> Result<Option<OrderAdjustmentPreview>, Problem> {
    let input = input(page, &form.map(Form::json).transpose()?.unwrap_or_default())?;
    if input.reason != OrderAdjustmentReason::WriteOff && input.amount.is_none() && input.proof.is_none() {
        return Ok(None);
    }
    Ok(Some(preview_adjustment(&page.call, id, input).await?.value))
}

fn reason(page: &Page) -> OrderAdjustmentReason {
    serde_json::from_value(json!(page.parameter("reason"))).unwrap_or_default()
}

fn input(page: &Page, fields: &Value) -> Result<OrderAdjustmentInput, Problem> {
    let input: OrderAdjustmentInput = from_value(json!({
        "reason": reason(page),
        "amount": fields["amount"],
        "line": fields["line"],
        "proof": fields["proof"],
        "vat_id": fields.get("vat_id").filter(|_| fields["proof"] == "vat_id"),
        "note": fields["note"],
    }))?;
    Ok(input)
}
