//! Text messages as tables.

use shopnode_api_types::sms::SmsView;

use crate::table::{Cell, Table};

/// Makes a table with one line for each text message.
pub fn list(texts: &[SmsView]) -> Table {
    let mut table = Table::new(&["SEQ", "STATUS", "KIND", "ORDER", "TRIES", "CREATED", "AT", "REASON"]);
    for text in texts {
        table.row(vec![
            Cell::number(text.cause_seq),
            Cell::word(&text.status),
            Cell::text(&text.kind),
            Cell::of(text.order_id),
            Cell::number(text.tries),
            Cell::time(text.created_at),
            Cell::time(text.at),
            Cell::maybe(text.reason.as_ref()),
        ]);
    }
    table
}
