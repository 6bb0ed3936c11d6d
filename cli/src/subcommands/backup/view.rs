//! Backups as a table.

use shopnode_api_types::backup::{BackupSpanView, BackupView};

use crate::table::{Cell, Table, Tone};

/// Makes a table with one line for each backup.
pub fn list(backups: &[BackupView]) -> Table {
    let mut table =
        Table::new(&["NAME", "NODE", "MADE", "INDEX", "RECORDS", "BYTES", "DIGEST", "SHOPNODE", "NOTE"]);
    for backup in backups {
        let name = Cell::text(&backup.name);
        let node = Cell::number(backup.node);
        let bytes = Cell::number(backup.bytes);
        table.row(match &backup.manifest {
            Some(manifest) => vec![
                name,
                node,
                Cell::text(&manifest.created_at),
                Cell::number(manifest.index),
                Cell::number(manifest.records),
                bytes,
                Cell::text(&manifest.digest),
                Cell::text(&manifest.shopnode),
                note(backup.is_other_cluster),
            ],
            None => {
                let unreadable = Cell::text("unreadable").tone(Tone::Bad);
                let nothing = || Cell::text("-");
                vec![name, node, unreadable, nothing(), nothing(), bytes, nothing(), nothing(), nothing()]
            }
        });
    }
    table
}

/// Makes a table with one line for each span. Its times are exact, so that `shopnode restore --until` can take them.
pub fn spans(spans: &[BackupSpanView]) -> Table {
    let mut table = Table::new(&["TIMELINE", "FROM", "TO", "FROM INDEX", "TO INDEX", "BACKUPS", "NOTE"]);
    for span in spans {
        table.row(vec![
            Cell::text(&span.timeline),
            Cell::text(span.from.to_string()),
            Cell::text(span.to.to_string()),
            Cell::number(span.from_index),
            Cell::number(span.to_index),
            Cell::number(span.backups),
            note(span.is_other_cluster),
        ]);
    }
    table
}

fn note(is_other_cluster: bool) -> Cell {
    Cell::text(if is_other_cluster { "another cluster's" } else { "-" })
}
