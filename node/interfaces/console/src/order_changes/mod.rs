//! Refunds, adjustments, changes of the items of an order, and the explanation of its price.

mod adjust;
pub mod items;
mod refund;

use axum::response::{IntoResponse, Response};
use serde::Serialize;
use serde_json::{Value, json};
use shop::bill::Bill;
use shop::catalog::indexed_product;
use shop::ids::OrderId;
use shop::order::{Line, Order, queries};
use shop::user::Scope;
use shop::{Code, Money, detail};
use shopnode_api_types::order::OrderView;
use shopnode_app::orders::explanation::explain_price;
use shopnode_gateway::{PathId, Problem, Routes};
use shopnode_operations as op;
use storage::{Fault, View};

use crate::kit::{ConsoleRoutes, Form, Page, Screen, keyed};

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/orders/{id}/refund", refund::show, op::RefundOrder)
        .post("/console/orders/{id}/refund", refund::save, op::RefundOrder)
        .get("/console/orders/{id}/adjust", adjust::show, op::AdjustOrder)
        .post("/console/orders/{id}/adjust", adjust::save, op::AdjustOrder)
        .get("/console/orders/{id}/items", items::show, op::EditOrder)
        .post("/console/orders/{id}/items", items::save, op::EditOrder)
        .get("/console/orders/{id}/price", price, op::ExplainOrderPrice)
}

async fn price(page: Page, PathId(id): PathId<OrderId>) -> Result<Screen, Problem> {
    let order = read_order(&page, id).await?;
    let price = explain_price(&page.call, id).await?.value;
    Ok(page.show("order_changes/price.html", json!({"order": OrderView::of(id, &order), "price": price})))
}

pub async fn read_order(page: &Page, id: OrderId) -> Result<Order, Problem> {
    if !page.may(Scope::OrdersView) {
        return Err(Problem::new(Code::Forbidden, "this page requires the scope orders:view"));
    }
    let missing = || Problem::new(Code::NotFound, "order not found");
    Ok(page.call.read_records(|view| queries::get(view, id)?.ok_or_else(missing)).await?.value)
}

/// Returns the image of a line's product, if the member may see it.
pub fn image(page: &Page, view: &View<'_>, line: &Line) -> Result<Option<String>, Fault> {
    let found = if page.may(Scope::CatalogRead) { indexed_product(view, line.product)? } else { None };
    Ok(found.and_then(|product| product.images.first().cloned()))
}

/// Returns the amount that the pressed button named. It is the button's value, so that nothing else sends the form for real.
fn confirmed(form: &Form, order: &Order) -> Option<Money> {
    form.text("_confirmed").parse().ok().map(|minor| Money::new(minor, order.currency))
}

/// Returns the order, and the amount that a form with an unknown outcome must send again.
fn order_values(id: OrderId, order: &Order, form: Option<&Form>) -> Value {
    json!({
        "order": OrderView::with_balance(id, order),
        "bill": Bill::of_order(order),
        "confirmed": form.and_then(|form| confirmed(form, order)),
    })
}

/// Returns the values of a summary: the preview, or why there is none.
pub fn summary(preview: Result<Option<impl Serialize>, Problem>) -> Value {
    match preview {
        Ok(preview) => json!({"preview": preview}),
        Err(problem) => {
            json!({"refusal": keyed(problem.errors().first().map_or(problem.detail(), |error| &error.detail))})
        }
    }
}

/// Shows a form that was not sent for real again.
pub fn review(form: &Form, screen: Result<Screen, Problem>) -> Response {
    screen.map(|screen| screen.with_form(form, None)).into_response()
}

/// Reads the quantity in a field.
pub fn quantity(name: &str, value: &Value) -> Result<u32, Problem> {
    let units = value.as_u64().and_then(|units| u32::try_from(units).ok());
    units.ok_or_else(|| {
        Problem::at(Code::InvalidValue, format!("/{name}"), detail!("enter a quantity of 0 or more"))
    })
}
