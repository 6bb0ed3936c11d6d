//! Submits commands to the log and returns their replies, whichever node leads.

mod submission;

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures::future::BoxFuture;
use raft::{Host, MAX_COMMAND_BYTES};
use shop::command::{Dedupe, Envelope};
use shop::ids::RequestId;
use shop::{Actor, Command, Reply};
use shopnode_base::clock::{SystemClock, fresh_request_id};
use shopnode_base::terms::STORE;
use shopnode_base::unavailable::Unavailable;
use shopnode_base::version;
use shopnode_telemetry::metrics::CommandOutcome;
use shopnode_telemetry::{CommandSpan, Metrics, current_trace, tracestate_for_command};
use storage::Fault;
use tokio::sync::Semaphore;

use crate::peers::{LARGE_COMMAND_BYTES, Peers};
use submission::Submission;

/// The most commands that wait for their outcome at once. The next one is rejected, because a queue would only delay
/// all of them.
const IN_FLIGHT: usize = 1024;
/// How long the node waits for a command of its own.
const OWN_DEADLINE: Duration = Duration::from_secs(5);
/// The same before it serves. No client waits then, and giving up would fail the whole set-up or restore.
const OFFLINE_DEADLINE: Duration = Duration::from_secs(120);

/// Submits commands. Cheap to clone.
#[derive(Clone)]
pub struct Proposer {
    host: Host,
    clock: SystemClock,
    metrics: Metrics,
    peers: Peers,
    slots: Arc<Semaphore>,
}

impl Proposer {
    pub fn new(host: Host, peers: Peers, clock: SystemClock, metrics: Metrics) -> Proposer {
        Proposer { host, peers, clock, metrics, slots: Arc::new(Semaphore::new(IN_FLIGHT)) }
    }

    /// Returns the envelope of a command of the node itself, with the store and the trace of the current span.
    pub fn envelope(&self, request: RequestId, actor: Actor, dedupe: Dedupe, command: Command) -> Envelope {
        let trace = current_trace();
        let tracestate = tracestate_for_command(trace.as_ref());
        Envelope {
            store: STORE.0,
            request,
            actor,
            trace,
            tracestate,
            dedupe,
            command,
            address: None,
            precondition: None,
            authority: None,
        }
    }

    /// Submits a command of the node itself. Its request id ensures that it takes effect once only.
    ///
    /// # Errors
    /// See [`Unavailable`].
    pub async fn run(&self, actor: Actor, command: Command) -> Result<Reply, Unavailable> {
        self.run_within(OWN_DEADLINE, actor, command).await
    }

    /// As [`Proposer::run`], for a cluster's only node before it serves.
    ///
    /// # Errors
    /// See [`Unavailable`].
    pub async fn run_offline(&self, command: Command) -> Result<Reply, Unavailable> {
        self.run_within(OFFLINE_DEADLINE, Actor::System, command).await
    }

    async fn run_within(
        &self,
        limit: Duration,
        actor: Actor,
        command: Command,
    ) -> Result<Reply, Unavailable> {
        let request = fresh_request_id(&self.clock).map_err(|error| {
            tracing::error!(%error, "cannot generate an id for a command");
            Unavailable::NotReady
        })?;
        let envelope = self.envelope(request, actor, Dedupe::Request, command);
        self.submit(&envelope, Instant::now() + limit).await
    }

    /// Submits a command and waits for its reply, at most until `deadline`. The command is proposed here if this node
    /// leads, else it goes to the leader. It is tried again while the leader changes. A rejection is a reply.
    ///
    /// `deadline` is meant for a small command within one site. Distance and size extend it.
    ///
    /// # Errors
    /// See [`Unavailable`].
    #[inline(never)]
    pub fn submit<'a>(
        &'a self,
        envelope: &'a Envelope,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<Reply, Unavailable>> {
        // The box keeps the machine code in this crate. The caller's crate may be optimised less.
        Box::pin(self.propose_and_record(envelope, deadline))
    }

    async fn propose_and_record(&self, envelope: &Envelope, deadline: Instant) -> Result<Reply, Unavailable> {
        let command = envelope.command.name();
        let span = CommandSpan::propose(command, envelope.trace.as_ref());
        let started = Instant::now();
        self.metrics.commands.in_flight.inc();
        let result = self.propose(envelope, deadline).await;
        self.metrics.commands.in_flight.dec();
        let outcome = match &result {
            Ok(reply) if reply.replayed => CommandOutcome::Replayed,
            Ok(reply) if reply.result.is_ok() => CommandOutcome::Done,
            Ok(_) => CommandOutcome::Rejected,
            Err(Unavailable::OutcomeUnknown(_)) => CommandOutcome::Unknown,
            Err(_) => CommandOutcome::Unavailable,
        };
        self.metrics.commands.ended(command, outcome, started.elapsed());
        span.end(result.as_ref().ok().map(|reply| reply.index));
        if let Err(error) = &result {
            tracing::warn!(command, code = %error.code(), %error, "command got no response");
        }
        result
    }

    #[cfg(test)]
    pub(crate) fn take_all_slots(&self) -> tokio::sync::SemaphorePermit<'_> {
        self.slots.try_acquire_many(IN_FLIGHT as u32).expect("nothing is in progress")
    }

    async fn propose(&self, envelope: &Envelope, deadline: Instant) -> Result<Reply, Unavailable> {
        let _slot = self.slots.try_acquire().map_err(|_| Unavailable::Overloaded)?;
        if self.peers.disk_reserve().refuses(&self.host, envelope, deadline.into()).await {
            return Err(Unavailable::DiskFull);
        }
        if let Some(reply) = version::refusal(&self.host, envelope, deadline.into()).await {
            return Ok(reply);
        }
        let payload = envelope.encode_for_log(MAX_COMMAND_BYTES, self.host.active_version());
        let payload = payload.map_err(|fault| match fault {
            Fault::TooLarge { found, limit, .. } => {
                Unavailable::TooLarge { bytes: found as u64, limit: limit as u64 }
            }
            fault => Unavailable::NotUnderstood(fault.to_string()),
        })?;
        let deadline = deadline + self.host.distance_allowance() + transfer_allowance(payload.len());
        let submission = Submission {
            host: &self.host,
            peers: &self.peers,
            payload: Bytes::from(payload),
            request: envelope.request,
            dedupe: &envelope.dedupe,
            begun_at: *self.host.applied().borrow(),
            deadline: deadline.into(),
        };
        submission.run().await.map_err(|error| error.or_fault(&self.host))
    }
}

/// Returns the time that a large command needs at the slowest rate that counts as progress.
fn transfer_allowance(bytes: usize) -> Duration {
    net::STALL_LIMIT.mul_f64(bytes.saturating_sub(LARGE_COMMAND_BYTES) as f64 / net::STEP_BYTES as f64)
}
