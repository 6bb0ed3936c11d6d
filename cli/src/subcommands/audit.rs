//! `shopctl audit`: what staff and API clients have changed.

use serde_json::Value;
use shopnode_api_types::audit::AuditChangeView;
use shopnode_api_types::pricing::{Bound, date_or_time};
use shopnode_operations as op;

use crate::paging::PAGING;
use crate::table::{Cell, Table, Tone};
use crate::verb::{Arguments, Call, Layout, Verb, View};

pub const NOUN: Verb = verb! {
    /// List changes made by staff and API clients, newest first
    "audit"(..FILTERS) [verbs(&[VERBS.flattened()])] => list(op::ListAudit, &LIST)
};

const VERBS: Verb = noun! {
    "audit":

    /// List entries, newest first
    "list"(..FILTERS) => list(op::ListAudit, &LIST);
    /// Show an entry with its old and new values
    "show"(
        /// Index of the entry, as shown in the list
        index: u64 => path,
    ) => read(op::GetAuditEntry).shows(ENTRY);
    /// Restore the fields that an entry has changed, unless one of them was changed again
    "undo"(
        /// Index of the entry, as shown in the list
        index: u64 => path,
    ) => change(op::UndoAuditEntry).says("entry {$index} is undone");
    /// Show or change the retention period of audit entries
    "retention"(
        /// Retention period in days, 90 to 3650
        --days: Option<u32> => "days",
    ) => change(op::PutAuditRetention)
        .says("entries are retained for {days} days")
        .shows(&[RETENTION])
        .without_fields(&Call::read(op::GetAuditRetention).shows(&[RETENTION]));
};

const FILTERS: Arguments = arguments! {
    /// Only changes by this staff member, client or API key (id, email address or name)
    --actor "ID|NAME": Option<String> => "actor",
    /// Only changes to this object: an id, an order number, or a path such as `products/green-tea`,
    /// `stock/TEA-1` or `settings`
    --object "ID|PATH": Option<String> => "object",
    /// Only this command, such as `catalog.update_product`
    --command "NAME": Option<String> => "command",
    /// Only changes from this day or time on, e.g. 2026-12-01 or 2026-12-01T09:00:00+01:00
    --since "TIME": Option<String> [Day(Bound::Start)] = date_or_time => "created_at[gte]",
    /// Only changes up to and including this day, or before this time
    --until "TIME": Option<String> [Day(Bound::End)] = date_or_time => "created_at[lt]",
    ..PAGING,
};

const LIST: Layout = table! {
    "INDEX": number("index"),
    "AT": time("at"),
    "ACTOR": text("actor"),
    "NAME": text("actor_name") | dash(),
    "COMMAND": text("command"),
    "OBJECT": text("objects.0") | dash(),
    "RECORDS": number("records"),
};

const ENTRY: View = &[ABOUT, Layout::with(typed!(changes)).of("changes").unless_empty()];

const ABOUT: Layout = details! {
    "index": number("index"),
    "at": time("at"),
    "actor": text("actor"),
    "name": text("actor_name") | dash(),
    "address": text("address") | dash(),
    "request": text("request_id"),
    "trace": text("trace_id") | dash(),
    "command": text("command"),
    "commands": number("commands"),
    "records": number("records"),
};

const RETENTION: Layout = details! {
    "days": number("days"),
};

/// Makes a row for each field that differs.
fn changes(records: &[AuditChangeView]) -> Table {
    let mut changes = Table::new(&["OBJECT", "ACTION", "MEMBER", "BEFORE", "AFTER"]);
    for change in records {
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
    changes
}

fn shown(value: &Value) -> Cell {
    match value {
        Value::Null => Cell::dash(),
        Value::String(text) => Cell::text(text),
        other => Cell::of(other),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{ENTRY, LIST};
    use crate::verb::layout;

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
        let tables = layout::tables(ENTRY, &detail).unwrap();
        let text = tables[1].render(None, false);
        let lines: Vec<String> =
            text.lines().skip(1).map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
        assert_eq!(lines, ["cus_1 changed /count 1 2", "cus_1 changed /email (private) (private)"]);
        assert!(layout::tables(&[LIST], &detail).unwrap()[0].render(None, false).contains("office"));
    }
}
