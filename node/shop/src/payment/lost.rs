//! Gives a restored order the payment attempts that were opened after the restored moment.
//!
//! An attempt's id is its position, and the provider knows payments by that id. So each lost attempt gets a canceled
//! placeholder: a new attempt with its id would be given the lost one's result. If the lost attempt pays what is due, the
//! order takes it. Any other stays unmatched, because only staff can know what it was for.

use crate::ctx::Ctx;
use crate::money::Money;
use crate::order::Order;
use crate::payment::connected::is_restored;
use crate::payment::{
    self, Attempt, CaptureMode, Choice, MAX_ATTEMPTS, PaymentReport, PaymentStatus, Provider, State,
};
use crate::rejection::Halt;
use crate::settings::settings;

/// The failure code of a placeholder.
pub(super) const LOST: &str = "lost_in_restore";
/// The failure code of a placeholder whose payment was refunded while it was unmatched. No order takes that payment.
pub(super) const REFUNDED: &str = "lost_and_refunded";

impl Attempt {
    pub(super) fn is_placeholder(&self) -> bool {
        matches!(self.failure.as_deref(), Some(LOST | REFUNDED))
    }

    /// Returns whether it is a placeholder that can still become the lost payment.
    pub(super) fn is_recoverable(&self) -> bool {
        self.failure.as_deref() == Some(LOST)
    }

    pub(super) fn mark_lost_and_refunded(&mut self) {
        self.failure = Some(REFUNDED.to_owned());
    }
}

impl Order {
    /// Returns the last attempt that is no placeholder.
    pub fn latest_attempt(&self) -> Option<(usize, &Attempt)> {
        self.attempts.iter().enumerate().rfind(|(_, attempt)| !attempt.is_placeholder())
    }
}

/// Adds placeholders up to `position`, if a restore may have lost those attempts. Returns whether it added any.
pub(super) fn add_placeholders(
    ctx: &Ctx<'_, '_>,
    order: &mut Order,
    provider: Provider,
    position: usize,
) -> Result<bool, Halt> {
    let is_lost = (order.attempts.len()..MAX_ATTEMPTS).contains(&position) && is_restored(ctx, order)?;
    if is_lost {
        // Reports date a cancellation by the latest attempt, which this must not become.
        let blank = Attempt::new(order.created_at, provider, String::new(), CaptureMode::Automatic, 0);
        order.attempts.resize(
            position + 1,
            Attempt { state: State::Canceled, failure: Some(LOST.to_owned()), ..blank },
        );
    }
    Ok(is_lost)
}

/// Returns the attempt that the reported payment was, if it is for what the order has due.
pub(super) fn attempt(
    ctx: &Ctx<'_, '_>,
    order: &Order,
    provider: Provider,
    report: &PaymentReport,
) -> Result<Option<Attempt>, Halt> {
    // Only one attempt can be in progress.
    if order.open_attempt().is_some() && report.status != PaymentStatus::Captured {
        return Ok(None);
    }
    let capture = (report.status == PaymentStatus::Authorized
        || (1..report.authorized).contains(&report.captured))
    .then_some(CaptureMode::Manual);
    let mut paying = order.clone();
    let choice = Choice { provider, method: String::new(), capture };
    if let Err(halt) = payment::open(ctx, &settings(&*ctx.tx)?, &mut paying, &choice, "") {
        return if matches!(halt, Halt::Fault(_)) { Err(halt) } else { Ok(None) };
    }
    Ok(paying.attempts.pop().filter(|attempt| Money::new(attempt.amount, order.currency) == report.amount))
}
