//! What a command can use while it executes: the state, its stamp, new ids, events. Nothing else.

use storage::{Decoded, Txn};

use crate::actor::Actor;
use crate::event::{Counters, Event};
use crate::ids::IdSource;
use crate::inventory::LocationBook;
use crate::pricing::RulesCache;
use crate::pricing::shipping::ShippingTable;
use crate::settings::Settings;
use crate::time::Timestamp;

/// The context of one command.
pub struct Ctx<'a, 's> {
    /// The state after all earlier commands, with the changes of this one.
    pub tx: &'a mut Txn<'s>,
    /// Log time. Only [`crate::cluster::RewindTime`] sets it back, so a stored time may be later.
    pub now: Timestamp,
    pub actor: Actor,
    /// The index of this command's log entry.
    pub index: u64,
    /// The version by which the whole cluster computes. Any change of what apply computes is gated on it.
    pub active_version: u32,
    /// New ids.
    pub ids: IdSource,
    pub(crate) counters: Counters,
    pub(crate) events: Vec<Event>,
    pub(crate) raised: Option<u32>,
    pub(crate) rules: &'a RulesCache,
    pub(crate) settings: &'a mut Decoded<Settings>,
    pub(crate) locations: &'a mut Decoded<LocationBook>,
    /// For saving products. That may change the rules halfway through a command, so it must not fill `rules`.
    pub(crate) shipping: &'a mut Decoded<ShippingTable>,
}

impl Ctx<'_, '_> {
    /// Appends an event to the feed and returns its sequence number.
    pub fn emit(&mut self, event: Event) -> u64 {
        let seq = self.counters.next_seq;
        self.counters.next_seq += 1;
        self.events.push(event);
        seq
    }

    /// Raises the active version for all later entries, if this command succeeds.
    pub(crate) fn raise_active_version(&mut self, to: u32) {
        self.raised = Some(to);
    }

    /// Returns the sequence number of this command's first event. Its batch is stored under that number.
    pub fn first_seq(&self) -> u64 {
        self.counters.next_seq - self.events.len() as u64
    }

    /// Returns the sequence number of the next event.
    pub fn next_seq(&self) -> u64 {
        self.counters.next_seq
    }

    /// Returns the next order number, for people. The numbers have no gaps, because a rejected command gives
    /// its number back.
    pub fn next_order_number(&mut self) -> u64 {
        let number = self.counters.next_order_number;
        self.counters.next_order_number += 1;
        number
    }
}
