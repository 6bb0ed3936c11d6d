//! Tests of the adapter with the sandbox, over real HTTP: each behaviour of the card processor, and what the
//! adapter concludes.

mod checkout;
mod declines;
pub(crate) mod harness;
mod idempotency;
mod lifecycle;
mod lookup;
mod lost_answers;
mod refunds;
mod two_requests;
mod webhooks;
