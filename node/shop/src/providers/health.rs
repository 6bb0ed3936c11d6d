//! What Stripe refuses, and whether its webhooks arrive. It is stored so that every node reports the same findings.
//!
//! A node proposes only what [changes](StripeHealth::is_changed_by) the record, so ordinary payments add no commands.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use crate::command::Execute;
use crate::ids::OrderId;
use crate::{Ctx, Halt, Outcome, Timestamp, table};

/// The kind of call that starts a payment.
pub const START_PAYMENT: &str = "payment.authorize";
/// How often a repeated event or refusal is recorded.
const RECORD_EVERY_MILLIS: u64 = 5 * 60 * 1_000;
/// How far apart a payment and the record of an event may be.
const EVENT_WITHIN_MILLIS: u64 = 2 * RECORD_EVERY_MILLIS;
/// Some calls are rare, so no success may come to end their refusal.
const REFUSAL_MILLIS: u64 = 24 * 60 * 60 * 1_000;
const MAX_UNFUNDED: usize = 20;

table!(
    /// One record.
    StripeHealthTable: () => StripeHealth,
    audit: None, secrets: Delete, files: None, personal: None;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StripeHealth {
    /// By the kind of call.
    pub refusals: BTreeMap<String, Refusal>,
    pub last_event_at: Option<Timestamp>,
    /// When the first payment succeeded that no event has followed.
    pub silent_since: Option<Timestamp>,
    /// The latest refunds that waited for a higher balance, with Stripe's ids. They may have ended since.
    pub unfunded: Vec<(OrderId, String)>,
}

storage::versioned!(StripeHealth, 1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refusal {
    /// Stripe's message, without keys and addresses.
    pub message: String,
    pub since: Timestamp,
    pub last_at: Timestamp,
}

/// What a node has seen of Stripe. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum StripeSignal {
    /// Stripe refused a kind of call, and no card was at fault.
    Refused {
        call: String,
        message: String,
    },
    Accepted {
        call: String,
    },
    /// A valid webhook event arrived.
    Event,
    /// A response showed that a payment has succeeded.
    Paid,
    Refund {
        order: OrderId,
        object: String,
        lacks_funds: bool,
    },
}

/// Records what a node has seen of Stripe.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportStripe {
    pub signal: StripeSignal,
}

impl Execute for ReportStripe {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let health = stripe_health(&*ctx.tx)?.after(&self.signal, ctx.now);
        ctx.tx.put::<StripeHealthTable>(&(), &health)?;
        Ok(Outcome::Done)
    }
}

pub fn stripe_health(read: &dyn ReadBytes) -> Result<StripeHealth, Fault> {
    Ok(read.get::<StripeHealthTable>(&())?.unwrap_or_default())
}

impl StripeHealth {
    /// Returns the refusal that matters most. That of a new payment lasts until Stripe accepts one.
    pub fn refusal(&self, now: Timestamp) -> Option<&Refusal> {
        let recent = self.refusals.values().find(|refusal| now.since(refusal.last_at) < REFUSAL_MILLIS);
        self.refusals.get(START_PAYMENT).or(recent)
    }

    pub(crate) fn receives_events(&self) -> bool {
        self.last_event_at.is_some() && self.silent_since.is_none()
    }

    /// Returns the time of a payment whose event is overdue.
    pub fn misses_events_since(&self, now: Timestamp) -> Option<Timestamp> {
        self.silent_since.filter(|since| now.since(*since) >= EVENT_WITHIN_MILLIS)
    }

    pub fn is_changed_by(&self, signal: &StripeSignal, now: Timestamp) -> bool {
        self.clone().after(signal, now) != *self
    }

    fn after(mut self, signal: &StripeSignal, now: Timestamp) -> Self {
        let quiet_millis = self.last_event_at.map_or(u64::MAX, |at| now.since(at));
        match signal {
            StripeSignal::Refused { call, message } => {
                let known = self.refusals.get(call);
                if known.is_none_or(|known| now.since(known.last_at) >= RECORD_EVERY_MILLIS) {
                    let since = known.map_or(now, |known| known.since);
                    self.refusals
                        .insert(call.clone(), Refusal { message: message.clone(), since, last_at: now });
                }
            }
            StripeSignal::Accepted { call } => _ = self.refusals.remove(call),
            StripeSignal::Event if quiet_millis >= RECORD_EVERY_MILLIS => {
                self.last_event_at = Some(now);
                self.silent_since = None;
            }
            StripeSignal::Paid if quiet_millis >= EVENT_WITHIN_MILLIS => {
                self.silent_since = self.silent_since.or(Some(now));
            }
            StripeSignal::Event | StripeSignal::Paid => {}
            StripeSignal::Refund { order, object, lacks_funds } => {
                let refund = (*order, object.clone());
                if !*lacks_funds {
                    self.unfunded.retain(|known| *known != refund);
                } else if !self.unfunded.contains(&refund) {
                    self.unfunded.insert(0, refund);
                    self.unfunded.truncate(MAX_UNFUNDED);
                }
            }
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::{StripeHealth, StripeSignal};
    use crate::Timestamp;

    fn minute(count: u64) -> Timestamp {
        Timestamp::from_millis(count * 60_000)
    }

    #[test]
    fn events_are_missed_ten_minutes_after_a_payment_without_any() {
        let health = StripeHealth::default().after(&StripeSignal::Event, minute(0));
        for signal in [StripeSignal::Event, StripeSignal::Paid] {
            assert!(!health.is_changed_by(&signal, minute(4)));
        }
        let health = health.after(&StripeSignal::Paid, minute(60));
        assert_eq!([69, 70].map(|now| health.misses_events_since(minute(now))), [None, Some(minute(60))]);
        assert_eq!(health.after(&StripeSignal::Event, minute(71)).misses_events_since(minute(99)), None);
    }
}
