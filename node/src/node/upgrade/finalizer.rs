//! Finalizes an upgrade once all members have run the new release for `upgrade.finalize_after_s`, unless an admin holds it.
//!
//! The leader does it, after a backup that the previous release can restore.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, ensure};
use shop::cluster::{SharedConfig, shared_config};
use shop::command::{Dedupe, Envelope};
use shop::precondition::{Precondition, Resource};
use shop::{Actor, Command, Timestamp, VERSIONS};
use shopnode_base::clock::fresh_request_id;
use shopnode_base::terms::{Consistency, STORE};
use shopnode_cluster::peers::Finalization;
use shopnode_cluster::replica::raise::raise_version;
use shopnode_cluster::services::{Cluster, Core};

use super::countdown::{Countdown, Ready, members};
use crate::node::Node;
use crate::subcommands::errors::in_full;

const LOOK_EVERY: Duration = Duration::from_secs(5);
/// Each attempt writes a backup.
const RETRY_AFTER: Duration = Duration::from_secs(600);
const COMMAND_LIMIT: Duration = Duration::from_secs(10);

pub struct Finalizer {
    node: Arc<Node>,
    delay: Duration,
    countdown: Countdown,
}

impl Finalizer {
    pub fn new(node: Arc<Node>) -> Finalizer {
        let delay = Duration::from_secs(node.config.upgrade.finalize_after_s);
        Finalizer { node, delay, countdown: Countdown::default() }
    }

    /// Runs until the active version is this release's newest.
    pub async fn run(mut self) {
        let mut failure = None;
        let mut next_attempt = Timestamp::default();
        while self.active_version() < VERSIONS.most {
            let ready = self.observe().await;
            let due_at = ready.map(|ready| ready.since.plus_millis(self.delay.as_millis() as u64));
            let leads = self.node.replica.host.leader() == Some(self.node.identity.node);
            let is_due = leads && due_at.is_some_and(|due_at| due_at <= self.node.clock.now());
            let due = ready.filter(|_| is_due && self.unheld_config().is_ok());
            failure = failure.filter(|_| due.is_some());
            self.node.replica.peers.set_finalization(Finalization { due_at, failure: failure.clone() });
            if let Some(ready) = due.filter(|_| next_attempt <= self.node.clock.now()) {
                failure = self.finalize(ready).await.err().map(|error| in_full(&error));
                if let Some(error) = &failure {
                    tracing::warn!(error, "cannot finalize the upgrade yet");
                }
                next_attempt =
                    self.node.clock.now().plus_millis(RETRY_AFTER.min(self.delay).as_millis() as u64);
            }
            tokio::time::sleep(LOOK_EVERY.min(self.delay / 4)).await;
        }
        self.node.replica.peers.set_finalization(Finalization::default());
    }

    async fn observe(&mut self) -> Option<Ready> {
        let cluster = self.node.view().await;
        self.countdown.observe(members(&cluster), cluster.active_version, self.node.clock.now())
    }

    async fn finalize(&mut self, ready: Ready) -> Result<()> {
        // A new leader may not have applied a hold or a raise yet.
        self.node.barrier(Consistency::Linearizable, None, Instant::now() + COMMAND_LIMIT).await?;
        self.unheld_config()?;
        let active_version = self.active_version();
        if active_version >= ready.target {
            return Ok(());
        }
        self.node.way_back.keep().await.map_err(anyhow::Error::msg)?;
        ensure!(self.observe().await == Some(ready), "a member left or restarted during the backup");
        let this = &*self;
        raise_version(&this.node.replica.store, active_version, ready.target, |command| this.apply(command))
            .await?;
        tracing::info!(active_version = ready.target, "finalized the upgrade");
        Ok(())
    }

    /// Applies a command, unless a hold comes before it in the log.
    async fn apply(&self, command: Command) -> Result<()> {
        let name = command.name();
        let revisions = vec![self.unheld_config()?.revision];
        let request = fresh_request_id(&self.node.clock)?;
        let envelope = Envelope {
            precondition: Some(Box::new(Precondition { resource: Resource::SharedConfig, revisions })),
            ..self.node.replica.proposer.envelope(request, Actor::System, Dedupe::Request, command)
        };
        let deadline = Instant::now() + COMMAND_LIMIT;
        let reply = self.node.submit(&envelope, deadline).await?;
        reply.result.map_err(|rejection| anyhow!("{name} was rejected: {}", rejection.code))?;
        Ok(self.node.barrier(Consistency::Local, Some(reply.index), deadline).await?)
    }

    /// Returns the cluster's configuration, or an error if it has a hold.
    fn unheld_config(&self) -> Result<SharedConfig> {
        let config = shared_config(&self.node.replica.store.view().in_scope(STORE))?;
        ensure!(!config.holds(self.active_version()), "an admin holds the upgrade");
        Ok(config)
    }

    fn active_version(&self) -> u32 {
        self.node.replica.host.active_version()
    }
}
