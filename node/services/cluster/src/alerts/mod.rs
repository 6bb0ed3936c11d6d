//! What the nodes know of alerts, and which of them sends. An alert must go out without a quorum, so none of this is in
//! the log: the nodes that reach each other exchange their ledgers.

mod ledger;
mod side;

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

pub use ledger::{Attempt, Delivered, Incident, Ledger};
pub use side::{Presence, Rank, Side};

#[derive(Default)]
pub struct AlertState {
    ledger: Mutex<Ledger>,
    presence: Mutex<Option<(Presence, Instant)>>,
}

impl AlertState {
    pub fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The presence expires, so that other nodes take over from one whose task hangs.
    pub fn announce(&self, presence: Presence, lifetime: Duration) {
        let until = Instant::now() + lifetime;
        *self.presence.lock().unwrap_or_else(PoisonError::into_inner) = Some((presence, until));
    }

    pub(crate) fn presence(&self) -> Option<Presence> {
        let (presence, until) = self.presence.lock().unwrap_or_else(PoisonError::into_inner).clone()?;
        (Instant::now() < until).then_some(presence)
    }
}
