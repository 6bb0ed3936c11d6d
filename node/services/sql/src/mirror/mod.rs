//! The live copy of the documented tables in the merchant's PostgreSQL.
//!
//! Like the read model, it follows the keys that commits change, and replaces the rows of their records. The copy also has
//! a hash of each record. A node that takes over compares those with its state, and rewrites what differs. So the copy
//! is right after any outage, restore or change of settings, and does not depend on the events that are retained.

mod changes;
mod connection;
mod database;
mod statements;

use std::convert::Infallible;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow};
use shop::restore::LastRestore;
use shopnode_base::config;
use shopnode_base::terms::STORE;
use storage::Read;
use tokio::task::spawn_blocking;

use self::changes::Changes;
use self::connection::Server;
use self::database::Database;
use crate::Replica;

/// The records of one step of the comparison.
const PAGE: usize = 2_000;
/// The pause between two transactions when the copy has caught up. Larger ones cost the database less for each order.
const PAUSE: Duration = Duration::from_millis(250);
/// How often the position is written while nothing changes, so that readers can tell a quiet shop from a stale copy.
const HEARTBEAT: Duration = Duration::from_secs(5);
/// The limit for connecting, and for each transaction.
const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub struct Mirror {
    server: Server,
    settings: config::Mirror,
    /// Marks the schema as this shop's.
    shop: String,
}

impl Mirror {
    /// Returns `None` if no database is configured. It does not connect yet.
    ///
    /// # Errors
    /// When a file of the configuration cannot be used.
    pub fn of(settings: &config::Mirror, shop: String) -> Result<Option<Self>> {
        let Some(file) = &settings.postgres_file else { return Ok(None) };
        Ok(Some(Self {
            server: Server::of(file, settings.root_file.as_ref())?,
            settings: settings.clone(),
            shop,
        }))
    }

    /// Writes the copy until an error occurs, and returns its text. After each transaction, `report` gets the index up to
    /// which the copy has every change, or `None` during the comparison, and whether the copy has caught up.
    pub async fn run(&self, replica: Replica, report: impl Fn(Option<u64>, bool)) -> String {
        let Err(error) = async {
            let restore = replica.store.view().in_scope(STORE).get::<LastRestore>(&())?;
            let restored_at = restore.map(|restore| restore.at.to_string());
            let (client, connection) = in_time(self.server.connect()).await.context("cannot connect")?;
            let follow = async {
                let database = in_time(Database::open(client, &self.settings.schema, &self.shop, restored_at)).await?;
                self.follow(database, replica, report).await
            };
            tokio::select! {
                biased;
                ended = follow => ended,
                ended = connection => Err(ended.map_or_else(Into::into, |()| anyhow!("the server closed the connection"))),
            }
        }
        .await;
        // The detail of a server's error may quote a row.
        match error.chain().find_map(|cause| cause.downcast_ref::<tokio_postgres::error::DbError>()) {
            Some(refusal) => refusal.message().to_owned(),
            None => format!("{error:#}"),
        }
    }

    async fn follow(
        &self,
        mut database: Database,
        replica: Replica,
        report: impl Fn(Option<u64>, bool),
    ) -> Result<Infallible> {
        let changes = Arc::new(Changes::begin(replica, self.settings.personal));
        // The last key that was compared, until all are.
        let mut compared = Some(Vec::new());
        let mut index = None;
        let mut written_at = None::<Instant>;
        loop {
            if changes.take_gap() {
                compared = Some(Vec::new());
                index = None;
            }
            let mut stale = Vec::new();
            if let Some(after) = compared.take() {
                let copied = in_time(database.hashes(&after, PAGE)).await?;
                let changes = changes.clone();
                (stale, compared) = spawn_blocking(move || changes.compare(&after, copied, PAGE)).await??;
            }
            let reading = changes.clone();
            let batch = spawn_blocking(move || reading.read(stale)).await??;
            let before = index;
            let reached = batch.index.filter(|_| compared.is_none());
            index = reached.or(index);
            if !batch.records.is_empty()
                || index != before
                || written_at.is_none_or(|at| at.elapsed() > HEARTBEAT)
            {
                in_time(database.write(batch.records, index)).await?;
                written_at = Some(Instant::now());
                report(index, reached.is_some());
            }
            if reached.is_some() {
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
}

async fn in_time<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let late = |_| anyhow!("the server did not respond within {} seconds", TIMEOUT.as_secs());
    tokio::time::timeout(TIMEOUT, work).await.map_err(late)?
}
