//! The figures about waiting work that metrics show.

use std::collections::BTreeMap;

use shop::payment::Warning;

/// The figures. `workers::backlog` counts them.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Backlog {
    /// Events that each consumer group has not finished, in its slowest partition.
    pub group_lag: BTreeMap<String, u64>,
    /// The age of the oldest event that each enabled webhook endpoint lacks.
    pub webhook_lag_seconds: BTreeMap<String, u64>,
    /// Payment attempts that are not final, by state.
    pub payments: BTreeMap<&'static str, u64>,
    /// Orders that have work at a payment provider now.
    pub payments_due: u64,
    pub active_holds: u64,
    /// Orders whose refund has failed, so that the shop still has the money. Zero until their index has all
    /// orders.
    pub refunds_failed: u64,
    /// Orders with a refund that staff have to send.
    pub refunds_to_send: u64,
    /// The numbers of some orders with a refund that its provider should have answered by now.
    pub refunds_waiting: Vec<u64>,
    /// Warnings about payments that staff must act on, with their orders' numbers: the oldest of each kind.
    pub payment_warnings: Vec<(u64, Warning)>,
}
