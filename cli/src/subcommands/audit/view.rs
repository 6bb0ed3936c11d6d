//! The audit trail as tables.

use serde_json::Value;
use shopnode_api_types::audit::{AuditEntryDetail, AuditEntryView, AuditRetention};

use crate::table::{Cell, Table, Tone};

/// Makes a table with one line for each entry.
pub fn list(entries: &[AuditEntryView]) -> Table {
    let mut table = Table::new(&["INDEX", "AT", "ACTOR", "NAME", "COMMAND", "OBJECT", "RECORDS"]);
    for entry in entries {
        table.row(vec![
            Cell::number(entry.index),
            Cell::time(entry.at),
            Cell::text(&entry.actor),
            Cell::maybe(entry.actor_name.as_ref()),
            Cell::text(&entry.command),
            Cell::maybe(entry.objects.first()),
            Cell::number(entry.records),
        ]);
    }
    table
}

/// Makes the tables of an entry: who made the change, and each field that differs.
pub fn entry(detail: &AuditEntryDetail) -> Vec<Table> {
    let entry = &detail.entry;
    let about = Table::details([
        ("index", Cell::number(entry.index)),
        ("at", Cell::time(entry.at)),
        ("actor", Cell::text(&entry.actor)),
        ("name", Cell::maybe(entry.actor_name.as_ref())),
        ("address", Cell::maybe(entry.address.as_ref())),
        ("request", Cell::of(entry.request_id)),
        ("trace", Cell::maybe(entry.trace_id.as_ref())),
        ("command", Cell::text(&entry.command)),
        ("commands", Cell::number(entry.commands)),
        ("records", Cell::number(entry.records)),
    ]);
    let mut changes = Table::new(&["OBJECT", "ACTION", "MEMBER", "BEFORE", "AFTER"]);
    for change in &detail.changes {
        let object = || [Cell::text(&change.object), Cell::word(&change.action)];
        if change.members.is_empty() {
            let why = if change.omitted { "(too large)" } else { "-" };
            let faint = |text| Cell::text(text).tone(Tone::Faint);
            changes.row(object().into_iter().chain([faint(why), faint("-"), faint("-")]).collect());
        }
        for member in &change.members {
            let value = |value: &Value| match member.private {
                true => Cell::text("(private)").tone(Tone::Faint),
                false => shown(value),
            };
            let values = [Cell::text(&member.pointer), value(&member.before), value(&member.after)];
            changes.row(object().into_iter().chain(values).collect());
        }
    }
    if changes.is_empty() { vec![about] } else { vec![about, changes] }
}

fn shown(value: &Value) -> Cell {
    match value {
        Value::Null => Cell::maybe(None::<&str>),
        Value::String(text) => Cell::text(text),
        other => Cell::of(other),
    }
}

/// Makes a table of the retention.
pub fn retention(kept: &AuditRetention) -> Table {
    Table::details([("days", Cell::number(kept.days))])
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{entry, list};

    #[test]
    fn an_entry_shows_values_but_for_private_ones() {
        let detail = json!({
            "index": 70, "at": "2026-12-01T10:00:00Z", "until": "2026-12-01T10:00:00Z",
            "actor": "key_01kcy5b8m8e2r9r8rj6e4x1t2v", "actor_name": "office", "address": null,
            "request_id": "req_01kcy5b8m8e2r9r8rj6e4x1t2v", "trace_id": null,
            "command": "user.update_customer", "commands": 1, "records": 1, "objects": ["cus_1"],
            "changes": [{"object": "cus_1", "action": "changed", "omitted": false, "members": [
                {"pointer": "/count", "before": 1, "after": 2, "private": false},
                {"pointer": "/email", "before": null, "after": null, "private": true},
            ]}],
        });
        let detail = serde_json::from_value(detail).unwrap();
        let tables = entry(&detail);
        let text = tables[1].render(None, false);
        let lines: Vec<String> =
            text.lines().skip(1).map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
        assert_eq!(lines, ["cus_1 changed /count 1 2", "cus_1 changed /email (private) (private)"]);
        assert!(list(&[detail.entry]).render(None, false).contains("office"));
    }
}
