//! Reads and writes the copy.
//!
//! A pooler may give the server's connection to another client after each transaction ("Features" in PgBouncer's manual).
//! So every statement runs in a transaction, settings are local to it, and queries use the unnamed prepared statement.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::pin::pin;

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use futures::SinkExt;
use rusqlite::types::Value;
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Transaction};

use super::changes::{Copied, Key};
use super::statements::{self, POSITION, RECORDS, tables_of};

/// The server ends the transaction of a node that has frozen, because it would block the next writer. A crash of the server
/// may lose the last transactions, but only whole ones, which the next comparison repeats.
const SETTINGS: &str =
    "SET LOCAL idle_in_transaction_session_timeout = '20s'; SET LOCAL statement_timeout = '30s';
    SET LOCAL synchronous_commit = off; SET LOCAL standard_conforming_strings = on;";
const COLUMNS: &str = "SELECT table_name::text, column_name::text FROM information_schema.columns WHERE table_schema::text = $1";

pub(super) struct Database {
    client: Client,
    schema: String,
    /// Counts the takeovers. Only the latest may write.
    writer: i64,
}

impl Database {
    /// Creates what the schema lacks, and takes over from the previous writer of the same shop, unless that one was
    /// restored later.
    pub async fn open(
        mut client: Client,
        schema: &str,
        shop: &str,
        restored_at: Option<String>,
    ) -> Result<Self> {
        let tx = begin(&mut client, schema).await?;
        let find = "SELECT 1 FROM pg_namespace WHERE nspname::text = $1";
        // `IF NOT EXISTS` would need the right to create schemas even if this one exists.
        if tx.query_typed_opt(find, &[(&schema, Type::TEXT)]).await?.is_none() {
            tx.batch_execute(&format!("CREATE SCHEMA \"{schema}\"")).await?;
        }
        let columns = tx.query_typed(COLUMNS, &[(&schema, Type::TEXT)]).await?;
        let columns =
            columns.iter().map(|row| Ok((row.try_get(0)?, row.try_get(1)?))).collect::<Result<_>>()?;
        tx.batch_execute(&statements::additions(&columns)).await?;
        let take_over = format!(
            "UPDATE {POSITION} SET writer = writer + 1, shop = $1 WHERE coalesce(shop, $1) = $1 RETURNING writer"
        );
        let taken = tx.query_typed_opt(&take_over, &[(&shop, Type::TEXT)]).await?;
        let refusal = || {
            format!(
                "the schema {schema} has the copy of another shop: change mirror.schema, or drop the schema"
            )
        };
        let writer = taken.with_context(refusal)?.try_get(0)?;
        let claim = format!(
            "UPDATE {POSITION} SET restored_at = $1::timestamptz WHERE restored_at IS NULL OR restored_at <= $1::timestamptz"
        );
        let claimed = tx.execute_typed(&claim, &[(&restored_at, Type::TEXT)]).await?;
        ensure!(
            claimed == 1,
            "a later restore of this shop has taken over the schema {schema}: stop this cluster, or stop the \
             restored one and run `UPDATE \"{schema}\".{POSITION} SET restored_at = NULL`"
        );
        tx.commit().await?;
        Ok(Self { client, schema: schema.to_owned(), writer })
    }

    /// Returns the hashes of the next `limit` records after a key.
    pub async fn hashes(&mut self, after: &[u8], limit: usize) -> Result<BTreeMap<Key, i64>> {
        let select = format!("SELECT key, hash FROM {RECORDS} WHERE key > $1 ORDER BY key LIMIT {limit}");
        let tx = begin(&mut self.client, &self.schema).await?;
        let rows = tx.query_typed(&select, &[(&after, Type::BYTEA)]).await?;
        tx.commit().await?;
        rows.iter().map(|row| Ok((row.try_get(0)?, row.try_get(1)?))).collect()
    }

    /// Replaces the rows of records, which are in the order of their keys, and the position, in one transaction.
    pub async fn write(&mut self, records: Vec<Copied>, index: Option<u64>) -> Result<()> {
        let tx = begin(&mut self.client, &self.schema).await?;
        let update = format!("UPDATE {POSITION} SET log_index = $1, updated_at = now() WHERE writer = $2");
        let index = index.map(u64::cast_signed);
        let updated = tx.execute_typed(&update, &[(&index, Type::INT8), (&self.writer, Type::INT8)]).await?;
        ensure!(updated == 1, "another node or shop writes to this schema");

        let keys = Vec::from_iter(records.iter().map(|record| &record.key));
        let delete = format!("DELETE FROM {RECORDS} WHERE key = ANY($1) RETURNING key");
        let known = tx.query_typed(&delete, &[(&keys, Type::BYTEA_ARRAY)]).await?;
        let known = known.iter().map(|row| row.try_get(0)).collect::<Result<BTreeSet<Key>, _>>()?;
        for records in records.chunk_by(|one, other| one.source.id == other.source.id) {
            replace(&tx, records, &known).await?;
        }
        let mut hashes = String::new();
        for (key, hash) in records.iter().filter_map(|record| Some((&record.key, record.hash?))) {
            hashes.push_str("\\\\x");
            key.iter().try_for_each(|byte| write!(hashes, "{byte:02x}"))?;
            writeln!(hashes, "\t{hash}")?;
        }
        copy(&tx, &format!("COPY {RECORDS} (key, hash) FROM STDIN"), hashes).await?;
        Ok(tx.commit().await?)
    }
}

async fn begin<'a>(client: &'a mut Client, schema: &str) -> Result<Transaction<'a>> {
    let tx = client.transaction().await?;
    // Unless the path names them, the temporary tables of another client would come first.
    tx.batch_execute(&format!("{SETTINGS} SET LOCAL search_path = \"{schema}\", pg_temp")).await?;
    Ok(tx)
}

/// Replaces the rows of records of one source. Only the `known` ones have any yet.
async fn replace(tx: &Transaction<'_>, records: &[Copied], known: &BTreeSet<Key>) -> Result<()> {
    let replaced = Vec::from_iter(records.iter().filter(|record| known.contains(&record.key)));
    let text = |value: &Value| match value {
        Value::Integer(number) => Some(number.to_string()),
        Value::Text(text) => Some(text.clone()),
        _ => None,
    };
    let column = |at: usize| Vec::from_iter(replaced.iter().map(|record| text(&record.owner[at])));
    let owners = Vec::from_iter((0..records[0].owner.len()).map(column));
    let owners =
        Vec::from_iter(owners.iter().map(|column| (column as &(dyn ToSql + Sync), Type::TEXT_ARRAY)));
    let tables = Vec::from_iter(tables_of(records[0].source));
    for (at, table) in tables.into_iter().enumerate() {
        if !replaced.is_empty() {
            tx.execute_typed(&statements::delete(table), &owners).await?;
        }
        let rows = String::from_iter(records.iter().map(|record| record.rows[at].as_str()));
        copy(tx, &statements::copy(table), rows).await?;
    }
    Ok(())
}

async fn copy(tx: &Transaction<'_>, statement: &str, rows: String) -> Result<()> {
    if !rows.is_empty() {
        let mut sink = pin!(tx.copy_in(statement).await?);
        sink.send(Bytes::from(rows)).await?;
        sink.finish().await?;
    }
    Ok(())
}
