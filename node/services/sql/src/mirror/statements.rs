//! The documented tables in PostgreSQL's SQL, and their rows in the text format of its `COPY`.

use std::collections::BTreeSet;
use std::fmt::Write;

use rusqlite::types::Value;

use crate::record::Source;
use crate::schema::{self, Column, Kind, Row, Table};

/// The copy's own tables.
pub(super) const POSITION: &str = "shopnode_position";
pub(super) const RECORDS: &str = "shopnode_records";

pub(super) fn tables_of(source: &'static Source) -> impl Iterator<Item = &'static Table> {
    source.tables.iter().copied().filter(|table| matches!(table.kind, Kind::Public(_) | Kind::Staff(_)))
}

/// Times and days get their own types, because reporting tools choose their filters by them.
fn type_of(column: &Column) -> &'static str {
    match (column.sql_type, column.name) {
        ("INTEGER", _) => "bigint",
        ("REAL", _) => "double precision",
        (_, name) if name.ends_with("_at") || name == "refund_by" => "timestamptz",
        (_, name) if name.ends_with("_on") || name == "date" => "date",
        _ => "text",
    }
}

fn quoted<'a>(names: impl IntoIterator<Item = &'a &'a str>) -> String {
    Vec::from_iter(names.into_iter().map(|name| format!("\"{name}\""))).join(", ")
}

/// Returns the statements that add what the schema lacks. Nothing is ever dropped, because views may depend on it.
pub(super) fn additions(existing: &BTreeSet<(String, String)>) -> String {
    let has_table = |name: &str| existing.iter().any(|(table, _)| table == name);
    let mut sql = String::new();
    let is_new = !has_table(POSITION);
    if is_new {
        let _ = write!(
            sql,
            "CREATE TABLE {POSITION} (log_index bigint, updated_at timestamptz, writer bigint PRIMARY KEY, shop text,
                 restored_at timestamptz);
             INSERT INTO {POSITION} (writer) VALUES (0);
             CREATE TABLE {RECORDS} (key bytea PRIMARY KEY, hash bigint NOT NULL);"
        );
    }
    for table in schema::documented() {
        // In a schema that is not the copy's yet, a table with this name is somebody else's. Creating it then fails.
        let name = table.name;
        let is_missing = is_new || !has_table(table.name);
        let comment = |doc: &str| doc.replace('\'', "''");
        if is_missing {
            let _ =
                write!(sql, "CREATE TABLE {name} (); COMMENT ON TABLE {name} IS '{}';", comment(table.doc));
        }
        let is_there = |column: &Column| existing.contains(&(name.to_owned(), column.name.to_owned()));
        for column in table.columns.iter().filter(|column| is_missing || !is_there(column)) {
            let kind = type_of(column);
            let doc = comment(column.doc);
            let column = column.name;
            let _ = write!(
                sql,
                "ALTER TABLE {name} ADD \"{column}\" {kind}; COMMENT ON COLUMN {name}.\"{column}\" IS '{doc}';"
            );
        }
        if is_missing && table.key.starts_with(table.owner) {
            let _ = write!(sql, "ALTER TABLE {name} ADD PRIMARY KEY ({});", quoted(table.key));
        } else if is_missing {
            // After a restore, an old row may have the number of a new one until the comparison reaches it.
            let owner = quoted(table.owner);
            let key = quoted(table.key);
            let _ =
                write!(sql, "ALTER TABLE {name} ADD PRIMARY KEY ({owner}); CREATE INDEX ON {name} ({key});");
        }
    }
    if !sql.is_empty() {
        let _ = write!(sql, "UPDATE {RECORDS} SET hash = 0;");
    }
    if !is_new && !existing.contains(&(POSITION.to_owned(), "shop".to_owned())) {
        // Release 0.3.0 also created no key, without which a published table refuses updates ("Publication" in
        // PostgreSQL's manual). Adding one would fail where an admin already has.
        let _ = write!(
            sql,
            "ALTER TABLE {POSITION} ADD shop text, ADD restored_at timestamptz, REPLICA IDENTITY FULL;"
        );
    }
    sql
}

/// Returns the statement that deletes the rows of records. It takes an array of texts for each column of the owner.
pub(super) fn delete(table: &Table) -> String {
    if table.owner.is_empty() {
        return format!("DELETE FROM {}", table.name);
    }
    let columns =
        table.owner.iter().filter_map(|name| table.columns.iter().find(|column| column.name == *name));
    let arrays = Vec::from_iter(
        (1..).zip(columns).map(|(at, column)| format!("${at}::text[]::{}[]", type_of(column))),
    );
    format!(
        "DELETE FROM {} WHERE ({}) IN (SELECT * FROM unnest({}))",
        table.name,
        quoted(table.owner),
        arrays.join(", ")
    )
}

pub(super) fn copy(table: &Table) -> String {
    format!("COPY {} ({}) FROM STDIN", table.name, quoted(table.columns.iter().map(|column| &column.name)))
}

/// Appends a row, by "Text Format" in PostgreSQL's manual of `COPY`.
pub(super) fn copy_row(out: &mut String, table: &Table, row: &Row, with_personal_data: bool) {
    for (column, value) in table.columns.iter().zip(row) {
        match value {
            _ if column.is_personal() && !with_personal_data => out.push_str("\\N"),
            Value::Null | Value::Blob(_) => out.push_str("\\N"),
            Value::Integer(number) => _ = write!(out, "{number}"),
            Value::Real(number) => _ = write!(out, "{number}"),
            Value::Text(text) => text.chars().for_each(|c| match c {
                '\\' => out.push_str("\\\\"),
                '\n' => out.push_str("\\n"),
                '\r' => out.push_str("\\r"),
                '\t' => out.push_str("\\t"),
                // PostgreSQL cannot store it.
                '\0' => out.push(char::REPLACEMENT_CHARACTER),
                c => out.push(c),
            }),
        }
        out.push('\t');
    }
    out.pop();
    out.push('\n');
}
