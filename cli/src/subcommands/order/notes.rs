//! `shopctl order note`: the notes that staff keep about an order.

use shop::ids::OrderId;
use shop::private::Private;
use shopnode_api_types::order::{NoteInput, NoteView};
use shopnode_api_types::{Page, Reference};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::table::{Cell, Table};

/// List, add and delete notes that no customer can read
#[derive(Debug, clap::Subcommand)]
pub enum Note {
    /// List the notes of an order, oldest first
    List {
        /// Order number or id
        id: Reference<OrderId>,
    },
    /// Add a note
    Add {
        /// Order number or id
        id: Reference<OrderId>,
        /// At most 2,000 bytes
        text: String,
    },
    /// Delete a note
    Delete {
        /// Order number or id
        id: Reference<OrderId>,
        /// The note's id, as shown by `order note list`
        note: u32,
    },
}

impl Note {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { id } => {
                let answer = context.client.get(&op::ListOrderNotes.at([&id]), &()).await?;
                context.output.answer(&answer.body, |page: &Page<NoteView>| vec![list(&page.data)])
            }
            Self::Add { id, text } => {
                let body = Payload::json(&NoteInput { text: Private(text) })?;
                let answer = context.client.change(&op::AddOrderNote.at([&id]), body).await?;
                context.ended(&answer, &format!("added a note to order {id}"))
            }
            Self::Delete { id, note } => {
                let answer =
                    context.client.change(&op::DeleteOrderNote.at([&id, &note]), Payload::Nothing).await?;
                context.ended(&answer, &format!("deleted note {note} of order {id}"))
            }
        }
    }
}

fn list(notes: &[NoteView]) -> Table {
    let mut table = Table::new(&["ID", "TIME", "AUTHOR", "PAYMENT RECEIVED", "TEXT"]);
    for note in notes {
        table.row(vec![
            Cell::number(note.id),
            Cell::time(note.created_at),
            Cell::text(note.author_name.as_ref().unwrap_or(&note.author)),
            Cell::maybe(note.payment_id.map(|_| note.received_on.as_deref().unwrap_or("yes"))),
            Cell::text(note.text.reveal()),
        ]);
    }
    table
}
