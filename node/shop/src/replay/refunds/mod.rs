//! Refunds below active version 12, where one record was both the money that moved and the reason for owing it.
//!
//! The sale was derived from the money, so a refund without a reason was matched by its amount. `opening.rs` converts such an
//! order at its first change under version 12.

pub(crate) mod adjust;
pub(crate) mod adopt;
pub(crate) mod classification;
pub(crate) mod dispute;
pub(crate) mod exchange;
pub(crate) mod opening;
mod refundable;
pub(crate) mod repetition;
mod requests;
pub(crate) mod returns;
pub(crate) mod reversal;
pub(crate) mod settle;
mod standing;
mod tax_correction;
#[cfg(test)]
mod tests;

pub(crate) use self::adopt::{assign, deduct};
pub(crate) use self::refundable::Refundable;
use crate::Ctx;
use crate::order::Order;
use crate::payment::Purpose;
use crate::version::REFUND_PURPOSE_SINCE;

/// Spreads a purpose over the refunds that a command has opened: those from position `first` on.
pub(crate) fn record_purpose(ctx: &Ctx<'_, '_>, order: &mut Order, first: usize, purpose: Option<Purpose>) {
    if let Some(mut purpose) = purpose.filter(|_| ctx.active_version >= REFUND_PURPOSE_SINCE) {
        for refund in order.refunds.iter_mut().skip(first) {
            refund.purpose = Some(purpose.take(refund.amount));
        }
    }
}
