//! Payments and refunds in the HTTP API.

pub mod gift_card;
mod input;
mod view;

pub use input::{CaptureInput, OrderRefundInput, PaymentInput, Providers, RefundInput};
pub use view::{
    AttemptView, DisputeView, NextActionView, PurposeView, RefundView, RefundedLineView, UnmatchedView,
    WarningView,
};
