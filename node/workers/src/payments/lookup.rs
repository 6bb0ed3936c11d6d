//! Looks payments and refunds up at the provider: whether a call was executed, and with what result.

use shop::ids::RefundId;
use shop::order::Orders;
use shop::payment::{Call, MarkSending, Outcome, Provider, ReportAbsent, ReportNoAnswer, Step};
use shopnode_integrations::payment::{
    CallError, Cancel, Confirm, Find, HostedPayments, IdempotencyKey, Observed, ObservedRefund,
    PaymentProvider, PaymentStatus, RefundStatus, Retrieve, codes,
};
use storage::Read;
use tracing::{error, info};

use super::super::context::WorkerError;
use super::call_context::seconds;
use super::failure::Failure;
use super::perform::{Answer, CONNECTION_REMOVED, Work};
use super::reread::{self, Account};

/// How long after the first request an unconfirmed payment may still be confirmed.
const CONFIRMED_FOR_MS: u64 = 60 * 60 * 1_000;

/// What the provider shows about a call that another cluster may have made, or that may have created a session.
pub(super) enum EarlierCall {
    /// The call was not made. `namesakes` counts the lost refunds that had the same id as this one.
    NotMade { namesakes: usize },
    /// This call or another one was made, or a dispute has changed, and that is now committed.
    Recorded,
    /// The provider's response does not decide it.
    Unknown,
}

impl Work<'_> {
    /// Asks the provider whether this call was already made.
    ///
    /// When that stays unknown, the worker records the call as one without a response, so that staff see an
    /// unknown payment. The worker then searches again after growing pauses. It does not send the call before a
    /// search was complete.
    pub(super) async fn find_earlier_call(
        &self,
        adapter: &dyn HostedPayments,
        step: &Step,
        call: Call,
        provider: Provider,
    ) -> Result<EarlierCall, WorkerError> {
        let mut namesakes = 0;
        let seen = match (step, &self.call_context.hosted) {
            (Step::Refund { .. }, _) => match self.payments_and_refunds(adapter, call).await {
                Ok((payments, mut refunds)) => {
                    if self.adopt(provider, &refunds).await?
                        || self.learn_disputes(adapter, provider, &payments).await?
                    {
                        return Ok(EarlierCall::Recorded);
                    }
                    refunds.retain(|refund| self.is_named(refund, call));
                    namesakes = refunds.len();
                    refunds.retain(|refund| !has_failed(refund));
                    Ok(self.unknown_among(&refunds))
                }
                Err(error) if !self.call_context.was_refund_sent => {
                    match error.code() {
                        // The refund will be refused for the same reason, and so fails instead of waiting.
                        codes::NOT_FOUND | CONNECTION_REMOVED => Ok(Vec::new()),
                        // Once it is recorded as sent, neither the case above nor a smaller balance ends it.
                        _ => return Err(WorkerError::RefundsNotListed(error.to_string())),
                    }
                }
                Err(error) => Err(error),
            },
            (Step::Capture { .. }, Some(hosted)) => {
                self.look_up_session(adapter, hosted, call).await.map(|mut seen| {
                    let moved = [PaymentStatus::Captured, PaymentStatus::Processing];
                    seen.retain(|it| matches!(it, Answer::Session(it) if moved.contains(&it.payment.status)));
                    seen
                })
            }
            (_, Some(hosted)) => self.look_up_session(adapter, hosted, call).await,
            (_, None) => {
                let found = self.find(adapter, call).await;
                // The confirmation below asks for money. With the call committed first, another node continues
                // if this one fails.
                if found
                    .as_ref()
                    .is_ok_and(|found| found.iter().any(|seen| seen.status.is_before_confirmation()))
                {
                    self.submit(MarkSending { fence: self.fence.clone(), call }).await?;
                }
                self.confirm(adapter, call, found).await
            }
        };
        match seen {
            Ok(answers) if answers.is_empty() => return Ok(EarlierCall::NotMade { namesakes }),
            Ok(answers) if self.observe_all(provider, &answers).await? => return Ok(EarlierCall::Recorded),
            Ok(_) => {
                error!(%call, "the provider's record does not match this call: look it up at the provider")
            }
            Err(error) if error.code() == LOOK_UP => {
                error!(%call, %error, "this call may have been made before the shop was restored from a backup: look it up \
                     at the provider");
            }
            Err(error) => {
                info!(%call, %error, "the provider did not report whether this call was already made")
            }
        }
        let fence = self.fence.clone();
        self.submit(MarkSending { fence: fence.clone(), call }).await?;
        self.submit(ReportNoAnswer { fence, call }).await?;
        Ok(EarlierCall::Unknown)
    }

    pub(super) fn find_request(&self, call: Call) -> Find {
        Find {
            attempt_id: call.payment.to_string(),
            created_from_s: self.call_context.window.0,
            created_to_s: self.call_context.window.1,
            now_s: seconds(self.context.now()),
            traceparent: self.traceparent(),
        }
    }

    /// Finds the payments that the provider has for the attempt, without those that failed calls left behind.
    pub(super) async fn find(
        &self,
        provider: &dyn HostedPayments,
        call: Call,
    ) -> Result<Vec<Observed>, CallError> {
        let found = cards(provider)?.find(&self.find_request(call)).await;
        self.count("payment.find", &found);
        let found = found?;
        let is_there = found.payments.iter().any(|payment| !payment.status.is_idle());
        if !is_there && !found.complete {
            return Err(unknown("the search was incomplete"));
        }
        self.without_leftovers(provider, found.payments).await
    }

    /// Removes payments that failed calls left behind. A failed request may still have created a payment, even
    /// much later, beside the one that pays the order. Such a payment was never confirmed, so nobody is
    /// charged.
    ///
    /// If none of several payments was confirmed, the worker cannot tell which one to confirm. It cancels them
    /// all, and the customer can pay the order again.
    async fn without_leftovers(
        &self,
        provider: &dyn HostedPayments,
        mut payments: Vec<Observed>,
    ) -> Result<Vec<Observed>, CallError> {
        if payments.len() < 2 {
            return Ok(payments);
        }
        if !payments.iter().all(|payment| payment.status.is_idle()) {
            payments.retain(|payment| !payment.status.is_idle());
            return Ok(payments);
        }
        for payment in &mut payments {
            if payment.status != PaymentStatus::Canceled {
                *payment = self.cancel_leftover(provider, payment.provider_id.clone()).await?;
            }
        }
        payments.truncate(1);
        Ok(payments)
    }

    async fn cancel_leftover(
        &self,
        provider: &dyn HostedPayments,
        provider_id: String,
    ) -> Result<Observed, CallError> {
        let key = IdempotencyKey::of_leftover(&provider_id, self.call_context.tries);
        let traceparent = self.traceparent();
        let canceled = cards(provider)?.cancel(&Cancel { key, provider_id, traceparent }).await;
        self.count("payment.cancel", &canceled);
        // After any failure, a refusal included, the next look-up shows the payment's state.
        let canceled =
            canceled.map_err(|error| unknown(&format!("an abandoned payment was not canceled: {error}")))?;
        match canceled.status {
            PaymentStatus::Canceled => Ok(canceled),
            _ => Err(unknown("an abandoned payment is not canceled yet")),
        }
    }

    pub(super) async fn look_up(
        &self,
        call: Call,
        of_refund: bool,
        provider: Provider,
        object: Option<String>,
    ) -> Result<(), WorkerError> {
        let adapter = self.provider(provider, call)?;
        let traceparent = self.traceparent();
        let is_search = object.is_none();
        let looked = match (of_refund, object, &self.call_context.hosted) {
            (false, _, Some(hosted)) => self.look_up_session(adapter.as_ref(), hosted, call).await,
            (false, Some(provider_id), None) => {
                let seen = adapter.retrieve(&Retrieve { provider_id, traceparent }).await;
                self.count("payment.retrieve", &seen);
                self.confirm(adapter.as_ref(), call, seen.map(|observed| vec![observed])).await
            }
            (false, None, None) => {
                let found = self.find(adapter.as_ref(), call).await;
                self.confirm(adapter.as_ref(), call, found).await
            }
            (true, Some(provider_id), _) => {
                let seen = if let Some(cards) = adapter.cards() {
                    let seen = cards.retrieve_refund(&Retrieve { provider_id, traceparent }).await;
                    self.count("refund.retrieve", &seen);
                    seen
                } else {
                    self.refunds(adapter.as_ref(), call).await.and_then(|refunds| {
                        let found =
                            refunds.into_iter().find(|refund| refund.provider_refund_id == provider_id);
                        found.ok_or_else(|| unknown("the provider no longer lists the refund"))
                    })
                };
                // A refund from the provider's dashboard has no metadata.
                let attempt_id = Some(call.payment.to_string());
                seen.map(|observed| vec![Answer::Refund(ObservedRefund { attempt_id, ..observed })])
            }
            (true, None, _) => self.refunds(adapter.as_ref(), call).await.map(|mut refunds| {
                refunds.retain(|refund| self.is_named(refund, call));
                self.unknown_among(&refunds)
            }),
        };
        match self.check_not_stalled().and(looked) {
            Ok(answers) if answers.is_empty() => {
                self.submit(ReportAbsent { fence: self.fence.clone(), call }).await
            }
            Ok(answers) if self.observe_all(provider, &answers).await? => Ok(()),
            // These refunds had the same id before a restore. They have failed, so no money has moved.
            Ok(answers)
                if is_search
                    && answers
                        .iter()
                        .all(|answer| matches!(answer, Answer::Refund(refund) if has_failed(refund))) =>
            {
                self.submit(ReportAbsent { fence: self.fence.clone(), call }).await
            }
            // None of it belongs to the order. Recorded, so that the next look-up waits longer.
            Ok(_) => self.submit(ReportNoAnswer { fence: self.fence.clone(), call }).await,
            Err(error) => {
                info!(%call, %error, "a payment lookup returned no result");
                // Recorded, so that the next look-up waits longer; it changes nothing else.
                self.submit(ReportNoAnswer { fence: self.fence.clone(), call }).await
            }
        }
    }

    /// Returns the payments, after confirming one that was created but not confirmed because the provider
    /// failed in between. A confirmation may be repeated under any key, because a payment is charged once
    /// (<https://docs.stripe.com/payments/paymentintents/lifecycle>). A payment that cannot be confirmed waits
    /// for the shopper.
    async fn confirm(
        &self,
        provider: &dyn HostedPayments,
        call: Call,
        seen: Result<Vec<Observed>, CallError>,
    ) -> Result<Vec<Answer>, CallError> {
        let mut seen = seen?;
        if let [payment] = seen.as_mut_slice()
            && payment.status == PaymentStatus::RequiresConfirmation
            && call.operation == shop::payment::Operation::Authorize
            && self.call_context.wanted
            && self.call_context.tried_ms < CONFIRMED_FOR_MS
        {
            let key = IdempotencyKey::of_confirmation(&call, self.call_context.tries.max(1));
            let provider_id = payment.provider_id.clone();
            let return_path = Some(super::return_path(self.order));
            let traceparent = self.traceparent();
            let request = Confirm { key, provider_id, return_path, traceparent };
            let confirmed = cards(provider)?.confirm(&request).await;
            self.count("payment.confirm", &confirmed);
            match confirmed.map_err(|error| Failure::of(error, 0)) {
                Ok(observed) => *payment = observed,
                Err(Failure::Shown(observed)) => *payment = *observed,
                Err(Failure::Refused(code)) => info!(%call, code, "the provider did not confirm a payment"),
                Err(Failure::Retry | Failure::LookUp) => return Err(unknown("not confirmed yet")),
            }
        }
        Ok(seen.into_iter().map(Answer::Payment).collect())
    }

    /// Reports the refunds that the order does not have. Returns whether it has taken any.
    pub(super) async fn adopt(
        &self,
        provider: Provider,
        refunds: &[ObservedRefund],
    ) -> Result<bool, WorkerError> {
        let mut taken = false;
        let mut unplaced = Vec::new();
        let mut answers = self.unknown_among(refunds);
        // The shop's own come first: they decide which open refund one from the dashboard has made too large.
        answers.sort_by_key(|answer| matches!(answer, Answer::Refund(it) if it.refund_id.is_none()));
        for answer in answers {
            // The shop also accepts some reports by ignoring them, and those would be reported again without end.
            if self.observe(provider, &answer).await? && self.is_on_order(&answer)? {
                taken = true;
            } else {
                unplaced.push(answer);
            }
        }
        // Below active version 12, a dashboard refund may fit only once the order has the later refunds of the list.
        if taken {
            self.observe_all(provider, &unplaced).await?;
        }
        Ok(taken)
    }

    /// Records the disputes before a refund is first sent under its key, because they may leave less to refund. Returns
    /// whether the order has changed.
    async fn learn_disputes(
        &self,
        adapter: &dyn HostedPayments,
        provider: Provider,
        payments: &[Observed],
    ) -> Result<bool, WorkerError> {
        if self.call_context.tries > 0 {
            return Ok(false);
        }
        let account =
            self.call_context.connection.clone().map_or(Account::Cards(provider), Account::Connected);
        let mut has_changed = false;
        for payment in payments {
            let listed = reread::disputes(&account, adapter, payment).await;
            self.count("payment.retrieve", &listed);
            for seen in listed.map_err(|error| WorkerError::RefundsNotListed(error.to_string()))? {
                if self.context.read_blocking(|view| seen.is_news(view))? {
                    let outcome = self.context.submit_and_see(seen.command(), self.trace).await?;
                    has_changed |= matches!(outcome, shop::Outcome::Payment(Outcome::Changed(_)));
                }
            }
        }
        Ok(has_changed)
    }

    fn is_on_order(&self, answer: &Answer) -> Result<bool, WorkerError> {
        let Answer::Refund(reported) = answer else { return Ok(false) };
        let order = self.context.read_blocking(|view| view.get::<Orders>(&self.order))?;
        let mut refunds = order.iter().flat_map(|order| &order.refunds);
        Ok(refunds.any(|refund| refund.object.as_ref() == Some(&reported.provider_refund_id)))
    }

    fn unknown_among(&self, refunds: &[ObservedRefund]) -> Vec<Answer> {
        let is_unknown =
            |refund: &&ObservedRefund| !self.call_context.refunds.contains(&refund.provider_refund_id);
        refunds.iter().filter(is_unknown).cloned().map(Answer::Refund).collect()
    }

    fn is_named(&self, refund: &ObservedRefund, call: Call) -> bool {
        refund.refund_id == Some(RefundId::of(self.order, call.refund_ordinal()).to_string())
    }

    /// Returns all refunds of the call's payment, oldest first.
    pub(super) async fn refunds(
        &self,
        provider: &dyn HostedPayments,
        call: Call,
    ) -> Result<Vec<ObservedRefund>, CallError> {
        Ok(self.payments_and_refunds(provider, call).await?.1)
    }

    async fn payments_and_refunds(
        &self,
        provider: &dyn HostedPayments,
        call: Call,
    ) -> Result<(Vec<Observed>, Vec<ObservedRefund>), CallError> {
        let payments = match &self.call_context.payment {
            Some(payment) => {
                let traceparent = self.traceparent();
                let seen =
                    provider.retrieve(&Retrieve { provider_id: payment.to_owned(), traceparent }).await;
                self.count("payment.retrieve", &seen);
                vec![seen?]
            }
            None => self.find(provider, call).await?,
        };
        if payments.is_empty() {
            // The payment was captured, so a search that does not find it proves nothing about its refunds.
            return Err(unknown("no payment found yet"));
        }
        let refunds = Vec::from_iter(payments.iter().flat_map(Observed::refunds_in_order));
        let is_taken = |refund: &ObservedRefund| {
            self.is_named(refund, call) && self.call_context.refunds.contains(&refund.provider_refund_id)
        };
        if !self.capabilities().tracks_refunds
            && !self.is_restored
            && self.call_context.is_refund_unseen
            && refunds.iter().any(is_taken)
        {
            return Err(unknown("the provider has given this refund the id of another"));
        }
        let is_sought = |refund: &ObservedRefund| {
            self.is_named(refund, call)
                && !has_failed(refund)
                && !self.call_context.refunds.contains(&refund.provider_refund_id)
        };
        if payments.iter().all(|payment| payment.refunds_complete) || refunds.iter().any(is_sought) {
            return Ok((payments, refunds));
        }
        Err(unknown("the provider did not list all refunds"))
    }
}

pub(super) fn cards(provider: &dyn HostedPayments) -> Result<&dyn PaymentProvider, CallError> {
    provider.cards().ok_or_else(|| unknown("the provider is no card processor"))
}

fn has_failed(refund: &ObservedRefund) -> bool {
    matches!(refund.status, RefundStatus::Failed { .. })
}

/// The code of a response that proves nothing.
const LOOK_UP: &str = "look_up";

pub(super) fn unknown(detail: &str) -> CallError {
    CallError::Unknown { code: LOOK_UP.to_owned(), detail: detail.to_owned() }
}
