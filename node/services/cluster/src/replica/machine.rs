//! The shop as the state machine of the replicated log.

use std::sync::Arc;
use std::time::Instant;

use raft::{Entry, Machine};
use shop::command::{Envelope, Trace};
use shop::{Command, EntryInfo, Event, Shop, payment};
use shopnode_auth::{CredentialCache, changes_signing};
use shopnode_base::clock::wall_us;
use shopnode_telemetry::{CommandSpan, Metrics, remember_tracestate};
use storage::{Fault, Store, Txn};
use tokio::sync::watch;

use crate::replica::changes::Changes;

/// The state machine that raft drives.
pub struct ShopMachine {
    shop: Shop,
    store: Arc<Store>,
    /// Signals that the records of the nodes or of their authorities may have changed.
    cluster_changed: watch::Sender<()>,
    credentials: Arc<CredentialCache>,
    changes: Arc<Changes>,
    metrics: Metrics,
    /// Whether a command of this run has changed the keys that sign tokens.
    signing_changed: bool,
    /// A change of the cluster's configuration has no event.
    config_changed: bool,
}

impl ShopMachine {
    pub fn new(
        store: Arc<Store>,
        cluster_changed: watch::Sender<()>,
        credentials: Arc<CredentialCache>,
        changes: Arc<Changes>,
        metrics: Metrics,
    ) -> ShopMachine {
        ShopMachine {
            shop: Shop::collecting_events(),
            store,
            cluster_changed,
            credentials,
            changes,
            metrics,
            signing_changed: false,
            config_changed: false,
        }
    }
}

impl Machine for ShopMachine {
    fn apply(&mut self, tx: &mut Txn<'_>, entry: &Entry<'_>) -> Result<Vec<u8>, Fault> {
        let started = Instant::now();
        let info = EntryInfo {
            index: entry.index,
            now_ms: if storage::planted!("apply-reads-the-clock") { wall_us() / 1_000 } else { entry.now_ms },
            seed: entry.seed,
            active_version: entry.active_version,
        };
        let envelope = Envelope::decode(entry.payload)?;
        let command = envelope.command.name();
        let before = self.shop.emitted().len();
        let spans = spans_of(&envelope, &info);
        let reply = self.shop.apply_envelope(tx, &info, &envelope)?;
        drop(spans);
        // Here and not in `committed`: between the two, readers already see the change.
        let emitted = self.shop.emitted().get(before..).unwrap_or_default();
        self.changes.record(entry.index, emitted);
        self.changes.record_published(entry.index, emitted, tx)?;
        self.changes.record_command(entry.index, &envelope.command);
        self.signing_changed |= changes_signing(&envelope.command);
        self.config_changed |=
            matches!(envelope.command, Command::Cluster(shop::cluster::Command::ChangeSharedConfig(_)));
        let outcome = if entry.is_awaited { reply.encode(emitted.first())? } else { Vec::new() };
        self.metrics.commands.applied(command, started.elapsed());
        Ok(outcome)
    }

    fn new_active_version(&mut self) -> Option<u32> {
        self.shop.take_raised()
    }

    fn rewound_to_ms(&mut self) -> Option<u64> {
        self.shop.take_rewound().map(|to| to.millis())
    }

    fn committed(&mut self, _index: u64) {
        let batches = self.shop.take_emitted();
        // The cache is updated before the commit is published, so that a revoked credential is no longer accepted.
        self.credentials.committed(&batches);
        if std::mem::take(&mut self.signing_changed) {
            self.credentials.signing_changed();
            read_salt(&self.store, &self.credentials);
        }
        let mut events = batches.iter().flat_map(|batch| &batch.events);
        if std::mem::take(&mut self.config_changed) || events.any(|event| matches!(event, Event::Cluster(_)))
        {
            self.cluster_changed.send_replace(());
        }
    }

    fn restored(&mut self, _index: u64) {
        self.shop.forget();
        self.changes.replaced();
        self.credentials.forget();
        self.credentials.signing_changed();
        read_salt(&self.store, &self.credentials);
        self.cluster_changed.send_replace(());
    }
}

/// Makes this node's tokens depend on the salt in its state.
pub(super) fn read_salt(store: &Store, credentials: &CredentialCache) {
    if let Err(fault) = credentials.read_salt(store) {
        tracing::error!(%fault, code = fault.code(), "links and sessions fail here: their salt cannot be read");
    }
}

/// Returns the span of a command in its trace, and those of its steps in theirs. A node that replays old commands adds
/// nothing to their traces.
fn spans_of(envelope: &Envelope, entry: &EntryInfo) -> (CommandSpan, Vec<CommandSpan>) {
    const RECENT_MS: u64 = 60_000;
    let is_recent = (wall_us() / 1_000).saturating_sub(entry.now_ms) < RECENT_MS;
    let span = |name, trace: Option<&Trace>, tracestate: Option<&str>| {
        let trace = trace.filter(|_| is_recent);
        remember_tracestate(trace, tracestate);
        CommandSpan::apply(name, trace, entry.index)
    };
    let steps = match &envelope.command {
        Command::Payment(payment::Command::RecordSteps(record)) => record.steps.as_slice(),
        _ => &[],
    };
    let steps = steps.iter().map(|one| span(one.step.name(), one.trace.as_ref(), one.tracestate.as_deref()));
    (span(envelope.command.name(), envelope.trace.as_ref(), envelope.tracestate.as_deref()), steps.collect())
}

#[cfg(test)]
mod tests;
