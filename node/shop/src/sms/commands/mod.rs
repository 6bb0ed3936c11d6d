mod begin;
mod enqueue;
mod report;
mod retry;
mod trim;

use storage::Fault;

use super::{Message, Messages, MessagesByStatus, MessagesDue, State};
use crate::Ctx;
use crate::tables::Present;

crate::commands! {
    "sms":
    "enqueue" => enqueue::EnqueueMessages { adds_data: false, audited: false },
    "begin" => begin::BeginMessages { adds_data: false, audited: false },
    "report" => report::ReportMessages { adds_data: false, audited: false },
    "retry" => retry::RetryMessage { adds_data: false, audited: true },
    "trim" => trim::TrimMessages { adds_data: false, audited: false },
}

pub use begin::MAX_BEGUN;
pub use enqueue::Item;
pub use report::{Ended, Finding};

/// Changes the state of a stored message, and its entries in the queue and in the list by status.
fn change(ctx: &mut Ctx<'_, '_>, seq: u64, message: &mut Message, state: State) -> Result<(), Fault> {
    unlist(ctx, seq, message)?;
    message.state = state;
    store(ctx, seq, message)
}

/// Stores a message that has no entries yet.
fn store(ctx: &mut Ctx<'_, '_>, seq: u64, message: &Message) -> Result<(), Fault> {
    if let Some(at) = message.state.due_at() {
        ctx.tx.put::<MessagesDue>(&(at, seq), &Present)?;
    }
    ctx.tx.put::<MessagesByStatus>(&(message.state.status().key(), seq), &Present)?;
    ctx.tx.put::<Messages>(&seq, message)
}

fn unlist(ctx: &mut Ctx<'_, '_>, seq: u64, message: &Message) -> Result<(), Fault> {
    if let Some(at) = message.state.due_at() {
        ctx.tx.delete::<MessagesDue>(&(at, seq))?;
    }
    ctx.tx.delete::<MessagesByStatus>(&(message.state.status().key(), seq))?;
    Ok(())
}
