//! Executes the payment steps of one order until nothing is left to do, or the next step has to wait.

use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Instant;

use shop::command::Trace;
use shop::ids::OrderId;
use shop::lease::Fence;
use shop::order::{ExpireOrder, Orders};
use shop::payment::{
    Call, Capabilities, MarkSending, Observe, ObserveConnected, Outcome, Provider, RecordedStep,
    ReportKeptError, ReportNoAnswer, ReportRefused, Step, next_step_at,
};
use shop::providers::health::{ReportStripe, stripe_health};
use shop::providers::{Connection, ReportConnection, connection};
use shop::{Code, Timestamp};
use shopnode_integrations::checked::Checked;
use shopnode_integrations::extension;
use shopnode_integrations::payment::{
    Authorize, CallError, Cancel, Capture, HostedPayments, IdempotencyKey, Observed, ObservedRefund,
    ObservedSession, Refund, codes,
};
use shopnode_telemetry::{adopt, format_traceparent};
use storage::Read;
use tracing::{Instrument, error, info, info_span};

use super::super::context::{WorkerContext, WorkerError, trace_of};
use super::super::pace::Load;
use super::call_context::CallContext;
use super::failure::{Failure, PASSING_MS};
use super::health::{self, Signals};
use super::lookup::{EarlierCall, cards, unknown};
use super::rate_limited::RateLimited;
use super::recorder::Recorder;
use super::{FindConnected, FindProvider, Lane, ReturnUrls, restored, return_path, translate};

/// Steps executed for one order before other orders continue.
const MAX_STEPS: usize = 8;
/// A step that has taken this long neither moves money under a key that can lapse, nor reports a look-up. Twice this time, the
/// call's deadline and the provider's five minutes stay below [`shop::payment::ABSENT_CERTAIN_MILLIS`].
const STALLED_MILLIS: u64 = 90 * 1_000;
/// The failure code of a refund whose payment was made with an account that is no longer connected.
pub(super) const CONNECTION_REMOVED: &str = "connection_removed";

/// What an order's calls showed about the provider's load.
#[derive(Default)]
struct Calls {
    served: OnceLock<()>,
    overload: OnceLock<Load>,
}

/// What all orders' jobs share.
pub struct Performer {
    pub context: WorkerContext,
    pub recorder: Recorder,
    pub providers: FindProvider,
    pub connected: FindConnected,
    pub return_urls: Arc<ReturnUrls>,
    pub rate_limited: RateLimited,
}

impl Performer {
    /// Works on one order, which was due at `due_at`. Returns `Ok` when nothing is left to do now.
    pub async fn order(
        &self,
        fence: &Fence,
        order: OrderId,
        lane: &Lane,
        due_at: Timestamp,
    ) -> (Result<(), WorkerError>, Load) {
        let began = Instant::now();
        let calls = Calls::default();
        let result = self.steps(fence, order, lane, due_at, &calls).await;
        // The time includes the commits, so that fewer orders start at once when the cluster itself is slow.
        let served = calls.served.get().map(|()| Load::Served(began.elapsed()));
        (result, calls.overload.into_inner().or(served).unwrap_or_default())
    }

    async fn steps(
        &self,
        fence: &Fence,
        order: OrderId,
        lane: &Lane,
        due_at: Timestamp,
        calls: &Calls,
    ) -> Result<(), WorkerError> {
        let context = &self.context;
        for _ in 0..MAX_STEPS {
            let now = context.now().max(due_at);
            let version = context.active_version();
            let query = context.read_blocking(|view| {
                let Some(record) = view.get::<Orders>(&order)? else { return Ok(None) };
                let Some(step) = next_step_at(version, order, &record, now) else { return Ok(None) };
                let trace = trace_of(view, &record)?;
                let restored = restored::restore_time(view, &record)?;
                let call_context = CallContext::of(&record, &step, restored, now);
                if call_context.connection != *lane {
                    return Ok(None);
                }
                let connection = lane.as_ref().map(|name| connection(view, name)).transpose()?.flatten();
                let is_stripe = call_context.provider == Some(Provider::Stripe);
                let health = is_stripe.then(|| stripe_health(view)).transpose()?;
                Ok(Some((step, trace, call_context, restored.is_some(), health, connection)))
            });
            let Some((step, trace, call_context, is_restored, health, connection)) = query? else {
                return Ok(());
            };
            let work = Work {
                context,
                shared: self,
                fence,
                connection,
                health_reports: Mutex::default(),
                order,
                trace,
                call_context,
                is_restored,
                calls,
                signals: health.map(Signals::new),
            };
            let span = info_span!("payment", %order, trace_id = tracing::field::Empty);
            adopt(&span, trace.as_ref());
            let progress = work.execute(step).instrument(span).await;
            if let Some(signals) = work.signals {
                for signal in signals.into_news(now) {
                    context.submit_and_see(ReportStripe { signal }, None).await?;
                }
            }
            for report in work.health_reports.into_inner().unwrap_or_else(PoisonError::into_inner) {
                context.submit_and_see(report, None).await?;
            }
            match progress {
                Ok(Progress::Continue) => {}
                Ok(Progress::Wait) => return Ok(()),
                // The order changed between the read and the command: the next pass reads it again.
                Err(WorkerError::Refused(rejection)) if rejection.code == Code::Conflict => return Ok(()),
                Err(trouble) => return Err(trouble),
            }
        }
        Ok(())
    }
}

enum Progress {
    Continue,
    Wait,
}

pub(super) struct Work<'a> {
    pub(super) context: &'a WorkerContext,
    pub(super) shared: &'a Performer,
    pub(super) fence: &'a Fence,
    /// It is read together with the order, so it is the account of every earlier call.
    pub(super) connection: Option<Connection>,
    health_reports: Mutex<Vec<ReportConnection>>,
    pub(super) order: OrderId,
    pub(super) trace: Option<Trace>,
    pub(super) call_context: CallContext,
    /// Whether the order came with a backup.
    pub(super) is_restored: bool,
    calls: &'a Calls,
    /// Set if the step goes to Stripe.
    signals: Option<Signals>,
}

/// The result of a call.
pub(super) enum Answer {
    Payment(Observed),
    Refund(ObservedRefund),
    Session(ObservedSession),
}

impl Work<'_> {
    async fn execute(&self, step: Step) -> Result<Progress, WorkerError> {
        match step {
            Step::Wait { .. } => return Ok(Progress::Wait),
            Step::Expire if self.context.doubts_time() => return Ok(Progress::Wait),
            Step::Expire => {
                self.submit(ExpireOrder { fence: self.fence.clone(), order: self.order }).await?;
            }
            Step::LookUp { call, refund, provider, object, alarm } => {
                if alarm {
                    error!(%call, "a payment could not be resolved in time: look it up at the provider");
                }
                self.look_up(call, refund.is_some(), provider, object).await?;
            }
            Step::Authorize { call, provider, .. }
            | Step::Capture { call, provider, .. }
            | Step::Void { call, provider, .. }
            | Step::CancelAtProvider { call, provider, .. }
            | Step::Refund { call, provider, .. } => {
                let adapter = self.provider(provider, call)?;
                let hosted = self.call_context.hosted.as_ref();
                let was_sent =
                    self.call_context.sent_at.is_some_and(|at| !self.shared.rate_limited.contains(call, at));
                let may_exist = self.is_restored || (hosted.is_some() && was_sent);
                let mut namesakes = 0;
                let always_looks_first = match step {
                    Step::Authorize { .. } => may_exist,
                    Step::Refund { .. } => {
                        may_exist
                            || (!self.capabilities().tracks_refunds
                                && !storage::planted!("refund-after-key-lapsed"))
                    }
                    // Reserved money can be captured only once.
                    Step::Capture { .. } => self.is_restored && !self.capabilities().reserves_money,
                    // These concern an existing payment, which the provider cancels only once.
                    _ => false,
                };
                // The shop may not know yet that staff have made this refund in the provider's dashboard.
                let is_new_refund = matches!(step, Step::Refund { .. }) && self.call_context.tries == 0;
                if always_looks_first || is_new_refund {
                    match self.find_earlier_call(adapter.as_ref(), &step, call, provider).await? {
                        EarlierCall::NotMade { namesakes: found } if always_looks_first => namesakes = found,
                        // The key must be that of a repetition, which does not look.
                        EarlierCall::NotMade { .. } => {}
                        EarlierCall::Recorded => return Ok(Progress::Continue),
                        EarlierCall::Unknown => return Ok(Progress::Wait),
                    }
                }
                let answer = match hosted.filter(|_| !matches!(step, Step::Capture { .. })) {
                    Some(hosted) => self.send_to_session(adapter.as_ref(), hosted, &step, call).await?,
                    None => {
                        let sending = MarkSending { fence: self.fence.clone(), call };
                        self.shared.recorder.record(RecordedStep::Sending(sending), self.trace).await?;
                        self.send(adapter.as_ref(), &step, call, namesakes).await
                    }
                };
                return self.report(call, provider, answer).await;
            }
        }
        Ok(Progress::Continue)
    }

    /// Picks the adapter. Call it after reading the order, and before `MarkSending`. The account cannot change while the payment is
    /// unfinished, so a call that is accepted as sent goes to the account of every earlier one.
    pub(super) fn provider(
        &self,
        provider: Provider,
        call: Call,
    ) -> Result<Arc<dyn HostedPayments>, WorkerError> {
        if self.call_context.connection.is_some() {
            // Another account of an extension may have another buyer's payment under the same id.
            let has_payment = |it: &&Connection| {
                let is_same = self.call_context.account.as_ref().is_some_and(|own| own.is_same(&it.account));
                it.payments.is_some() && (is_same || it.adapter != extension::ADAPTER)
            };
            let client = match self.connection.as_ref().filter(has_payment) {
                Some(connection) => (self.shared.connected)(connection).map_err(|why| (codes::CONNECT, why)),
                None => Err((CONNECTION_REMOVED, String::new())),
            };
            return Ok(Arc::new(Checked { client, attempt: Some(call.payment) }));
        }
        let name = provider.as_str();
        let processor = (self.shared.providers)(name).ok_or(WorkerError::NoProvider(name))?;
        Ok(processor)
    }

    pub(super) fn capabilities(&self) -> Capabilities {
        self.call_context.capabilities
    }

    /// Fails after a long pause of this node. Another node may have found the call absent since, and sent it again.
    pub(super) fn check_not_stalled(&self) -> Result<(), CallError> {
        let wall_ms = shopnode_base::clock::wall_us().saturating_sub(self.call_context.read_at_us) / 1_000;
        let is_stalled = !self.capabilities().keeps_keys
            && self.context.now().since(self.call_context.read_at).max(wall_ms) >= STALLED_MILLIS;
        if is_stalled { Err(unknown("the worker has stalled")) } else { Ok(()) }
    }

    /// Calls the provider. If the provider's id of the payment is still unknown, searches for it first.
    async fn send(
        &self,
        provider: &dyn HostedPayments,
        step: &Step,
        call: Call,
        namesakes: usize,
    ) -> Result<Answer, CallError> {
        self.check_not_stalled()?;
        let mut call = call;
        if match step {
            Step::Refund { .. } => storage::planted!("refund-under-new-key"),
            _ => storage::planted!("charge-under-new-key"),
        } {
            call.sequence = self.context.now().millis() as _;
        }
        let key = IdempotencyKey::of(&call);
        let traceparent = self.traceparent();
        let attempt_id = call.payment.to_string();
        let order_id = self.order.to_string();
        let (kind, answer) = match step {
            Step::Authorize { method, amount, capture, .. } => {
                let capture = translate::capture_mode(*capture);
                let amount = *amount;
                let method = method.clone();
                let return_path = Some(return_path(self.order));
                let confirm_key = Some(IdempotencyKey::of_confirmation(&call, 0));
                let request = Authorize {
                    key,
                    attempt_id,
                    order_id,
                    amount,
                    method,
                    capture,
                    confirm_key,
                    return_path,
                    traceparent,
                };
                ("payment.authorize", cards(provider)?.authorize(&request).await.map(Answer::Payment))
            }
            Step::Capture { object, amount, .. } => {
                let provider_id = self.object(provider, call, object).await?;
                let request = Capture { key, provider_id, amount: Some(*amount), traceparent };
                ("payment.capture", provider.capture(&request).await.map(Answer::Payment))
            }
            Step::Refund { refund, object, amount, .. } => {
                let provider_id = self.object(provider, call, object).await?;
                let refund_id = refund.to_string();
                let amount = *amount;
                let key = IdempotencyKey::of_refund(&call, namesakes);
                let request =
                    Refund { key, provider_id, refund_id, attempt_id, order_id, amount, traceparent };
                ("refund.create", provider.refund(&request).await.map(Answer::Refund))
            }
            Step::Void { object, .. } | Step::CancelAtProvider { object, .. } => {
                let provider_id = self.object(provider, call, object).await?;
                let request = Cancel { key, provider_id, traceparent };
                ("payment.cancel", cards(provider)?.cancel(&request).await.map(Answer::Payment))
            }
            // These steps send nothing.
            Step::LookUp { .. } | Step::Expire | Step::Wait { .. } => {
                return Err(unknown("nothing to send"));
            }
        };
        self.count(kind, &answer);
        answer
    }

    pub(super) fn traceparent(&self) -> Option<String> {
        self.trace.as_ref().map(format_traceparent)
    }

    async fn object(
        &self,
        provider: &dyn HostedPayments,
        call: Call,
        known: &Option<String>,
    ) -> Result<String, CallError> {
        if let Some(object) = known {
            return Ok(object.clone());
        }
        let found = self.find(provider, call).await?;
        found
            .into_iter()
            .next()
            .map(|observed| observed.provider_id)
            .ok_or_else(|| unknown("no payment found yet"))
    }

    async fn report(
        &self,
        call: Call,
        provider: Provider,
        answer: Result<Answer, CallError>,
    ) -> Result<Progress, WorkerError> {
        let fence = self.fence.clone();
        match answer {
            Ok(answer) => {
                let is_earlier = !self.capabilities().tracks_refunds
                    && matches!(&answer, Answer::Refund(it) if self.call_context.refunds.contains(&it.provider_refund_id));
                if is_earlier || (!self.observe(provider, &answer).await? && !self.capabilities().keeps_keys)
                {
                    // A response that does not match the call proves nothing.
                    self.submit(ReportNoAnswer { fence, call }).await?;
                    return Ok(Progress::Wait);
                }
            }
            Err(error) => {
                info!(%call, %error, "a provider call returned no result");
                match Failure::of(error, self.call_context.tried_ms) {
                    Failure::Shown(observed) => {
                        self.observe(provider, &Answer::Payment(*observed)).await?;
                    }
                    // This refuses only the repetition. An earlier sending may still take effect.
                    Failure::Refused(_)
                        if !self.capabilities().keeps_keys
                            && self.call_context.was_refund_sent
                            && self.call_context.tries > 0 =>
                    {
                        self.submit(ReportKeptError { fence, call }).await?;
                    }
                    Failure::Refused(code) => {
                        if call.operation == shop::payment::Operation::Refund
                            && !self.look_for_cause(call, provider).await?
                        {
                            self.submit(ReportNoAnswer { fence, call }).await?;
                            return Ok(Progress::Wait);
                        }
                        self.submit(ReportRefused { fence, call, code }).await?;
                    }
                    Failure::Retry => {
                        self.submit(ReportNoAnswer { fence, call }).await?;
                        return Ok(Progress::Wait);
                    }
                    Failure::LookUp => {
                        self.submit(ReportKeptError { fence, call }).await?;
                        return Ok(Progress::Wait);
                    }
                }
            }
        }
        Ok(Progress::Continue)
    }

    /// Adopts the refunds that the order does not know, because one may be why this one was refused. Returns `false` if the
    /// call should be repeated, because they cannot be listed just now.
    async fn look_for_cause(&self, call: Call, provider: Provider) -> Result<bool, WorkerError> {
        match self.refunds(self.provider(provider, call)?.as_ref(), call).await {
            Ok(refunds) => self.adopt(provider, &refunds).await.map(|_| true),
            Err(error) => {
                let tried_ms = self.call_context.tried_ms;
                let can_repeat = self.capabilities().keeps_keys && tried_ms < PASSING_MS;
                Ok(!can_repeat || Failure::of(error, tried_ms) != Failure::Retry)
            }
        }
    }

    /// Reports what the provider showed. Returns whether the shop accepted any of it.
    pub(super) async fn observe_all(
        &self,
        provider: Provider,
        answers: &[Answer],
    ) -> Result<bool, WorkerError> {
        let mut taken = false;
        for answer in answers {
            taken |= self.observe(provider, answer).await?;
        }
        Ok(taken)
    }

    /// Reports one answer. Returns whether the shop accepted it. It quarantines payments that belong to no
    /// order.
    pub(super) async fn observe(&self, provider: Provider, answer: &Answer) -> Result<bool, WorkerError> {
        let fence = Some(self.fence.clone());
        if let Some(signals) = &self.signals {
            signals.note_answer(self.order, answer);
        }
        let reports = match answer {
            Answer::Payment(observed) => translate::reports(observed),
            Answer::Refund(observed) => translate::refund(observed).into_iter().collect(),
            Answer::Session(observed) if !self.capabilities().has_sessions => {
                translate::reports(&observed.payment)
            }
            Answer::Session(observed) => {
                let command = translate::session(observed, provider, fence);
                return Ok(is_taken(&self.context.submit_and_see(command, self.trace).await?));
            }
        };
        let transaction = match answer {
            Answer::Payment(observed) => translate::transaction(observed),
            Answer::Session(observed) => translate::transaction(&observed.payment),
            Answer::Refund(_) => None,
        };
        let mut taken = false;
        for (source, report) in reports {
            if let Some(connection) = self.call_context.connection.clone() {
                let command = ObserveConnected {
                    fence: fence.clone(),
                    connection,
                    source,
                    report,
                    dispute: None,
                    transaction: transaction.clone(),
                };
                taken |= is_taken(&self.context.submit_and_see(command, self.trace).await?);
                // The refunds of a payment that does not match must not count as a response.
                if !taken {
                    break;
                }
                continue;
            }
            let observed = Box::new(Observe { fence: fence.clone(), provider, source, report });
            let applied = self.shared.recorder.record(RecordedStep::Observed(observed), self.trace).await?;
            self.context.catch_up(applied.index).await?;
            taken |= is_taken(&applied.outcome);
        }
        Ok(taken)
    }

    pub(super) async fn submit(&self, command: impl Into<shop::Command>) -> Result<(), WorkerError> {
        self.context.submit_and_see(command, self.trace).await.map(|_| ())
    }

    pub(super) fn count<T>(&self, kind: &'static str, result: &Result<T, CallError>) {
        if let Some(signals) = &self.signals {
            signals.note_call(kind, self.call_context.hosted.is_some(), result.as_ref().err());
        }
        // A look-up usually recovers the first lost response, so no repeated call would clear a finding about it.
        let is_first_loss = self.call_context.tries == 0
            && !self.call_context.was_refund_sent
            && result
                .as_ref()
                .is_err_and(|error| matches!(error.code(), codes::CONNECTION_LOST | codes::TIMEOUT));
        if let Some(connection) = self.connection.as_ref().filter(|_| !is_first_loss) {
            let report = health::of_connection(connection, kind, result.as_ref().err(), self.context.now());
            self.health_reports.lock().unwrap_or_else(PoisonError::into_inner).extend(report);
        }
        let word = match result {
            Ok(_) => "ok",
            Err(CallError::NotDone { .. }) => "refused",
            Err(CallError::Unknown { .. }) => "unknown",
            Err(CallError::RetryLater { .. }) => "retry_later",
        };
        match result {
            Ok(_) => _ = self.calls.served.set(()),
            Err(CallError::RetryLater { after, .. }) => _ = self.calls.overload.set(Load::Limited(*after)),
            Err(error) if error.code() == codes::TIMEOUT => _ = self.calls.overload.set(Load::TimedOut),
            Err(_) => {}
        }
        if word != "ok" {
            shopnode_telemetry::mark_failed(&tracing::Span::current());
        }
        self.context.metrics.shop.effect(kind, word);
    }
}

fn is_taken(outcome: &shop::Outcome) -> bool {
    !matches!(outcome, shop::Outcome::Payment(Outcome::Quarantined(_)))
}
