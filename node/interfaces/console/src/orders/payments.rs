//! The forms of an order that move money, or record that it has moved.

use std::time::Duration;

use axum::response::Response;
use serde_json::json;
use shop::ids::OrderId;
use shop::order::Order;
use shop::payment::{ClassifyRefund, RefundState};
use shop::{Code, detail};
use shopnode_api_types::from_value;
use shopnode_api_types::order::{CancelInput, MarkPaidInput};
use shopnode_api_types::payment::{CaptureInput, ClassifyRefundInput, ReversalInput};
use shopnode_app::payments::{self, capture_payment, execute_refund, receivables};
use shopnode_gateway::{Call, PathId, Problem};
use tokio::time::{sleep, timeout};

use super::detail::{current, order_screen, payable, submit};
use crate::kit::{Form, Page, done};

/// How long a form waits for the payment provider, so that the next page usually shows the result.
const PATIENCE: Duration = Duration::from_secs(2);
const LOOK_EVERY: Duration = Duration::from_millis(50);

/// Refuses to move another amount than the one that the button named.
fn check_amount(form: &Form, amount: i64) -> Result<(), Problem> {
    if form.text("_amount") == amount.to_string() {
        return Ok(());
    }
    Err(Problem::new(Code::Conflict, detail!("the amount has changed: check it, and press the button again")))
}

async fn wait_for_provider(call: &Call, id: OrderId) {
    let is_waiting = |order: Order| {
        let is_unsent = |state| matches!(state, RefundState::Created | RefundState::Sending);
        order.open_attempt().is_some() || order.refunds.iter().any(|refund| is_unsent(refund.state))
    };
    let answered = async {
        while current(call, id).await.is_ok_and(is_waiting) {
            sleep(LOOK_EVERY).await;
        }
    };
    _ = timeout(PATIENCE, answered).await;
}

pub async fn cancel(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let canceled = async {
        let rest = !form.text("_rest").is_empty();
        let input = CancelInput { rest, ..form.read::<CancelInput>()? };
        execute_refund(&form.call, input.command(id)?, form.fingerprint).await?;
        wait_for_provider(&form.call, id).await;
        Ok(if rest { "edited" } else { "canceled" })
    };
    submit(page, id, &form, canceled).await
}

pub async fn capture(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let captured = async {
        let input: CaptureInput = form.read()?;
        let missing = || Problem::at(Code::InvalidValue, "/amount", detail!("fill in this field"));
        check_amount(&form, input.amount.ok_or_else(missing)?.amount)?;
        capture_payment(&form.call, form.parse("_payment")?, input, form.fingerprint).await?;
        wait_for_provider(&form.call, id).await;
        Ok(done(format!("/console/orders/{id}"), "captured"))
    };
    let typed = form.read::<CaptureInput>().ok().and_then(|input| input.amount).map(|money| money.amount);
    let screen = async { Ok(order_screen(page, id).await?.and(json!({"to_capture": typed}))) };
    form.submit(captured, screen).await
}

pub async fn mark_paid(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let marked = async {
        let mut input: MarkPaidInput = form.read()?;
        let is_typed = input.amount.is_some();
        if !is_typed && !form.text("_needs_amount").is_empty() {
            return Err(Problem::at(Code::InvalidValue, "/amount", detail!("fill in this field")));
        }
        if !is_typed && let Some(amount) = payable(&current(&form.call, id).await?) {
            check_amount(&form, amount)?;
        }
        if is_typed {
            input.allow_excess = input.allow_excess.or(Some(false));
        }
        receivables::record_payment(&form.call, id, input, form.fingerprint).await?;
        Ok(if is_typed { "received" } else { "paid" })
    };
    submit(page, id, &form, marked).await
}

pub async fn mark_refund_sent(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let marked = async {
        payments::mark_refund_sent(&form.call, form.parse("refund")?, form.fingerprint).await?;
        Ok("saved")
    };
    submit(page, id, &form, marked).await
}

pub async fn reverse(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let reversed = async {
        let input: ReversalInput = from_value(json!({"received": form.json()?["received"]}))?;
        if input.received.is_none() {
            return Err(Problem::at(Code::InvalidValue, "/received", detail!("fill in this field")));
        }
        if form.text("payment").is_empty() {
            return Err(Problem::at(Code::InvalidValue, "/payment", detail!("fill in this field")));
        }
        receivables::reverse_payment(&form.call, form.parse("payment")?, input, form.fingerprint).await?;
        Ok("reversed")
    };
    submit(page, id, &form, reversed).await
}

/// Returns to the page that has asked the question.
pub async fn classify_refund(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let classified = async {
        let ClassifyRefundInput { class } = from_value(json!({"class": form.text("class")}))?;
        let command = ClassifyRefund { refund: form.parse("refund")?, class };
        payments::classify_refund(&form.call, command, form.fingerprint).await?;
        let back = form.text("_back");
        let is_own = back.starts_with("/console/") && back.bytes().all(|byte| byte.is_ascii_graphic());
        Ok(done(if is_own { back.to_owned() } else { format!("/console/orders/{id}") }, "saved"))
    };
    form.submit(classified, order_screen(page, id)).await
}
