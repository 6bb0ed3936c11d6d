//! The labels of one order.

use axum::response::Response;
use serde_json::{Value, json};
use shop::ids::{LabelId, OrderId};
use shop::label::{Defaults, State, defaults};
use shop::order::Order;
use shop::user::Scope;
use shop::{Code, Halt, Rejection, Timestamp};
use shopnode_api_types::from_value;
use shopnode_api_types::label::{CancelLabelInput, LabelInput, LabelView};
use shopnode_api_types::order::OrderView;
use shopnode_app::labels::{acknowledge_label, buy_label, cancel_label, refresh_label};
use shopnode_app::orders::doubts::doubt;
use shopnode_gateway::{PathId, Problem};
use storage::View;

use super::services::{carriers, with_service};
use super::shown;
use crate::kit::{Form, Page, Screen, keyed, malformed};
use crate::orders::{at_typed_line, get, submit, take_lines};

/// Returns what the order's page shows.
pub fn card(id: OrderId, order: &Order) -> Vec<Value> {
    LabelView::all(id, order).iter().map(shown).collect()
}

/// Returns why a request would be rejected.
pub(super) fn rejection(
    view: &View<'_>,
    id: OrderId,
    order: &Order,
    input: LabelInput,
    now: Timestamp,
    version: u32,
) -> Result<Option<Rejection>, Problem> {
    match input.command(id).map_err(Halt::from).and_then(|command| command.plan(view, order, now, version)) {
        Ok(_) => Ok(None),
        Err(Halt::Rejected(rejection)) => Ok(Some(rejection)),
        Err(fault) => Err(fault.into()),
    }
}

/// Returns the first values of a form, and an obstacle that none of its fields can remove.
pub(super) fn draft(
    view: &View<'_>,
    id: OrderId,
    order: &Order,
    now: Timestamp,
    version: u32,
) -> Result<Value, Problem> {
    let Defaults { connection, service, point_services, lines, weight_grams, street } =
        defaults(view, id, order, version)?;
    // With any service, the checks that follow its choice are reached.
    let any = LabelInput {
        service: service.clone().or(Some("any".into())),
        allow_test_label: true,
        ..LabelInput::default()
    };
    let obstacle = rejection(view, id, order, any, now, version)?.filter(|it| it.code != Code::InvalidValue);
    Ok(json!({
        "order": OrderView::for_staff(id, order),
        "point": order.pickup_point(),
        "service": connection.zip(service).map(|(connection, code)| format!("{connection}/{code}")),
        "point_services": Vec::from_iter(point_services.iter().map(|it| format!("{}/{}", it.connection, it.code))),
        "own_service": order.carrier_service().map(|service| &service.code),
        "doubt": doubt(view, id, order)?,
        "lines": Vec::from_iter(lines.iter().map(|(line, quantity)| json!({"line": line, "quantity": quantity}))),
        "weight_grams": weight_grams,
        "street": street,
        "would_ship_unpaid": order.would_ship_unpaid(view, id)?,
        "is_charged_back": order.would_ship_charged_back(view, id)?,
        "obstacle": obstacle.map(|it| keyed(&it.detail)),
        "refused": LabelView::all(id, order).last().filter(|it| it.state == State::Failed).map(shown),
    }))
}

pub async fn review(page: Page, PathId(id): PathId<OrderId>) -> Result<Screen, Problem> {
    page.call.require(Scope::OrdersView)?;
    let now = page.call.app.clock.now();
    let version = page.call.app.health.active_version();
    let draft = page.call.read(move |view| draft(view, id, &get(view, id)?, now, version)).await?.value;
    let carriers = carriers(&page, draft["order"]["shipping_address"]["country"].as_str()).await;
    Ok(page.show("labels/buy.html", json!({"draft": draft, "carriers": carriers})))
}

pub async fn buy(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let bought = async {
        let mut typed = form.json()?;
        let lines = take_lines(&mut typed)?;
        let mut input = with_service(LabelInput { lines: Some(lines.clone()), ..from_value(typed)? })?;
        // The page's street must not replace one that a colleague has corrected since.
        let is_typed = form.changes()?.iter().any(|it| matches!(it.name, "street" | "house_number"));
        if !is_typed && input.house_number.is_some() {
            input.street = None;
            input.house_number = None;
        }
        let requested = buy_label(&form.call, id, input, form.fingerprint).await;
        requested.map_err(|problem| at_typed_line(problem, &lines).renamed("/connection", "/service"))?;
        Ok(format!("/console/orders/{id}"))
    };
    form.submit(bought, review(page, PathId(id))).await
}

fn named(form: &Form, order: OrderId) -> Result<LabelId, Problem> {
    Some(form.parse::<LabelId>("label")?).filter(|label| label.order() == order).ok_or_else(malformed)
}

pub async fn cancel(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let canceled = async {
        let input = CancelLabelInput { force: !form.text("force").is_empty() };
        cancel_label(&form.call, named(&form, id)?, input, form.fingerprint).await?;
        Ok("label_cancel")
    };
    submit(page, id, &form, canceled).await
}

pub async fn refresh(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let asked = async { refresh_label(&form.call, named(&form, id)?).await.map(|_| "label_refresh") };
    submit(page, id, &form, asked).await
}

pub async fn acknowledge(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let handled = async { acknowledge_label(&form.call, named(&form, id)?).await.map(|_| "saved") };
    submit(page, id, &form, handled).await
}
