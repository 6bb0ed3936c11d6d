//! Payment attempts and refunds, for staff.

use axum::response::Response;
use http::StatusCode;
use shop::Outcome;
use shop::ids::{OrderId, RefundId, UnmatchedId};
use shop::order::{self, Order, queries as orders};
use shop::payment::{self, RequestVoid, ResolveUnmatched, queries};
use shopnode_api_types::order::OrderView;
use shopnode_api_types::payment::{
    AttemptView, BalanceView, PaymentsQuery, RefundView, UnmatchedView, WarningView, WithheldRefundView,
};
use shopnode_api_types::{Cursor, Page};
use shopnode_app::payments::{self, capture_payment, payment_not_found, receivables, refund_payment};
use shopnode_gateway::{Call, CommandResult, Problem, unexpected};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListPayments, list);
    api.add(op::ListUnmatchedPayments, async |call, query| {
        let after: Option<UnmatchedId> = query.cursor.as_ref().map(Cursor::key).transpose()?;
        let limit = query.limit.unwrap_or_default().get();
        let seen = call.read(move |view| {
            Ok(Page::of(queries::unmatched(view, after, limit)?, |(id, found)| UnmatchedView::of(id, &found)))
        });
        seen.await?.answer()
    });
    api.add(op::GetPayment, async |call, id| {
        let seen = call.read(move |view| {
            let order = queries::get(view, id)?.ok_or_else(payment_not_found)?;
            AttemptView::of(id, &order).ok_or_else(payment_not_found)
        });
        seen.await?.answer()
    });
    api.add(op::CapturePayment, async |call, (id, body)| {
        let done = capture_payment(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
        attempt(&done, StatusCode::ACCEPTED)
    });
    api.add(op::VoidPayment, async |call, (payment, body)| {
        let done = call.execute(RequestVoid { payment }, body.fingerprint).await?;
        attempt(&done, StatusCode::ACCEPTED)
    });
    api.add(op::RefundPayment, async |call, (id, body)| {
        let done = refund_payment(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
        let (order, opened, warnings) = refunded(&done)?;
        let order_id = id.order();
        let view =
            opened.map_or_else(|| RefundView::covering(order_id, order), |id| RefundView::of(id, order));
        match view {
            Some(view) => done.created(&format!("/admin/v1/payments/{id}"), &RefundView { warnings, ..view }),
            None => {
                let view = WithheldRefundView { order_id, balance: BalanceView::of(order), warnings };
                done.answer(StatusCode::ACCEPTED, &view)
            }
        }
    });
    api.add(op::RefundOrder, async |call, (id, body)| {
        let done =
            payments::refund_order(&call, id, body.value.unwrap_or_default(), body.fingerprint).await?;
        let (order, _, warnings) = refunded(&done)?;
        done.answer(StatusCode::OK, &OrderView { warnings, ..OrderView::with_balance(id, order) })
    });
    api.add(op::MarkOrderPaid, async |call, (order, body)| {
        let done =
            receivables::record_payment(&call, order, body.value.unwrap_or_default(), body.fingerprint)
                .await?;
        let (id, order) = match &done.outcome {
            Outcome::Payment(payment::Outcome::Attempt(id, order)) => (id.order(), order),
            Outcome::Order(order::Outcome::Order(id, order)) => (*id, order),
            other => return Err(unexpected(other)),
        };
        done.answer(StatusCode::OK, &OrderView::with_balance(id, order))
    });
    api.add(op::ListOverdueOrders, async |call, query| {
        receivables::list_overdue(&call, query).await?.answer()
    });
    api.add(op::SendPaymentReminder, async |call, (order, body)| {
        Ok(receivables::send_reminder(&call, order, body.fingerprint).await?.no_content())
    });
    api.add(op::MarkRefundSent, async |call, (refund, body)| {
        let done = payments::mark_refund_sent(&call, refund, body.fingerprint).await?;
        changed_refund(&done)
    });
    api.add(op::ClassifyRefund, async |call, (refund, body)| {
        let command = payment::ClassifyRefund { refund, class: body.value.class };
        changed_refund(&payments::classify_refund(&call, command, body.fingerprint).await?)
    });
    api.add(op::ReversePayment, async |call, (id, body)| {
        let input = body.value.unwrap_or_default();
        attempt(&receivables::reverse_payment(&call, id, input, body.fingerprint).await?, StatusCode::OK)
    });
    api.add(op::ResolveUnmatchedPayment, async |call, (unmatched, body)| {
        Ok(call.execute(ResolveUnmatched { unmatched }, body.fingerprint).await?.no_content())
    });
}

/// Returns the order, the refund that the request has opened, and the warnings of the response.
fn refunded(done: &CommandResult) -> Result<(&Order, Option<RefundId>, Vec<WarningView>), Problem> {
    match &done.outcome {
        Outcome::Payment(payment::Outcome::Refund(id, order)) => {
            Ok((order, Some(*id), WarningView::for_staff(id.order(), order)))
        }
        Outcome::Payment(payment::Outcome::Credited(id, order)) => {
            let mut warnings = WarningView::for_staff(*id, order);
            warnings.push(WarningView::nothing_sent(order));
            Ok((order, None, warnings))
        }
        other => Err(unexpected(other)),
    }
}

fn changed_refund(done: &CommandResult) -> Result<Response, Problem> {
    let view = match &done.outcome {
        Outcome::Payment(payment::Outcome::Refund(id, order)) => RefundView::of(*id, order),
        _ => None,
    };
    done.answer(StatusCode::OK, &view.ok_or_else(|| unexpected(&done.outcome))?)
}

async fn list(call: Call, query: PaymentsQuery) -> Result<Response, Problem> {
    let after: Option<OrderId> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    let filter = orders::Filter { newest_first: true, ..orders::Filter::default() };
    let seen = call.read(move |view| {
        let found = match query.status {
            Some(state) => queries::orders_with(view, state, after, limit)?,
            None => orders::list(view, filter, after, limit)?,
        };
        let next_cursor = found.next.as_ref().map(Cursor::at);
        let attempts = found.items.iter().flat_map(|(id, order)| AttemptView::all(*id, order));
        let data = attempts.filter(|one| query.status.is_none_or(|state| one.status == state)).collect();
        Ok(Page { data, next_cursor })
    });
    seen.await?.answer()
}

fn attempt(done: &CommandResult, status: StatusCode) -> Result<Response, Problem> {
    match &done.outcome {
        Outcome::Payment(payment::Outcome::Attempt(id, order)) => {
            let view = AttemptView::of(*id, order).ok_or_else(|| unexpected(&done.outcome))?;
            done.answer(status, &view)
        }
        other => Err(unexpected(other)),
    }
}
