//! Refunds chosen items, shipping or an amount.

use axum::response::Response;
use serde_json::{Value, json};
use shop::ids::OrderId;
use shop::order::{Line, Order, Status};
use shop::payment;
use shop::user::Scope;
use shop::{Code, Money, Outcome, detail};
use shopnode_api_types::from_value;
use shopnode_api_types::order::FulfilmentLineInput;
use shopnode_api_types::payment::{OrderRefundInput, RefundPreview};
use shopnode_app::payments::{preview_refund, refund_order};
use shopnode_app::stock::item_of;
use shopnode_gateway::{PathId, Problem};

use super::{confirmed, image, order_values, quantity, read_order, review, summary};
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
        let nothing = || Problem::new(Code::InvalidValue, detail!("choose what to refund"));
        let input = input(&form.json()?)?.ok_or_else(nothing)?;
        let input = OrderRefundInput { expected_amount: Some(amount), ..input };
        let refunded = refund_order(&form.call, id, input.clone(), form.fingerprint).await;
        let what = match refunded.map_err(|problem| at_field(problem, &input))?.outcome {
            Outcome::Payment(payment::Outcome::Credited(..)) => "withheld",
            _ => "refunded",
        };
        Ok(done(format!("/console/orders/{id}"), what))
    };
    Ok(form.submit(saved, screen(&page, id, Some(&form))).await)
}

async fn screen(page: &Page, id: OrderId, form: Option<&Form>) -> Result<Screen, Problem> {
    let order = read_order(page, id).await?;
    let first = if page.parameter("all").is_some() { everything(page, id, &order).await } else { json!({}) };
    let planned = preview(page, id, form.map_or_else(|| Ok(first.clone()), Form::json)).await;
    let reader = page.clone();
    let lines = order.lines.clone();
    let images = page.call.app.read_local(move |view| {
        Ok(lines.iter().map(|line| image(&reader, view, line)).collect::<Result<Vec<_>, _>>()?)
    });
    let [shipped, unshipped] = refundable_units(page, &order);
    let content = json!({
        "images": images.await?.value,
        "has_personalized": shipped.iter().any(|(line, _)| order.is_personalized(*line)),
        "shipped": shipped,
        "unshipped": unshipped,
        "shipping": order.refundable_shipping(),
        "refundable": order.refundable(),
        "paid": order.captured(),
        "first": first,
    });
    Ok(page
        .show("order_changes/refund.html", content)
        .and(order_values(id, &order, form))
        .and(summary(planned)))
}

/// Returns the position of each line with its units: first the shipped ones, then those that the member can cancel.
fn refundable_units(page: &Page, order: &Order) -> [Vec<(u16, u32)>; 2] {
    let of_lines = |units: &dyn Fn(u16, &Line) -> u32| {
        let lines =
            (0..=u16::MAX).zip(&order.lines).map(|(position, line)| (position, units(position, line)));
        Vec::from_iter(lines.filter(|(_, units)| *units > 0))
    };
    let may_cancel = order.status == Status::Open && !order.cancel_wanted && page.may(Scope::OrdersEdit);
    [
        of_lines(&|position, line| line.shipped().saturating_sub(order.refunded_units(position))),
        of_lines(&|_, line| if may_cancel { line.outstanding() } else { 0 }),
    ]
}

/// Returns the fields that refund all that is left.
async fn everything(page: &Page, id: OrderId, order: &Order) -> Value {
    let money = |minor| Money::new(minor, order.currency);
    let [shipped, unshipped] = refundable_units(page, order)
        .map(|lines| Value::from_iter(lines.into_iter().map(|(line, units)| (line.to_string(), units))));
    let mut fields =
        json!({"shipped": shipped, "open": unshipped, "shipping": money(order.refundable_shipping())});
    let planned = preview(page, id, Ok(fields.clone())).await.ok().flatten();
    let is_all =
        |it: RefundPreview| it.amount.amount == order.refundable() || it.waiting.or(it.covered).is_some();
    // Earlier refunds of amounts leave less than the items are worth.
    if !planned.is_some_and(is_all) {
        fields["amount"] = json!(money(order.refundable()));
    }
    fields
}

async fn preview(
    page: &Page,
    id: OrderId,
    fields: Result<Value, Problem>,
) -> Result<Option<RefundPreview>, Problem> {
    let Some(input) = input(&fields?)? else { return Ok(None) };
    let preview = preview_refund(&page.call, id, input.clone()).await;
    Ok(Some(preview.map_err(|problem| at_field(problem, &input))?.value))
}

/// Returns `None` for an empty form, which the API would take for a refund of everything.
fn input(fields: &Value) -> Result<Option<OrderRefundInput>, Problem> {
    let units = |list: &str| {
        let mut lines = Vec::new();
        for (line, units) in fields[list].as_object().into_iter().flatten() {
            let quantity = quantity(&format!("{list}/={line}"), units)?;
            lines.extend(
                line.parse().ok().filter(|_| quantity > 0).map(|line| FulfilmentLineInput { line, quantity }),
            );
        }
        Ok::<_, Problem>(Some(lines).filter(|lines| !lines.is_empty()))
    };
    let lines = units("shipped")?;
    let unshipped = units("open")?;
    let has_units = lines.is_some() || unshipped.is_some();
    let others: OrderRefundInput = from_value(
        json!({"amount": fields["amount"], "shipping": fields["shipping"], "reason": fields["reason"]}),
    )?;
    let shipping = others.shipping.filter(|shipping| shipping.amount != 0);
    let restock = fields["restock"].as_bool().filter(|_| has_units);
    let is_chosen = has_units || shipping.is_some() || others.amount.is_some();
    Ok(is_chosen.then_some(OrderRefundInput { lines, unshipped, shipping, restock, ..others }))
}

/// Moves the rejection of a quantity to its field. The API's detail names the line by its position.
fn at_field(problem: Problem, input: &OrderRefundInput) -> Problem {
    let lists = [("/lines", "shipped", &input.lines), ("/unshipped", "open", &input.unshipped)];
    let field = lists.into_iter().find_map(|(member, list, lines)| {
        let (at, _) = item_of(&problem.errors().first()?.pointer, member)?;
        Some(format!("/{list}/={}", lines.as_ref()?.get(at)?.line))
    });
    match field {
        Some(field) => Problem::at(
            Code::InvalidValue,
            field,
            detail!("a quantity is higher than what is left to refund"),
        ),
        None => problem,
    }
}
