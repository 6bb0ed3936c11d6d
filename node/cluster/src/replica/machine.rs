//! The shop as the state machine of the replicated log, and the hook that publishes what was committed.

use std::sync::Arc;
use std::time::Instant;

use raft::{Entry, Machine};
use shop::command::Envelope;
use shop::event::Batch;
use shop::{EntryInfo, Shop};
use shopnode_auth::{CredentialCache, changes_signing};
use shopnode_base::clock::wall_us;
use shopnode_telemetry::{CommandSpan, Metrics, remember_tracestate};
use storage::{Fault, Txn};
use tokio::sync::broadcast;

use crate::replica::changes::Changes;

/// The most messages that a slow subscriber may be behind. After that it gets an error, and reads the state instead.
const LISTENER_BACKLOG: usize = 1024;

/// What was committed. One message covers a run of entries.
#[derive(Debug)]
pub enum Committed {
    /// Everything up to `index` is visible. `batches` has its events, by command.
    Run { index: u64, batches: Vec<Batch> },
    /// A snapshot at `index` replaced the state. Everything that was derived from the old state is invalid.
    Restored { index: u64 },
}

/// Publishes what is committed. A slow subscriber never delays the applier.
#[derive(Debug, Clone)]
pub struct AppliedHook(broadcast::Sender<Arc<Committed>>);

impl Default for AppliedHook {
    fn default() -> AppliedHook {
        AppliedHook(broadcast::Sender::new(LISTENER_BACKLOG))
    }
}

impl AppliedHook {
    /// Subscribes to everything that is committed from now on. After `Lagged` some messages are lost, and the
    /// subscriber must read the state.
    pub fn listen(&self) -> broadcast::Receiver<Arc<Committed>> {
        self.0.subscribe()
    }

    fn publish(&self, committed: Committed) {
        // Fails only when there is no subscriber.
        let _ = self.0.send(Arc::new(committed));
    }
}

/// The state machine that raft drives.
pub struct ShopMachine {
    shop: Shop,
    hook: AppliedHook,
    credentials: Arc<CredentialCache>,
    changes: Arc<Changes>,
    metrics: Metrics,
    /// Whether a command of this run has changed the keys that sign tokens.
    signing_changed: bool,
}

impl ShopMachine {
    pub fn new(
        hook: AppliedHook,
        credentials: Arc<CredentialCache>,
        changes: Arc<Changes>,
        metrics: Metrics,
    ) -> ShopMachine {
        ShopMachine { shop: Shop::telling(), hook, credentials, changes, metrics, signing_changed: false }
    }
}

impl Machine for ShopMachine {
    fn apply(&mut self, tx: &mut Txn<'_>, entry: &Entry<'_>) -> Result<Vec<u8>, Fault> {
        let started = Instant::now();
        let info = EntryInfo {
            index: entry.index,
            now_ms: entry.now_ms,
            seed: entry.seed,
            active_version: entry.active_version,
        };
        let envelope = Envelope::decode(entry.payload)?;
        let command = envelope.command.name();
        let before = self.shop.emitted().len();
        let span = span_of(&envelope, &info);
        let reply = self.shop.apply_envelope(tx, &info, &envelope)?;
        drop(span);
        // Here and not in `committed`: between the two, readers already see the change.
        let emitted = self.shop.emitted().get(before..).unwrap_or_default();
        self.changes.record(entry.index, emitted);
        self.changes.record_command(entry.index, &envelope.command);
        self.signing_changed |= changes_signing(&envelope.command);
        let outcome = if entry.is_awaited { reply.encode(emitted.first())? } else { Vec::new() };
        self.metrics.commands.applied(command, started.elapsed());
        Ok(outcome)
    }

    fn new_active_version(&mut self) -> Option<u32> {
        self.shop.take_raised()
    }

    fn committed(&mut self, index: u64) {
        let batches = self.shop.take_emitted();
        // The cache is updated before the commit is published, so that a revoked credential is no longer accepted.
        self.credentials.committed(&batches);
        if std::mem::take(&mut self.signing_changed) {
            self.credentials.signing_changed();
        }
        self.hook.publish(Committed::Run { index, batches });
    }

    fn restored(&mut self, index: u64) {
        self.shop.forget();
        self.changes.replaced();
        self.credentials.forget();
        self.credentials.signing_changed();
        self.hook.publish(Committed::Restored { index });
    }
}

/// Returns the span of a command in its trace. A node that replays old commands adds nothing to their traces.
fn span_of(envelope: &Envelope, entry: &EntryInfo) -> CommandSpan {
    const RECENT_MS: u64 = 60_000;
    let trace =
        envelope.trace.as_ref().filter(|_| (wall_us() / 1_000).saturating_sub(entry.now_ms) < RECENT_MS);
    remember_tracestate(trace, envelope.tracestate.as_deref());
    CommandSpan::apply(envelope.command.name(), trace, entry.index)
}

#[cfg(test)]
mod tests;
