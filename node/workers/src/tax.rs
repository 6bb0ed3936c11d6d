//! Records sales and refunds at Stripe Tax. The state has each call before it is made, so the worker only sends the due
//! ones and reports their results.

#[cfg(test)]
mod tests;

use futures::future::{BoxFuture, join_all};
use shop::ids::OrderId;
use shop::lease::Fence;
use shop::pricing::ReportTaxCall;
use shop::pricing::tax::transactions::{QUEUE, TaxCall, TaxCalls};
use shopnode_cluster::peers::ExternalService;
use shopnode_integrations::stripe::Stripe;
use storage::{Read, Span};
use tracing::warn;

use super::FindStripe;
use super::context::{WorkerContext, WorkerError};
use super::supervisor::{Fences, Pass, Reconciler};

const READ_PER_PASS: usize = 100;
/// Stripe allows 25 requests a second for an endpoint, and payments share the account's limit.
const CALLS_PER_PASS: usize = 4;

/// The reconciler of the queue `tax`.
pub struct TaxTransactions {
    stripe: FindStripe,
    /// The order after which the next pass continues.
    after: Option<OrderId>,
}

impl TaxTransactions {
    pub fn new(stripe: FindStripe) -> Self {
        Self { stripe, after: None }
    }

    async fn send(
        stripe: &Stripe,
        context: &WorkerContext,
        fence: &Fence,
        order: OrderId,
        call: &TaxCall,
    ) -> Result<(), WorkerError> {
        let result = stripe.record_tax(order, call).await;
        context.metrics.shop.effect("tax_transaction", if result.is_ok() { "ok" } else { "failed" });
        if let Err(error) = &result {
            warn!(%order, error = error.detail, "Stripe Tax has not recorded a transaction");
        }
        let report = ReportTaxCall {
            fence: fence.clone(),
            order,
            number: call.number,
            failures: call.failures,
            result,
        };
        context.submit_and_apply(report).await.map(drop)
    }
}

impl Reconciler for TaxTransactions {
    fn name(&self) -> &'static str {
        QUEUE
    }

    fn queues(&self) -> Vec<String> {
        Vec::from_iter((self.stripe)().map(|_| QUEUE.to_owned()))
    }

    fn needs(&self) -> Option<ExternalService> {
        Some(ExternalService::Cards)
    }

    fn pass<'a>(
        &'a mut self,
        context: &'a WorkerContext,
        fences: &'a Fences,
    ) -> BoxFuture<'a, Result<Pass, WorkerError>> {
        Box::pin(async move {
            let (Some(fence), Some(stripe)) = (fences.of(QUEUE), (self.stripe)()) else {
                return Ok(Pass::Idle);
            };
            let after = self.after;
            let now = context.now();
            let page: Vec<(OrderId, TaxCall)> = context
                .read(move |view| {
                    let span = after.map_or_else(Span::all, |after| Span::after(&after));
                    view.scan::<TaxCalls>(span).take(READ_PER_PASS).collect()
                })
                .await?;
            let due: Vec<_> =
                page.iter().filter(|(_, call)| call.due_at <= now).take(CALLS_PER_PASS).collect();
            let last = due.get(CALLS_PER_PASS - 1).copied().or(page.get(READ_PER_PASS - 1));
            self.after = last.map(|(order, _)| *order);
            let mut sending = Vec::new();
            for (order, call) in &due {
                sending.push(Self::send(&stripe, context, fence, *order, call));
            }
            join_all(sending).await.into_iter().collect::<Result<(), _>>()?;
            Ok(if due.is_empty() { Pass::Idle } else { Pass::More })
        })
    }
}
