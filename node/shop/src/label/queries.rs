//! Reads labels and the worker's queue.

use storage::{Fault, Read, ReadBytes, Span};

use crate::Timestamp;
use crate::ids::LabelId;
use crate::label::{Label, LabelWork};
use crate::order::Order;
use crate::providers::{Connection, connection};
use crate::restore::LastRestore;

/// The name of a connection, and whether the calls only track.
pub type Lane = (String, bool);

/// Returns the lanes that have calls, whether or not they are due.
pub fn lanes(read: &dyn ReadBytes) -> Result<Vec<Lane>, Fault> {
    let mut lanes = Vec::new();
    let mut span = Span::all();
    while let Some(((lane, ..), _)) = read.scan::<LabelWork>(span).next().transpose()? {
        span = Span::after(&(lane.clone(), Timestamp::from_millis(u64::MAX), LabelId([0; 16])));
        lanes.push(lane);
    }
    Ok(lanes)
}

/// Returns the next calls of a lane, with the times at which they are due.
pub fn queued(read: &dyn ReadBytes, lane: &Lane, limit: usize) -> Result<Vec<(Timestamp, LabelId)>, Fault> {
    let entries = read.scan::<LabelWork>(Span::prefix(lane)).take(limit);
    entries.map(|entry| entry.map(|((_, at, id), _)| (at, id))).collect()
}

/// Returns a label that is being bought or canceled through this connection.
pub fn waiting_for(read: &dyn ReadBytes, connection: &str) -> Result<Option<LabelId>, Fault> {
    Ok(queued(read, &(connection.to_owned(), false), 1)?.pop().map(|(_, id)| id))
}

/// Returns the label's connection, unless it was removed or has another account now.
pub fn connection_of(read: &dyn ReadBytes, label: &Label) -> Result<Option<Connection>, Fault> {
    Ok(connection(read, label.connection.as_str())?.filter(|it| {
        it.shipping.is_some() && it.account.id == label.account && it.account.is_live != label.is_test
    }))
}

/// Returns whether a restore may have lost labels of this order.
pub fn may_have_lost(read: &dyn ReadBytes, order: &Order) -> Result<bool, Fault> {
    Ok(read.get::<LastRestore>(&())?.is_some_and(|restore| order.created_at <= restore.at))
}
