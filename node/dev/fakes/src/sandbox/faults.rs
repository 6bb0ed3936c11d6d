//! Keeps the faults for the next requests.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

const MAX_WAITING: usize = 1000;

/// The requests that a fault applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Target {
    Any,
    /// Requests that create a payment without confirming it, or a Checkout Session.
    Make,
    /// Requests that charge a card: they create and confirm a payment, or only confirm it.
    Create,
    Confirm,
    Capture,
    /// Requests that cancel a payment or expire a Checkout Session.
    Cancel,
    Refund,
    /// Requests that calculate, record or reverse tax.
    Tax,
    /// Requests that read.
    Read,
}

/// The kind of a fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Fault {
    /// Any card is declined.
    Decline,
    /// The response comes late, by `delay_ms`.
    Slow,
    /// The connection breaks, and the request is not executed.
    DropBefore,
    /// The request is executed, and the connection breaks.
    DropAfter,
    /// The response is 500. The request is not executed, and the response is not stored: it comes from a proxy
    /// before the processor.
    ErrorBefore,
    /// The request is executed, and the response is 500. Every later request with the same key gets the same
    /// answer.
    ErrorAfter,
    /// The request is not executed, and the response is 500. Every later request with the same key gets the same
    /// answer.
    ErrorKept,
    /// The response is 429 with `Retry-After`, and the request is not executed.
    RateLimit,
}

/// A fault, the requests it applies to, and how often it applies.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct PlannedFault {
    pub fault: Fault,
    #[serde(default = "any")]
    pub on: Target,
    #[serde(default = "once")]
    pub times: u32,
    /// The delay of `slow`; the setting `slow_delay_ms` when absent.
    pub delay_ms: Option<u64>,
    /// The wait that `rate_limit` asks for.
    #[serde(default = "one_second")]
    pub retry_after_s: u64,
}

fn any() -> Target {
    Target::Any
}

fn once() -> u32 {
    1
}

fn one_second() -> u64 {
    1
}

#[derive(Default)]
pub(super) struct Faults(VecDeque<PlannedFault>);

impl Faults {
    /// Adds faults after those that wait. Returns false if there are too many.
    pub(super) fn add(&mut self, faults: Vec<PlannedFault>) -> bool {
        if self.0.len() + faults.len() > MAX_WAITING {
            return false;
        }
        self.0.extend(faults.into_iter().filter(|planned| planned.times > 0));
        true
    }

    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    /// Returns the first fault that applies to such a request, and counts one use.
    pub(super) fn strike(&mut self, target: Target) -> Option<PlannedFault> {
        let is_meant = |on: Target| match on {
            Target::Any => true,
            Target::Create => matches!(target, Target::Create | Target::Confirm),
            on => on == target,
        };
        let place = self.0.iter().position(|planned| is_meant(planned.on))?;
        let planned = self.0.get_mut(place)?;
        planned.times -= 1;
        let struck = planned.clone();
        if planned.times == 0 {
            self.0.remove(place);
        }
        Some(struck)
    }

    pub(super) fn waiting(&self) -> Vec<PlannedFault> {
        self.0.iter().cloned().collect()
    }
}
